# shellcheck shell=bash
# Unicorn, the CPU engine, and a private apt for downloads that leave the system's packages alone.
#
# Unicorn in Debian 12 and 13 is too old. The package from Debian's testing suite runs on both; vmft downloads it, verifies its
# signature and unpacks it into the cache folder.

DEBIAN_KEYRING=${VMFT_DEBIAN_KEYRING:-/usr/share/keyrings/debian-archive-keyring.gpg}

# Downloads and logs: under XDG_CACHE_HOME, else ~/.cache.
cache_dir() {
  echo "${XDG_CACHE_HOME:-$(home_dir)/.cache}/vmft"
}

# What must survive: under XDG_DATA_HOME, else ~/.local/share.
data_dir() {
  echo "${XDG_DATA_HOME:-$(home_dir)/.local/share}/vmft"
}

home_dir() {
  local home=${HOME:-$(getent passwd "$(id -u)" | cut -d: -f6)}
  echo "${home:-/var/tmp}"
}

check_cache() {
  local folder
  folder=$(cache_dir)
  mkdir -p "$folder" 2>/dev/null && [[ -w $folder ]] ||
    fail 3 "cannot write to $folder, where downloads are kept. Set HOME or XDG_CACHE_HOME to a folder of your own."
}

unicorn_root() {
  echo "${VMFT_UNICORN:-$(cache_dir)/unicorn}"
}

has_unicorn() {
  local root
  root=$(unicorn_root)
  compgen -G "$root/usr/lib*/libunicorn.so.2" >/dev/null ||
    compgen -G "$root/usr/lib/*/libunicorn.so.2" >/dev/null || return 1
  [[ $(unicorn_version "$root") =~ ^2\.1\.([0-9]+)$ ]] && ((BASH_REMATCH[1] >= 4))
}

# unicorn_version ROOT: the version in the headers, empty without headers.
unicorn_version() {
  local header=$1/usr/include/unicorn/unicorn.h
  [[ -r $header ]] || return 0
  sed -n 's/^#define UC_API_\(MAJOR\|MINOR\|PATCH\) *\([0-9]*\).*/\2/p' "$header" | head -n 3 | paste -sd.
}

install_unicorn() {
  local root work suite
  root=$(unicorn_root)
  [[ -z ${VMFT_UNICORN-} ]] ||
    fail 3 "VMFT_UNICORN=$root must contain Unicorn 2.1.4 or later, below 2.2 (found: $(unicorn_version "$root")); unset it to let vmft download one"
  check_cache
  work=$(mktemp -d "$root.XXXXXX")
  remove_at_exit "$work"
  # forky is the first release with this version; it stays available when testing moves on.
  for suite in testing forky; do
    say "downloading Unicorn 2.1, the CPU engine, from Debian $suite to $root (under a minute, once)"
    fetch_unicorn "$suite" "$work" || continue
    move_into_place "$work/root" "$root"
    rm -rf "$work"
    trap - EXIT
    has_unicorn && return 0
  done
  fail_with_log 3 "cannot download Unicorn 2.1.4 or later, below 2.2" "$(cache_dir)/unicorn.log" '^[EW]:'
}

# fetch_unicorn SUITE WORK: leaves the unpacked packages in WORK/root.
fetch_unicorn() {
  local suite=$1 work=$2 deb
  mkdir -p "$work/lists/partial" "$work/archives/partial" "$work/debs" "$work/root"
  : >"$work/status"
  printf 'deb [arch=%s signed-by=%s] %s %s main\n' \
    "$(dpkg --print-architecture)" "$DEBIAN_KEYRING" "$(debian_mirror Debian)" "$suite" >"$work/sources.list"
  run_logged "$(cache_dir)/unicorn.log" download_unicorn "$work" || return 1
  for deb in "$work"/debs/*.deb; do
    dpkg -x "$deb" "$work/root" || return 1
  done
}

# In a subshell, because apt downloads into the current folder.
download_unicorn() (
  cd "$1/debs" && private_apt "$1" update && private_apt "$1" download libunicorn2t64 libunicorn-dev
)

# private_apt WORK ARGUMENT...: apt-get with its own sources, lists and status in WORK. Outdated package lists are accepted,
# since mirrors may lag by weeks and signature and version are checked anyway.
private_apt() {
  local work=$1
  shift
  LC_ALL=C apt-get -q -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=/dev/null \
    -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o APT::Default-Release= \
    -o Dir::State::Lists="$work/lists" -o Dir::State::status="$work/status" -o Dir::Cache="$work" \
    -o Dir::Cache::pkgcache=pkgcache.bin -o Dir::Cache::srcpkgcache=srcpkgcache.bin \
    -o Dir::Cache::archives="$work/archives" -o APT::Sandbox::User="$(id -un)" \
    -o Acquire::Check-Valid-Until=false -o Acquire::Languages=none -o Acquire::IndexTargets::deb::DEP-11::DefaultEnabled=false "$@"
}

# Debian's own mirrors. Any computer can use them, so they are what guests get.
PUBLIC_MIRROR=http://deb.debian.org/debian
PUBLIC_SECURITY_MIRROR=http://deb.debian.org/debian-security

# debian_mirror [LABEL]: the mirror that the system's apt uses for Debian, or for Debian-Security. The public one if apt has none
# over http: on another distribution, without package lists, or on cloud images, whose sources name a local file.
debian_mirror() {
  local label=${1-Debian} uri
  # shellcheck disable=SC2016  # apt expands these
  uri=$(apt-get indextargets --format '$(ORIGIN)|$(LABEL)|$(REPO_URI)' 'Created-By: Packages' 2>/dev/null |
    sed -n "s/^Debian|$label|\(http.*\)/\1/p" | head -n 1)
  [[ $label == Debian ]] || : "${uri:=$PUBLIC_SECURITY_MIRROR}"
  uri=${uri:-$PUBLIC_MIRROR}
  echo "${uri%/}"
}

# move_into_place FROM TO: by rename, so other processes never see a partial folder, even after a power failure.
move_into_place() {
  local old=$2.old.$$ new=$2.new.$$
  # Between file systems mv copies, so the files are forced to the disk where they will stay.
  if ! { mv "$1" "$new" && find "$new" ! -type l -exec sync {} +; }; then
    rm -rf "$new"
    fail 3 "cannot write $2; check the free space there"
  fi
  [[ ! -e $2 ]] || mv "$2" "$old"
  mv "$new" "$2"
  sync "${2%/*}" "${2%/*}/.."
  rm -rf "$old"
}
