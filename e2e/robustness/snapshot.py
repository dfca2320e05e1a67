"""Reads the keys of an etcd snapshot (bbolt pages, protobuf values), and the frames of a WAL."""
import struct

BRANCH_PAGE = 1
PAGE_HEADER = ELEMENT = BUCKET_HEADER = 16


def read_varint(data, at):
    number = shift = 0
    while data[at] & 0x80:
        number |= (data[at] & 0x7F) << shift
        shift, at = shift + 7, at + 1
    return number | data[at] << shift, at + 1


def decode(message):
    """{field number: int or bytes} of a protobuf message that has only these two types."""
    fields, at = {}, 0
    while at < len(message):
        tag, at = read_varint(message, at)
        value, at = read_varint(message, at)
        if tag & 7 == 2:
            value, at = message[at : at + value], at + value
        fields[tag >> 3] = value
    return fields


class Database:
    def __init__(self, path):
        self.data = path.read_bytes()
        (self.page_size,) = struct.unpack_from("<I", self.data, 24)
        # Each of the two meta pages has the root page at byte 32, and its transaction at byte 64.
        metas = [struct.unpack_from("<Q24xQ", self.data, at + 32) for at in (0, self.page_size)]
        root, _ = max(metas, key=lambda meta: meta[1])
        self.buckets = dict(self.items(self.data, root * self.page_size))

    def items(self, data, page):
        flags, count = struct.unpack_from("<HH", data, page + 8)
        for at in range(page + PAGE_HEADER, page + PAGE_HEADER + count * ELEMENT, ELEMENT):
            if flags & BRANCH_PAGE:
                (child,) = struct.unpack_from("<Q", data, at + 8)
                yield from self.items(self.data, child * self.page_size)
                continue
            offset, key_size, value_size = struct.unpack_from("<III", data, at + 4)
            value = at + offset + key_size
            yield data[at + offset : value], data[value : value + value_size]

    def bucket(self, name):
        (root,) = struct.unpack_from("<Q", self.buckets[name])
        if root:
            return self.items(self.data, root * self.page_size)
        return self.items(self.buckets[name], BUCKET_HEADER)  # a small one lies inline


def read_snapshot(path):
    """Returns its revision, and its state as the record has it."""
    revision, state = 1, {}
    for position, value in Database(path).bucket(b"key"):
        revision, kv = int.from_bytes(position[:8], "big"), decode(value)
        if position[17:] == b"t":  # a tombstone
            state.pop(kv[1], None)
        elif kv.get(1):  # a bumped revision has no key
            state[kv[1]] = (kv.get(5, b""), kv[3], kv.get(6, 0))
    return revision, state


def wal_entries(path):
    """The offset and the size of each frame that holds a raft entry."""
    entries = []
    with open(path, "rb") as file:
        while length := int.from_bytes(file.read(8)[:7], "little"):
            start, padded = file.tell() - 8, length + -length % 8
            if decode(file.read(padded)[:length])[1] == 2:
                entries.append((start, 8 + padded))
    return entries
