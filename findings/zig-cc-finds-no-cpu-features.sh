#!/bin/bash
# ziglang 0.17.1: in a program made by `zig cc`, __builtin_cpu_supports() says no to everything.
#
# Expected: the same answer as from gcc and clang, which choose a fast function by it (here the crc32 instruction of SSE
# 4.2).
# Seen: it links, without a warning, and the answer is 0 for every feature, for musl and for glibc.  So a release runs
# the slow function on every machine, while the developer's own build is fast.  __get_cpuid() tells the truth in both.
#
# Needs an x86-64 machine and Python with venv.  Installs ziglang (440 MB) in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
python3 -m venv venv
venv/bin/pip install --quiet --disable-pip-version-check ziglang==0.17.1
export ZIG_GLOBAL_CACHE_DIR=$work/cache
cat >cpu.c <<'C'
#include <cpuid.h>
#include <stdio.h>

int main(void)
{
	unsigned eax, ebx, ecx, edx;

	__get_cpuid(1, &eax, &ebx, &ecx, &edx);
	printf("cpuid %d, __builtin_cpu_supports %d\n", !!(ecx & bit_SSE4_2), !!__builtin_cpu_supports("sse4.2"));
}
C
for target in x86_64-linux-musl x86_64-linux-gnu; do
	venv/bin/python -m ziglang cc -target $target -O2 cpu.c -o cpu
	printf '%-18s ' $target
	./cpu | tee out
	grep -qx 'cpuid 1, __builtin_cpu_supports 0' out || { echo CHANGED; exit 1; }
done
echo "as described"
