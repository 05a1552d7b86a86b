# shellcheck shell=bash
# For follow-guide.sh: the hosts a, b and c boot a copy of SYSTEMD_ROOT, with systemd as process 1. The user admin types the commands.

CGROUP=$(findmnt -fnt cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/vmft-guide-$SRANDOM

remove_hosts() {
  echo 1 >"$CGROUP/cgroup.kill"
  until grep -q 'populated 0' "$CGROUP/cgroup.events"; do sleep 0.1; done
  find "$CGROUP" -depth -type d -delete
}
mkdir "$CGROUP"
trap remove_hosts EXIT

# overlay LOWER TARGET: what a host writes there stays its own.
overlay() {
  local own
  own=$(mktemp -d "$FOLDER/changes-XXXX")
  mkdir -p "$own"/{upper,work} "$2"
  mount -t overlay -o "lowerdir=$1,upperdir=$own/upper,workdir=$own/work" host "$2"
}

install() {
  [[ $1 != witness ]] || return 0
  overlay "$SYSTEMD_ROOT" "$FOLDER/$1"
  overlay "$XDG_CACHE_HOME/vmft" "$FOLDER/$1/root/.cache/vmft"
  echo "$1" >"$FOLDER/$1/etc/hostname"
  sed -E "s/^[0-9.]+ $1\$/127.0.1.1 $1/" /etc/hosts >"$FOLDER/$1/etc/hosts"
  boot "$1"
}

boot() {
  local group
  group=$(mktemp -d "$CGROUP/$1-XXXX")
  chmod 755 "$group"
  echo "$group" >"$FOLDER/$1.cgroup"
  (
    echo 0 >"$group/cgroup.procs"
    exec setsid unshare --cgroup --pid --fork --kill-child --mount-proc sh -c 'mount -t cgroup2 none /sys/fs/cgroup && exec "$@"' sh \
      systemd-nspawn --boot --register=no --keep-unit --directory="$FOLDER/$1" --machine="$1" --capability=CAP_NET_ADMIN \
      --network-namespace-path="/run/netns/$1" --resolv-conf=off --timezone=off --link-journal=no --console=read-only
  ) </dev/null >>"$FOLDER/$1.console" 2>&1 &
  disown
  await "$1 does not boot" has_booted "$1"
}

has_booted() { [[ $(at "$1" 'systemctl is-system-running' 2>&1) =~ ^(running|degraded)$ ]]; }
is_off() { grep -q 'populated 0' "$(<"$FOLDER/$1.cgroup")/cgroup.events"; }

# await FAILURE CONDITION HOST
await() {
  local deadline=$((SECONDS + PATIENCE))
  until "$2" "$3"; do
    ((SECONDS < deadline)) || { echo "$1" && tail "$FOLDER/$3.console" && exit 1; }
    sleep 0.3
  done
}

at() {
  local init
  if [[ $1 == witness ]]; then # the client's computer
    PATH=${BASH_SOURCE[0]%/*}:$PATH "$VMFT_LAB" on witness bash -c "$2"
    return
  fi
  read -r init <"$(<"$FOLDER/$1.cgroup")/payload/init.scope/cgroup.procs" || return
  nsenter --all --target "$init" env -i --chdir=/home/admin HOME=/home/admin LANG=C.UTF-8 PATH=/usr/bin \
    setpriv --reuid=admin --regid=admin --init-groups bash -c "$2"
}

kill_host() {
  echo 1 >"$(<"$FOLDER/$1.cgroup")/cgroup.kill"
  await "$1 does not end" is_off "$1"
}

reboot_host() {
  at "$1" 'systemd-detect-virt --container --quiet && sudo systemctl reboot' || true # the shutdown may end this command
  await "$1 does not shut down" is_off "$1"
  boot "$1"
}
