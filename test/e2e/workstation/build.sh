#!/bin/sh
# The owner's work in the benchmark: a parallel build of $1 C files, written to the disk.
set -eu
mkdir -p /root/project
cd /root/project
files=$1
shift
for file in $(seq "$files"); do
  seq 20 | sed 's/.*/int f&(int *a, int n) { int s = 0; while (n--) s += a[n] * & + s % 7; return s; }/' >"$file.c"
  set -- "$@" "$file.o"
done
make --silent --always-make --jobs="$(nproc)" CFLAGS=-O2 "$@"
sync "$@"
