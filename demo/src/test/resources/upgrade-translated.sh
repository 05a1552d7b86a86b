#!/usr/bin/env bash
# For ServicesTest: a translated machine of 1.1.0 gets new hosts and a new guest, and then moves to amd64 with its data.
# Usage: upgrade-translated.sh LAUNCHER, in a folder with ./images:pc
set -euxo pipefail
new=$1 release=${1%/*}/tools/release
export XDG_DATA_HOME=$PWD/state VMFT_CERTS=$PWD/none
trap '"$new" stop old-pc && "$new" remove old-pc --discard' EXIT

up=(up old-pc --container ./images:pc --user root --memory 256 --volume /data:32M --durable --detach)
service=(-- 'trap exit TERM; busybox sleep 9999 & wait')

# add WORD ALL ARCHITECTURE
add() {
  [[ $("$new" exec old-pc -- busybox sh -c "echo $1 >>/data/log; xargs </data/log" </dev/null) == "$2" ]]
  "$new" status old-pc | grep "architecture: $3"
}

"$release" 9120e5e7 "${up[@]}" "${service[@]}"
"$release" 9120e5e7 exec old-pc -- busybox sh -c 'echo old | tee /data/log /dev/shm/in-memory' </dev/null
"$release" 9120e5e7 stop old-pc

"$new" start old-pc
"$new" exec old-pc -- busybox test -e /dev/shm/in-memory </dev/null
add hosts 'old hosts' riscv64

VMFT_ARCH=amd64 "$new" "${up[@]}" "${service[@]}" 2>&1 | tee said
grep -e '--arch amd64 --change-arch' said
add guest 'old hosts guest' riscv64

if "$new" "${up[@]}" --arch amd64 "${service[@]}"; then exit 1; fi
"$new" "${up[@]}" --arch amd64 --change-arch "${service[@]}" 2>&1 | tee said
grep 'WARNING: a database' said
add moved 'old hosts guest moved' amd64

if "$new" rollback old-pc; then exit 1; fi
"$new" "${up[@]}" "${service[@]}"
add kept 'old hosts guest moved kept' amd64
