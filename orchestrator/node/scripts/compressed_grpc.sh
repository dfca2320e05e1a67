#!/bin/sh
# compressed_grpc URL CURL-FLAG...: makes a gRPC call with an empty message, and prints the frames of the
# answer, compressed by zstd.  Fails if either program does.  An error of gRPC only ends the answer early.
for c in curl zstd; do
	command -v "$c" >/dev/null || { echo "there is no $c" >&2; exit 127; }
done
exec 4>&1
s=$({ {
	printf '\0\0\0\0\0' | curl -q -gsS --noproxy '*' --http2-prior-knowledge --data-binary @- \
		-H 'content-type: application/grpc' -H 'te: trailers' "$@"
	echo $? >&3
} | zstd -3 -cq >&4; } 3>&1) || exit
exit "${s:-1}"
