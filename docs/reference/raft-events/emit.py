"""Writes the events of a Raft in the format raft-events. Copy this file, and call `emit`."""

import json
import sys
import threading
import time

_lock = threading.Lock()


def emit(node: object, kind: str, fields: dict[str, object] | None = None) -> None:
    """Writes one event to standard error. Call it while the node's state cannot change.

    emit("a", "role", {"role": "leader", "term": 2})
    """
    with _lock:
        event = {"version": 1, "node": node, "kind": kind, "time": time.time(), **(fields or {})}
        sys.stderr.write(json.dumps(event, default=str) + "\n")
        sys.stderr.flush()
