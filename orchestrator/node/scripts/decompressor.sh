#!/bin/sh
# decompressor: prints zstd or gzip, the first that works here, or nothing.
for program in zstd gzip; do
	[ "$(echo ok | "$program" -cq | "$program" -dcq | head -c 9)" != ok ] || exec echo "$program"
done 2>/dev/null
