#!/usr/bin/env bash
# Runs in a guest with the blank disks sdc and vda. Prints the speed of SCSI as a share of virtio-blk's: medians of five, interleaved.
set -euo pipefail

# nanos DISK DD-OPTIONS
nanos() {
  local start
  start=$(date +%s%N)
  # shellcheck disable=SC2086  # options are words
  dd ${2/DISK//dev/$1} status=none
  echo $(($(date +%s%N) - start))
}

# compare NAME DD-OPTIONS: the first round warms up.
compare() {
  for _ in 1 2 3 4 5 6; do echo "$(nanos vda "$2") $(nanos sdc "$2")"; done | tail -n 5 |
    awk -v name="$1" '{ printf "%.2f %s\n", $1 / $2, name }' | sort -n | sed -n 3p
}

head -c 64M /dev/urandom >/run/data
compare 'writes of 1 MiB' 'if=/run/data of=DISK bs=1M oflag=direct conv=fsync'
compare 'reads of 1 MiB' 'if=DISK of=/dev/null bs=1M count=64 iflag=direct'
compare 'writes of 4 KiB, each synced' 'if=/run/data of=DISK bs=4K count=200 oflag=direct,dsync'
compare 'reads of 4 KiB' 'if=DISK of=/dev/null bs=4K count=3000 iflag=direct'
