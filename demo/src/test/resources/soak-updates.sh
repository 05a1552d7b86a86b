#!/usr/bin/env bash
# soak-updates.sh UPDATES [OPTION...]: kills something at a random moment of each update. Every fifth update boots the machine.
# It is a command of a guide, on the hosts of hosts.md. The options are for 'up'. SEED repeats the choices of an earlier run.
set -euo pipefail

UPDATES=$1 OPTIONS=${*:2} PROJECT=$FOLDER/project
HOSTS=(a b c) VICTIMS=(command primary backup host hosts guest)
declare -A PORTS=([api]=7001 [web]=7002) seen=([api]=0 [web]=0)
RANDOM=${SEED:=$SRANDOM}

fail() {
  echo "seed $SEED, update $number: $*"
  cat "$PROJECT/output"
  at a './vmft status shop; ./vmft logs shop --tail 30'
  exit 1
}

up() {
  echo "$number" >"$PROJECT/version"
  at "$1" "VERSION=$number exec ./vmft up shop --file $PROJECT/compose.yaml --memory $((256 + number / 5 % 2 * 32)) --volume /volume:128M $OPTIONS --detach" \
    >"$PROJECT/output" 2>&1
}

# ask HOST PORT [LINE]
ask() {
  # shellcheck disable=SC2016  # the inner shell expands these
  timeout 3 bash -c 'exec 3<>"/dev/tcp/$1/$2" && { [[ -z $3 ]] || echo "$3" >&3; } && head -n 1 <&3' ask "$1" "$2" "${3-}" 2>/dev/null || true
}

write() {
  local n
  for ((n = 1; ; n++)); do
    [[ $(ask "${HOSTS[n % 3]}" 7000 "$n") != "$n" ]] || echo "$n" >>"$PROJECT/answered"
    sleep 0.2
  done
}

reboot_hosts() {
  local host
  for host; do ip netns pids "$host"; done | xargs -r kill -KILL 2>/dev/null || true
  for host; do at "$host" './vmft host --no-standby' >>"$PROJECT/host-$host" 2>&1 & done
}

process_that() { sed -n "s/.*process \([0-9]*\) $1.*/\1/p" "$PROJECT/status"; }

strike() {
  case $1 in
    command) pkill -KILL -f "Main [u]p shop --file $PROJECT" ;;
    primary) kill -KILL "$(process_that 'runs it')" ;;
    backup) kill -KILL "$(process_that 'is the backup')" ;;
    host) reboot_hosts "${HOSTS[RANDOM % 3]}" ;;
    hosts) reboot_hosts "${HOSTS[@]}" ;;
    guest) at b "timeout 20 ./vmft exec shop --machine -- sh -c '(sleep 0.2; echo c >/proc/sysrq-trigger) >/dev/null 2>&1 &'" && sleep 1 ;;
  esac >/dev/null 2>&1 || true # its victim may have ended
}

is_settled() {
  local service
  for service in "${!PORTS[@]}"; do
    answers[$service]=$(ask b "${PORTS[$service]}")
    [[ -n ${answers[$service]} ]] || return
  done
  at b './vmft status shop' >"$PROJECT/status" 2>&1 && grep -q '^shop is PROTECTED' "$PROJECT/status" &&
    ! grep -q 'is under way\|UNKNOWN' "$PROJECT/status" && at b './vmft exec shop --service db -- busybox cat /data/log' >"$PROJECT/log" 2>/dev/null
}

# check EXIT-CODE: of 'up'.
check() {
  local service variable file end=$((SECONDS + 240))
  local -A answers
  sort "$PROJECT/answered" >"$PROJECT/expected"
  until is_settled; do
    ((SECONDS < end)) || fail "the machine does not settle"
    sleep 1
  done
  for service in "${!PORTS[@]}"; do
    read -r variable file <<<"${answers[$service]}"
    [[ $variable == "$file" ]] || fail "$service has the variable of version $variable, and the file of version $file"
    ((variable >= seen[$service])) || fail "$service has gone back from version ${seen[$service]} to $variable"
    (($1 != 0 || variable == number)) || fail "up has succeeded, but $service has version $variable"
    seen[$service]=$variable
  done
  [[ -z $(sort "$PROJECT/log" | comm -13 - "$PROJECT/expected") ]] || fail "an answered write is lost"
}

mkdir "$PROJECT"
cp "$RESOURCES/soak-updates.yaml" "$PROJECT/compose.yaml"
umoci init --layout "$PROJECT/images"
umoci new --image "$PROJECT/images:box"
umoci config --image "$PROJECT/images:box" --architecture "${VMFT_ARCH:-riscv64}"
umoci raw add-layer --image "$PROJECT/images:box" "$(./vmft image --parts --arch "${VMFT_ARCH:-riscv64}" --package busybox-static | tail -n 1)"
number=0
up a || fail "the machine does not start"
touch "$PROJECT/answered"
write &
trap 'kill "$writer"' EXIT
writer=$!
check 0

for ((number = 1; number <= UPDATES; number++)); do
  victim=${VICTIMS[RANDOM % ${#VICTIMS[@]}]} delay=$((RANDOM % (number % 5 == 0 ? 12 : 7))).$((RANDOM % 10)) host=${HOSTS[RANDOM % 3]} code=0
  up "$host" &
  command=$!
  sleep "$delay"
  strike "$victim"
  wait "$command" || code=$?
  check "$code"
  echo "update $number at $SECONDS s: $victim after $delay s; up exits with $code; api has version ${seen[api]}, and web ${seen[web]}"
done
echo "$(wc -l <"$PROJECT/expected") answered writes are kept"
