#!/bin/sh
# copy_directory FROM TO: adds all that is in FROM, if that exists, to TO.  Either may be a link.
[ ! -d "$1" ] || { mkdir -p "$2" && cp -ax "$1/." "$2/"; }
