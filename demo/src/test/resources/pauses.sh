#!/usr/bin/env bash
# pauses.sh MEMORY USED: the longest waits of an ssh session to a machine from my.qcow2, whose memory has USED random bytes.
# It runs as the client of follow-guide.sh, and appends them to FOLDER/pauses.
set -euo pipefail
memory=$1 used=$2 guest=root@192.168.1.50

vmft() { at a "./vmft $*"; }

await_protected() {
  until vmft status my | grep 'my is PROTECTED' >/dev/null; do sleep 2; done
}

# kill_replica TEXT: what status says about its process.
kill_replica() {
  local host
  for host in a b c; do at "$host" './vmft status my' || true; done | sed -n "s/.*process \\([0-9]*\\) $1.*/\\1/p" | xargs kill -9
  until vmft status my | grep 'NOT PROTECTED' >/dev/null; do :; done
}

# measure NAME COMMAND...: until the machine is protected again.
measure() {
  local start=$SECONDS
  : >~/ticks
  "${@:2}" >/dev/null
  await_protected
  awk -v name="$memory, $1" -v all=$((SECONDS - start)) '
    NR > 1 && $1 - last > most { most = $1 - last } { last = $1 }
    END { printf "%s: waited %.2f s; protected after %d s\n", name, most, all }' ~/ticks | tee -a "$FOLDER/pauses"
}

vmft up my.qcow2 --memory "$memory" --address 192.168.1.50 --detach
# shellcheck disable=SC2029  # the size is ours
ssh $guest "mount -t tmpfs -o size=100% fill /mnt && head -c $used /dev/urandom >/mnt/fill && cksum /mnt/fill >/run/sum"
ssh $guest 'perl -e "\$| = 1; print qq(\n) until select(undef, undef, undef, 0.01)"' | while read -r _; do echo "$EPOCHREALTIME" >>~/ticks; done &
await_protected
measure 'new backup' kill_replica 'is the backup'
measure 'takeover and new backup' kill_replica 'runs it'
measure failover vmft failover my
ssh $guest 'cksum /mnt/fill | cmp /run/sum' && kill -0 $!

# The guest resets while a new backup joins, and the machine must become protected again.
kill_replica 'is the backup'
ssh $guest 'systemd-run --on-active=2 --timer-property=AccuracySec=1 reboot --force'
await_protected
until ssh $guest '[ ! -e /run/sum ]'; do sleep 1; done
vmft status my
vmft stop my --power-off
vmft remove my --discard
