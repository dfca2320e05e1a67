#!/bin/sh
# unpack FILE: writes the zstd stream of the standard input there.
exec zstd -dcq >"$1"
