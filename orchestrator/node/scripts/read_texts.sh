#!/bin/sh
# read_texts FILE...: prints each, and a NUL after it.
for f; do
	cat -- "$f" && printf '\0' || exit
done
