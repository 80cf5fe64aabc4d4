package raft

// compare fails the test if two nodes apply different commands at an index.
func (c *cluster) compare(index int, command interface{}) {
	if first := c.applied[index]; first != nil && first != command {
		c.Errorf("two commands at index %d", index)
	}
	c.applied[index] = command
}
