#!/usr/bin/env bash
# For ReleasesTest: a machine of 1.3.0 that has had an update gets its history, first with a new runtime, and then with a new guest.
# Usage: upgrade-releases.sh LAUNCHER, in an empty folder
# shellcheck disable=SC2016  # the guest expands its own variables
set -euxo pipefail
launcher=$1
export XDG_DATA_HOME=$PWD/state VMFT_CERTS=$PWD/none
trap 'new logs app --tail 40; new stop app && new remove app --discard' EXIT

new() { "$launcher" "$@" </dev/null; }
old() { "${launcher%/*}/tools/release" 5d9c6994 "$@" </dev/null; }
has() { [[ $(new exec app -- sh -c 'echo $PASSWORD $(cat /www/page /www/order)') == "$1" ]]; }

mkdir www && echo one >www/page
service=(--copy www:/www --detach -- httpd -f -h /www)
for name in app twin; do
  old up $name --arch amd64 --env PASSWORD=first --memory 256 --volume /data:256M "${service[@]}"
  old exec $name -- sh -c 'echo teapot >/www/order'
  old up $name --env PASSWORD=second --detach
  old stop $name
done

new start app
new rollback app
has 'first one teapot'
echo two >www/page && new up app "${service[@]}"
has 'first two teapot'
new stop app && new start app
new releases app | tee said
grep -E '^3\* .*worked' said
new rollback app
has 'first one teapot'

new start twin
new up twin --memory 288 "${service[@]}"
new rollback twin --to 0
[[ $(new exec twin -- sh -c 'echo $PASSWORD $(cat /www/page /www/order)') == 'first one teapot' ]]
new stop twin && new remove twin --discard
