#!/usr/bin/env bash
# For ServicesTest: a Compose machine of 1.0.0 gets new hosts, and then a new guest.
# Usage: upgrade-services.sh LAUNCHER, in a folder with ./images:box
set -euxo pipefail
new=$1 release=${1%/*}/tools/release
export XDG_DATA_HOME=$PWD/state VMFT_CERTS=$PWD/none
trap '"$new" stop old-shop && "$new" remove old-shop --discard' EXIT

mkdir data
cat >compose.yaml <<'END'
services:
  db: {image: "./images:box", user: root, init: true, command: [exec sleep 9999], volumes: [named:/named, ./data:/data]}
  web: {image: "./images:box", init: true, command: [exec sleep 9999], depends_on: [db]}
volumes: {named: }
END
up=(up old-shop --file compose.yaml --memory 192 --volume /volume:32M --durable --detach)
in_db=(exec old-shop --service db -- busybox sh -c)
files='/named/log /data/log /log'

# add WORD ALL: appends to a volume, to imported data and to the container.
add() {
  [[ $("$new" "${in_db[@]}" "echo $1 | tee -a $files >/dev/null; cat $files | xargs" </dev/null) == "$2 $2 $2" ]]
}

first_process() {
  "$new" exec old-shop --machine -- cat /proc/1/comm </dev/null
}

"$release" d59513d0 "${up[@]}"
"$release" d59513d0 "${in_db[@]}" "echo old | tee $files /dev/shm/in-memory" </dev/null
"$release" d59513d0 stop old-shop

"$new" start old-shop
"$new" "${in_db[@]}" 'test -e /dev/shm/in-memory' </dev/null
add hosts 'old hosts'

"$new" "${up[@]}"
[[ $(first_process) == supervisor ]]
add guest 'old hosts guest'
