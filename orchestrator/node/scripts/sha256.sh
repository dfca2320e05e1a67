#!/bin/sh
# sha256 FILE: prints the hash and the name.  openssl is the faster one.
openssl dgst -sha256 -r "$1" 2>/dev/null || exec sha256sum -- "$1"
