#!/usr/bin/env bash
# follow-guide.sh VMFT FOLDER GUIDE...: does what the guides say, on the hosts of tools/lab.
#
# The guide's commands are indented and begin with the host: "a$ ./vmft status". The lines below a command are output that must
# appear; … stands for anything. A command without output must end successfully. Commands without a prompt are not run.
# Lines that begin with "postgres=#" are typed into the psql that was started without a statement.
# The host "primary" is the one that the last "it runs on" has named, for guides that allow a needless takeover on busy cores.
# In "host join", ADDRESS and TOKEN are those of the last invitation. With SYSTEMD_ROOT, the hosts are those of systemd-hosts.sh.
set -euo pipefail
shopt -s extglob

VMFT=$1 FOLDER=$2
PATIENCE=${PATIENCE:-240} # seconds for each line of output; Linux boots slowly on a busy computer

# install HOST: a new host has vmft and nothing else. Its own name leads to 127.0.1.1, as on Debian.
install() {
  rm -rf "${FOLDER:?}/$1"
  mkdir -p "$FOLDER/$1/vmft"
  mkdir -m 700 "$FOLDER/$1/processes"
  ln -s "$VMFT" "$FOLDER/$1/vmft/vmft"
  sed -E "s/^[0-9.]+ $1\$/127.0.1.1 $1/" /etc/hosts >"$FOLDER/$1/hosts"
}

# at HOST COMMAND: in a shell of that host, with its own home, host names and list of replicas.
at() {
  # shellcheck disable=SC2016  # the host's shell expands these
  HOME=$FOLDER/$1 "$VMFT_LAB" on "$1" unshare --mount bash -c '
    mount --bind ~/hosts /etc/hosts
    mount --bind ~/processes "/tmp/vmft-$(id -un)"
    export VMFT_CERTS=~/.config/vmft/certs
    unset XDG_DATA_HOME
    cd ~/vmft && eval "$1"' bash "$2"
}

# Programs that the hosts may lack.
ssh() { # a guest has a real server, and the key of tools/make-disk
  if [[ $1 == root@* ]]; then
    command ssh -i "$FOLDER/key" -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectionAttempts=60 -o BatchMode=yes "$@"
  else
    at "$1" "cd && ${*:2}"
  fi
}
scp() {
  local to=${*: -1}
  cp "${@:1:$#-1}" "$FOLDER/${to%%:*}/${to#*:}"
}
psql() { # somebody types the password that the guest has shown
  PGPASSWORD=$(sed -n 's/.*password of the user postgres is \([0-9a-f]*\).*/\1/p' "$FOLDER"/output-* | head -n 1) command psql "$@"
}
visit() { # ADDRESS: counts up a number in the guest kv; see its PROTOCOL.md
  local now visits=''
  printf -v now %08x $((${EPOCHREALTIME/[.,]/} / 1000 - STARTED * 1000)) # numbers the request
  exec 3<>"/dev/udp/$1/7000"
  while [[ -z $visits ]]; do
    printf 'KV1\0vmftlab\0%b\0\0\0\0\3visits\0\0\1\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0' \
      "\\x${now:6:2}\\x${now:4:2}\\x${now:2:2}\\x${now:0:2}" | dd bs=45 iflag=fullblock status=none >&3 # printf would end a datagram at each newline
    visits=$(timeout 1 head -c 29 <&3 2>/dev/null | od -An -j21 -N8 -td8 2>/dev/null) || sleep 0.1
  done
  echo "$visits"
}
curl() { # -s localhost:PORT/PATH
  exec 3<>"/dev/tcp/localhost/7400"
  printf 'GET /%s HTTP/1.1\r\nHost: localhost\r\n\r\n' "${2#*/}" >&3
  sed '1,/^\r$/d' <&3
}
fetch() { # ADDRESS PORT PATH: one attempt
  exec 3<>"/dev/tcp/$1/$2" || return
  printf 'GET %s HTTP/1.0\r\n\r\n' "$3" >&3
  cat <&3
}
RESOURCES=$(realpath "${BASH_SOURCE[0]%/*}")
export FOLDER RESOURCES STARTED=$EPOCHSECONDS
export -f at ssh scp psql visit curl fetch

# kill_host HOST: like a power failure.
kill_host() {
  ip netns pids "$1" | xargs -r kill -KILL 2>/dev/null || true # a memory keeper dies with its replica
}

reboot_host() { kill_host "$1"; }

# run HOST COMMAND: in the background, as in a terminal of its own.
run() {
  finish
  [[ $1 != primary ]] || set -- "$(last_printed 's/.*it runs on (\w+).*/\1/p')" "$2"
  [[ $2 != *'host join ADDRESS'* ]] || set -- "$1" "$(invited "$2")"
  last=("$@")
  printf '[%d s] %s$ %s\n' "$SECONDS" "$1" "$2"
  silent=yes
  output=$(mktemp "$FOLDER/output-XXXX")
  case $2 in
    'sudo poweroff -f') kill_host "$1" && install "$1" & ;;
    'sudo reboot') reboot_host "$1" >"$output" 2>&1 & ;;
    'psql '*' postgres') open_session "$2" ;;
    *) at "${1/@(client|admin)/witness}" "$2" >"$output" 2>&1 </dev/null & ;;
  esac
  process=$!
}

# last_printed SCRIPT: the last line that sed makes of all outputs.
last_printed() {
  # shellcheck disable=SC2011  # the names are plain
  ls -tr "$FOLDER"/output-* | xargs -d '\n' sed -nE "$1" | tail -n 1
}

# invited COMMAND: fills in the last invitation.
invited() {
  local command=${1/TOKEN/$(last_printed 's/.*echo ([0-9a-f]+) \| .* host join \S+$/\1/p')}
  echo "${command/ADDRESS/$(last_printed 's/.*echo .* host join (\S+)$/\1/p')}"
}

open_session() {
  mkfifo "$FOLDER/keys"
  exec 8<>"$FOLDER/keys" # a pipe that no process has open loses what was typed
  at witness "$1" >>"$FOLDER/session" 2>&1 <&8 &
  session=$! silent=no
}

# type_sql STATEMENTS: psql ends if its connection breaks, because its input is no terminal.
type_sql() {
  finish
  printf '[%d s] postgres=# %s\n' "$SECONDS" "$1"
  last=(client psql) output=$FOLDER/session process=$session
  : >"$output"
  echo "$1" >&8
}

# finish: waits for the last command if it prints nothing.
finish() {
  [[ $silent == no ]] || wait "$process" || fail "it failed"
  silent=no
}

fail() {
  printf '%s; its output:\n' "$1"
  [[ -s $output ]] || output=${earlier:-$output}
  tail -n 40 "$output"
  printf 'The last lines of the replicas: ' # in one line, because a report of CI may show only the last few
  find "$FOLDER" -name replica.log -print0 | xargs -0r tail -qn 4 | sort | tail -n 8 | cut -c 1-200 | paste -sd '|'
  exit 1
}

# has_printed LINE: a number must stand alone, because most error messages have digits.
has_printed() {
  local parts IFS=
  case $1 in
    +([0-9])) grep -aqx "[[:space:]]*$1[[:space:]]*" "$output" ;;
    *) mapfile -d '' parts <"$output" && [[ "${parts[*]-}" == *${1//…/*}* ]] ;;
  esac
}

# expect LINE: waits until the last command has printed it.
expect() {
  local began=$SECONDS ended=no
  silent=no
  until has_printed "$1"; do
    if [[ $ended == yes && ${last[1]} =~ ^((./|sudo\ )vmft\ (status|ps|logs|disk info)|curl\ -s\ localhost:7400/|sudo\ journalctl) ]]; then
      sleep $((SECONDS - began < 30 ? 1 + (SECONDS - began) / 10 : 4)) # each attempt takes a core from the hosts for a second
      earlier=$output
      run "${last[@]}" # a query of vmft: a change may take some seconds. A request to a guest gets one attempt.
      silent=no ended=no
    fi
    [[ $ended == no ]] && ((SECONDS - began < PATIENCE)) || fail "expected '$1'"
    kill -0 "$process" 2>/dev/null || ended=yes # look once more
    sleep 0.1
  done
  earlier=
}

# shellcheck source=/dev/null
[[ -z ${SYSTEMD_ROOT-} ]] || source "${BASH_SOURCE[0]%/*}/systemd-hosts.sh"

number=0
for host in a b c witness; do
  ip -n "$host" address add "192.168.1.$((++number))/24" dev eth0
  install "$host"
done
silent=no
block=no # whether this is a block with prompts
while IFS= read -r line; do
  if [[ $line =~ ^\ {4}(a|b|c|primary|witness|client|admin)\$\ (.*) ]]; then
    block=yes
    run "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
  elif [[ $line =~ ^\ {4}postgres=\*?#\ (.*) ]]; then
    block=yes
    type_sql "${BASH_REMATCH[1]}"
  elif [[ $line != '    '* ]]; then
    block=no
  elif [[ $block == yes ]]; then
    expect "${line#"${line%%[^ ]*}"}"
  fi
done < <(cat "${@:3}")
finish
