# shellcheck shell=bash
# Programs whose Debian package would enable a system service. vmft never installs such a package. It unpacks the package and
# the missing dependencies into the cache folder, which needs no root and runs none of their scripts.
#
# tools/NEED/root has the files of the packages, and tools/NEED/bin a script for each program. The folder can be moved.

brings_service() {
  [[ -n $(unpacked_programs "$1") ]]
}

# unpacked_programs NEED: patterns for its programs, relative to the root of the packages.
unpacked_programs() {
  case $1 in
    docker-registry | promtool | systemd-nspawn) echo "usr/bin/$1" ;;
    postgresql) echo 'usr/lib/postgresql/*/bin/*' ;;
    e2fsprogs) echo 'sbin/* usr/sbin/*' ;;
  esac
}

# use_unpacked NEED: puts its programs on the PATH, if they have been unpacked.
use_unpacked() {
  local programs
  programs=$(cache_dir)/tools/$1/bin
  [[ ! -d $programs ]] || export PATH=$programs:$PATH
}

unpack_tool() {
  local folder work
  folder=$(cache_dir)/tools/$1
  say "unpacking $(packages_of "$1") into $folder, without its system service (under a minute, once)"
  mkdir -p "${folder%/*}"
  work=$(mktemp -d "$folder.XXXXXX")
  (
    umask 022
    remove_at_exit "$work"
    run_logged "$folder.log" unpack_for_host "$work" "$(packages_of "$1")" ||
      fail_with_log 3 "cannot download $(packages_of "$1")" "$folder.log" '^[EW]:'
    wrap_programs "$1" "$work/tool"
    move_into_place "$work/tool" "$folder"
  ) || exit
  use_unpacked "$1"
}

# unpack_for_host WORK PACKAGE: apt uses the system's sources and knows what is installed, but writes only to WORK.
unpack_for_host() {
  local work=$1 deb
  local apt=(apt-get -q -o Dir::State::Lists="$work/lists" -o Dir::State::extended_states="$work/states" -o Dir::Cache="$work"
    -o Dir::Cache::archives="$work/archives" -o Debug::NoLocking=true -o APT::Sandbox::User="$(id -un)" -o Acquire::Languages=none)
  mkdir -p "$work"/{lists,archives}/partial "$work"/tool/{root,bin}
  LC_ALL=C "${apt[@]}" update && LC_ALL=C "${apt[@]}" install --download-only --reinstall -y --no-install-recommends "$2" || return
  for deb in "$work"/archives/*.deb; do
    dpkg -x "$deb" "$work/tool/root" || return
  done
}

# wrap_programs NEED FOLDER: only these programs get the unpacked libraries.
wrap_programs() (
  local program folder libraries=''
  cd "$2/root" || exit
  shopt -s nullglob
  for folder in {,usr/}lib/*-linux-gnu*{,/systemd}; do
    libraries+=\$root/$folder:
  done
  for program in $(unpacked_programs "$1"); do
    cat >"../bin/${program##*/}" <<SCRIPT
#!/bin/sh
root=\${0%/*}/../root
libraries=$libraries\${LD_LIBRARY_PATH-}
LD_LIBRARY_PATH=\${libraries%:} exec "\$root/$program" "\$@"
SCRIPT
    chmod 755 "../bin/${program##*/}"
  done
)
