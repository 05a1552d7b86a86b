#!/usr/bin/env bash
# For ReleasesTest: what runs is what the operator has asked for, whatever fails in between.
# Usage: releases.sh LAUNCHER PORT OTHER-PORT, in an empty folder
# shellcheck disable=SC2016  # the guest expands its own variables
set -euxo pipefail
launcher=$1 other_port=$3
export XDG_DATA_HOME=$PWD/state VMFT_CERTS=$PWD/none RELEASE=1 PORT=$2
end() {
  vmft logs shop --tail 20
  vmft stop shop && vmft remove shop --discard
  cat said && echo "ended with: $1"
}
trap 'end "$BASH_COMMAND"' EXIT

vmft() { "$launcher" "$@" </dev/null; }
up() { vmft up shop --file compose.yaml --detach "$@"; }
get() { curl --noproxy '*' -fsm 60 "127.0.0.1:$PORT/$1"; }
in_service() { vmft exec shop --service "$1" -- busybox sh -c "$2"; }

# says PATTERN COMMAND...; refuses PATTERN COMMAND...
says() { "${@:2}" >said 2>&1 && tr '\n' ' ' <said | grep -E "$1" || { cat said && return 1; }; }
refuses() { ! "${@:2}" >said 2>&1 && tr '\n' ' ' <said | grep -E "$1" || { cat said && return 1; }; }

umoci init --layout images && umoci new --image images:box
umoci raw add-layer --image images:box "$(vmft image --parts --arch amd64 --package busybox-static | tail -n 1)"
umoci config --image images:box --architecture amd64
umoci config --image images:box --tag db --config.volume /data
mkdir www tls && echo old | tee www/page www/gone tls/cert
cat >compose.yaml <<'END'
services:
  db:
    image: ./images:db
    init: true
    environment: [PASSWORD=hush]
    command: busybox httpd -f ${DB_OPTIONS-}
    volumes: [./tls:/tls:ro]
    x-pre_archive: [{command: busybox cp /data/orders /data/dump}]
  migrate:
    image: ./images:box
    command: [busybox, sh, -c, 'echo schema $RELEASE; [ $RELEASE != broken ]']
    restart: "no"
  web:
    image: ./images:box
    init: true
    command: [busybox, sh, -c, 'echo $RELEASE >/www/release; exec busybox httpd ${FOREGROUND--f} -h /www']
    ports: ["$PORT:80"]
    volumes: [./www:/www]
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy: {update_config: {failure_action: rollback}}
END
up --arch amd64 --memory 256 --volume /volume:64M
in_service db 'echo teapot >/data/orders && busybox sync'

# A failed release is withdrawn, and no boot or rollback returns to it.
RELEASE=broken refuses 'schema broken.*release 0 runs again' up
RELEASE=2 FOREGROUND='' refuses 'web exited with 0.*release 0 runs again' up
vmft restart shop --hard
[[ $(get release) == 1 ]]
says 'to release 0, which changes nothing' vmft rollback shop --dry-run

# A writable folder follows the host, except where the service has changed a file.
echo new >www/page && RELEASE=2 up
[[ "$(get release) $(get page)" == '2 new' ]]
export RELEASE=2
in_service web 'echo mine >/www/gone' && echo theirs >www/gone
refuses 'both the service and this release have changed ./www/gone' up
in_service web 'echo old >/www/gone' && rm www/gone
refuses 'lacks files.*/www/gone.*--discard' up
echo old >www/gone

# Data does not stay behind.
sed 's/^  db:/  postgres:/' compose.yaml >renamed.yaml
refuses 'would start empty.*ln -s' vmft up shop --file renamed.yaml --detach
sed 's|volumes: .\./www:/www|&, /www/uploads|' compose.yaml >nested.yaml
in_service web 'busybox mkdir /www/uploads && echo photo >/www/uploads/one'
refuses 'would hide.*uploads/one' vmft up shop --file nested.yaml --detach
vmft cp --service web shop:/www/uploads www # no later rollback may delete it
RESTIC_PASSWORD=hush vmft up shop --archive archives --detach
says 'ARCHIVE +TIME +RELEASE .* 3 $' vmft archives shop --now

# The hosts move a port although the command dies, and a rollback says what it takes back.
echo renewed >tls/cert
PORT=$other_port "$launcher" up shop --file compose.yaml --detach </dev/null &
until vmft status shop | grep 'update 4'; do kill -0 $!; done
kill -KILL $! || true
vmft status shop --wait
curl --noproxy '*' -fs --retry 30 --retry-delay 1 --retry-all-errors "127.0.0.1:$other_port/page"
if get page; then exit 1; fi
says 'db: files at /tls.*published ports' vmft rollback shop
[[ "$(get page) $(get uploads/one)" == 'new photo' ]]

# An update to a port that another program has changes nothing.
python3 -m http.server --bind 127.0.0.1 "$other_port" >/dev/null 2>&1 &
curl --noproxy '*' -fso /dev/null --retry 30 --retry-delay 1 --retry-all-errors "127.0.0.1:$other_port"
PORT=$other_port refuses "cannot publish port $other_port" up
kill $!

# One service changes by itself, also on a stopped machine, and through a boot.
vmft stop shop
says 'to read its releases' vmft up shop --service db --env MODE=fast --detach
RELEASE=3 up --memory 288 --keep-releases 4
vmft up shop --service db --env PASSWORD=changed --detach
says 'variable PASSWORD' vmft rollback shop --service db
[[ "$(in_service db 'echo $PASSWORD; busybox cat /data/orders' | xargs) $(get release)" == 'hush teapot 3' ]]
says 'RELEASE +TIME +OUTCOME +CHANGES 6 .* 8 .*db: variable PASSWORD 9\* .*worked +as release 7' vmft releases shop
if grep -E 'hush|changed' said; then exit 1; fi

# A release that is withdrawn after a boot takes its ports along.
PORT=$other_port RELEASE=broken refuses 'release 9 runs again' up --memory 320
[[ $(get release) == 3 ]]

# A restore brings code and data of one moment, and destroys nothing.
in_service db 'busybox rm /data/dump'
archives=$(vmft archives shop | wc -l)
vmft restore shop --as earlier
vmft cp --service db earlier:/data/dump dump
[[ $(<dump) == teapot && $(get release) == 3 ]]
vmft stop earlier && vmft remove earlier --discard
"$launcher" restore shop >said 2>&1 </dev/null &
until grep -q 'set aside, in .*/before-' said; do kill -0 $!; sleep 0.05; done
kill -KILL $!
refuses 'repeat it: .*restore shop --at' up
vmft restore shop
[[ "$(get release) $(in_service db 'busybox cat /data/dump')" == '2 teapot' ]]
find "$XDG_DATA_HOME"/vmft/local/machine-shop/before-* -name volume.img -size +0 | grep .
[[ $(vmft archives shop | wc -l) == "$archives" ]]

# Without --detach, too, a command changes only what it names, and keeps the history.
vmft stop shop
"$launcher" up shop --service db --env MODE=slow >said 2>&1 </dev/null &
until grep -q PROTECTED said; do kill -0 $!; sleep 0.5; done
vmft status shop --wait
[[ "$(in_service db 'echo $PASSWORD $MODE') $(get release)" == 'hush slow 2' ]]
vmft rollback shop --dry-run | grep 'db: variable MODE'
