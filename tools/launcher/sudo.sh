# shellcheck shell=bash
# sudo vmft, on a host where the package's service runs. The command becomes the user vmft, so it finds that user's machines,
# and the service can use the files that it creates. It keeps root's capabilities, so it can read and write the operator's files.
# It also keeps root's home folder: a cache or a setting in the service's home would let that user choose what runs with those rights.

SERVICE_DATA=/var/lib/vmft/.local/share
SERVICE_LINK=/etc/systemd/system/multi-user.target.wants/vmft.service

# is_for_service COMMAND...: root keeps a cluster and machines of its own, if it has any.
is_for_service() {
  ((EUID == 0)) && [[ -d $SERVICE_DATA/vmft/hosts && -z ${XDG_DATA_HOME-}${VMFT_CERTS-} ]] || return 1
  case "$* " in
    'host init '* | 'host join '* | 'certs '* | 'demo '* | 'soak '* | 'bench '* | 'help '* | -*) return 1 ;;
  esac
  local own
  own=$(own_machines) || return 0
  echo "vmft: this command works on root's own machines, because $own exists. For those of vmft.service: sudo -u vmft vmft" >&2
  return 1
}

# Prints a file that shows that this user has a cluster or machines.
own_machines() {
  local file
  for file in "$(home_dir)/.config/vmft/certs/hosts" "$(data_dir)"/{arbiter,local/machine-*/hosts}; do
    [[ ! -e $file ]] || { echo "$file" && return; }
  done
  return 1
}

# mention_sudo COMMAND...: to other users, a host of a cluster looks like an empty computer.
mention_sudo() {
  [[ -L $SERVICE_LINK && ! -x /etc/vmft && -z ${VMFT_CERTS-} && "$* " != 'host '@(init|join)' '* ]] || return 0
  [[ ${1-} =~ ^(status|ps|up|config|start|stop|remove|logs|console|exec|cp|failover|recover|releases|rollback|copies|host|doctor)$ ]] || return 0
  own_machines >/dev/null || echo "vmft: this command does not see the hosts and machines of vmft.service. For those: sudo vmft $1 …" >&2
}

become_service() {
  local capabilities
  capabilities=$(LC_ALL=C setpriv --dump | sed -n 's/^Capability bounding set: /+/p')
  capabilities=${capabilities//,/,+}
  HOME=$(home_dir)
  export HOME XDG_CACHE_HOME=${XDG_CACHE_HOME:-$HOME/.cache} XDG_DATA_HOME=$SERVICE_DATA
  export VMFT_AS_ROOT='setpriv --reuid=0 --regid=0 --clear-groups --securebits=-no_setuid_fixup --inh-caps=-all'
  use_operators_logins
  umask 077
  mkdir -p "$(cache_dir)"
  # Without no_setuid_fixup, access(2) would ignore the capabilities.
  exec setpriv --reuid=vmft --regid=vmft --init-groups --securebits=+no_setuid_fixup \
    --inh-caps="$capabilities" --ambient-caps="$capabilities" "$VMFT_HOME/vmft" "$@"
}

# Takes the first file of podman or docker that has a login: the operator's, or else root's.
use_operators_logins() {
  local home file
  [[ -z ${REGISTRY_AUTH_FILE-} ]] || return 0
  home=$(getent passwd "${SUDO_UID:-0}" | cut -d: -f6) || home=$HOME
  for file in "/run/user/${SUDO_UID:-0}/containers/auth.json" "$home"/{.config/containers/auth.json,.docker/config.json} /run/containers/0/auth.json; do
    if grep -qsE '"(auth|credHelpers)"' "$file"; then
      export REGISTRY_AUTH_FILE=$file
      return
    fi
  done
}
