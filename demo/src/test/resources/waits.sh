#!/usr/bin/env bash
# waits.sh: how long the clients of a web server get no answer at each event, from an update to a blackout.
# It runs as the client of follow-guide.sh, on the hosts of hosts.md, and writes the results to FOLDER/waits.
set -euo pipefail
PROJECT=$FOLDER/project ADDRESS=10.77.0.50
version=0 order=start-first memory=256 updater=a

vmft() { at a "./vmft $*"; }

# up [OPTION]: each call is an update, because it changes a variable of the service.
up() {
  at "$updater" "VERSION=$((++version)) ORDER=$order ./vmft up web --arch amd64 --file $PROJECT/compose.yaml --memory $memory \
    --volume /volume:128M --address $ADDRESS --detach ${1-}"
}

await_answer() {
  until command curl -sfm 1 -o /dev/null $ADDRESS/hostname; do sleep 0.5; done
}

await_protected() {
  await_answer
  until vmft status web | grep '^web is PROTECTED' >/dev/null; do sleep 2; done
}

primary_host() { vmft status web | sed -n 's/.*it runs on \([abc]\),.*/\1/p'; }

# process_that TEXT: what the status on its host says about the process.
process_that() {
  local host
  for host in a b c; do
    at $host './vmft status web' | grep -oP "process \K[0-9]+(?= $1)" && return
  done
}

# measure EVENT COMMAND...: until the machine is protected again.
measure() {
  local client result
  exec 7< <(exec "$RESOURCES/waits-client.py" $ADDRESS)
  client=$!
  read -r <&7
  "${@:2}"
  sleep 3 # a panic follows its command, and status may lag
  await_protected
  kill $client
  read -r result <&7
  echo "$1: $result" | tee -a "$FOLDER/waits"
}

panic() { vmft "exec web --machine -- sh -c '(sleep 1; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &'"; }

# cut_power HOST...: a single host returns after the takeover, and all hosts return at once.
cut_power() {
  local host
  for host; do "$VMFT_LAB" freeze "$host"; done
  for host; do "$VMFT_LAB" off "$host"; done
  (($# > 1)) || await_answer
  for host; do "$VMFT_LAB" boot "$host"; done
  for host; do at "$host" './vmft host --no-standby' >>"$PROJECT/host-$host" 2>&1 & done
}

ulimit -n hard # the client may have thousands of waiting requests
mkdir "$PROJECT"
cp "$RESOURCES/waits.yaml" "$PROJECT/compose.yaml"
umoci init --layout "$PROJECT/images"
umoci new --image "$PROJECT/images:box"
umoci config --image "$PROJECT/images:box" --architecture amd64
umoci raw add-layer --image "$PROJECT/images:box" "$(./vmft image --parts --arch amd64 --package busybox-static | tail -n 1)"
up
await_protected

measure 'update, start-first' up
order=stop-first
measure 'update, stop-first' up
memory=288
measure 'update that boots' up
measure failover vmft failover web
measure "drain of the primary's host" at "$(primary_host)" './vmft host drain && ./vmft host drain --cancel'
measure 'kill -9 of the backup' kill -9 "$(process_that 'is the backup')"
measure 'kill -9 of the primary' kill -9 "$(process_that 'runs it')"
measure "power cut of the primary's host" cut_power "$(primary_host)"
measure 'kernel panic' panic
measure 'power cut of all hosts' cut_power a b c
updater=$(primary_host) # a stopped machine takes a new guest only where its volume is
vmft stop web
up --durable
await_protected
measure 'power cut of all hosts, --durable' cut_power a b c
