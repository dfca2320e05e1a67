#!/usr/bin/python3
"""cut_wal.py FILE TEXT: the WAL ends before the record that has TEXT, as if that was never written."""
import sys

with open(sys.argv[1], "r+b") as wal:
    data = wal.read()
    text, at = data.index(sys.argv[2].encode()), 0
    while True:
        length = int.from_bytes(data[at:at + 7], "little")
        end = at + 8 + (length + 7) // 8 * 8
        if end > text:
            break
        at = end
    wal.seek(at)
    wal.write(bytes(len(data[at:].rstrip(b"\0"))))
