#!/bin/sh
# exist PATH...: prints the number, from 0, of each that exists; then "end".
i=0
for p; do
	[ ! -e "$p" ] || echo $i
	i=$((i + 1))
done
echo end
