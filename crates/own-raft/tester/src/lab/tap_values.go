// The part of the tap that writes values as JSON.

package labrpc

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"reflect"
	"strconv"
	"sync"
)

const (
	ftqTextBytesMax = 40
	ftqDepthMax     = 12
)

// ftqEncode appends the exported fields of a value as JSON. The package json would obey tags, and refuse some values.
func ftqEncode(out []byte, value reflect.Value, depth int) []byte {
	if !value.IsValid() || depth > ftqDepthMax {
		return append(out, "null"...)
	}
	switch value.Kind() {
	case reflect.Ptr, reflect.Interface:
		return ftqEncode(out, value.Elem(), depth+1)
	case reflect.Bool:
		return strconv.AppendBool(out, value.Bool())
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return strconv.AppendInt(out, value.Int(), 10)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return strconv.AppendUint(out, value.Uint(), 10)
	case reflect.Struct:
		return ftqClose(ftqFields(append(out, '{'), value, depth), '}')
	case reflect.Slice, reflect.Array:
		if value.Len() > 0 && value.Type().Elem().Kind() == reflect.Uint8 {
			return append(out, fmt.Sprintf(`"%d bytes"`, value.Len())...)
		}
		out = append(out, '[')
		for i := 0; i < value.Len(); i++ {
			out = append(ftqEncode(out, value.Index(i), depth+1), ',')
		}
		return ftqClose(out, ']')
	}
	return append(out, ftqText(fmt.Sprint(value))...)
}

// The fields of each type. To look them up for each entry of a long log would slow the nodes down.
var ftqFieldsByType sync.Map

func ftqFieldsOf(of reflect.Type) []reflect.StructField {
	if fields, ok := ftqFieldsByType.Load(of); ok {
		return fields.([]reflect.StructField)
	}
	fields := make([]reflect.StructField, of.NumField())
	for i := range fields {
		fields[i] = of.Field(i)
	}
	ftqFieldsByType.Store(of, fields)
	return fields
}

func ftqFields(out []byte, value reflect.Value, depth int) []byte {
	for i, field := range ftqFieldsOf(value.Type()) {
		switch {
		case field.PkgPath != "":
		case field.Anonymous && field.Type.Kind() == reflect.Struct:
			out = ftqFields(out, value.Field(i), depth)
		default:
			out = append(append(append(out, '"'), field.Name...), `":`...)
			out = append(ftqEncode(out, value.Field(i), depth+1), ',')
		}
	}
	return out
}

func ftqClose(out []byte, bracket byte) []byte {
	return append(bytes.TrimSuffix(out, []byte{','}), bracket)
}

// ftqText returns a text as JSON. A checksum replaces the end of a long one.
func ftqText(text string) []byte {
	if len(text) > ftqTextBytesMax {
		text = fmt.Sprintf("%.12s…%08x", text, crc32.ChecksumIEEE([]byte(text)))
	}
	return ftqWholeText(text)
}

func ftqWholeText(text string) []byte {
	quoted, _ := json.Marshal(text)
	return quoted
}
