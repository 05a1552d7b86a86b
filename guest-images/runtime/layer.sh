# shellcheck shell=bash disable=SC2034  # image.sh and the scripts in ../linux read the variables
# Builds a layer with packages: installed for a service, or only unpacked, as the base of container images in demos and tests.

# Install scripts rely on these without naming them.
INSTALL_PACKAGES=('?essential' mawk mount)
# They create the users and folders that packages declare. apt's own choice would be all of systemd.
SYSTEMD_STAND_INS=(systemd-standalone-sysusers systemd-standalone-tmpfiles)
# Both disks of the installation are sparse. A guest has at most 24 GiB of files.
INSTALL_DISK_SIZE=24G

# build_layer REFRESH PACKAGE...: prints its file.
build_layer() {
  cached_layer make_layer unpacked "$@"
}

# build_installed_layer REFRESH PACKAGE...: every service gets busybox, which alone needs no installation.
build_installed_layer() {
  if [[ ${*:2} =~ ^busybox(-static)?$ ]]; then
    build_layer "$@"
  else
    cached_layer install_layer "$(cat "$DEBIAN"/{unpack,install-scripts,make-layer,adopt})" "$@"
  fi
}

# cached_layer MAKER INPUTS REFRESH PACKAGE...
cached_layer() {
  local file maker=$1 inputs=$2 refresh=$3
  shift 3
  IMAGE_KIND=linux IMAGE_PACKAGES=("$@")
  file=$(cache_dir)/services/layers/$({ printf '%s\n' "$@" | LC_ALL=C sort -u && echo "$IMAGE_ARCH $inputs" && cat "$RUNTIME/layer.sh"; } | sha256sum | cut -c 1-32).tar
  if [[ -n $refresh || ! -e $file ]]; then
    ensure_image_needs
    exec 9<&- # the maker takes the lock itself
    ("$maker" "$file")
  fi
  touch "$file" # it is in use
  echo "$file"
}

# --- Installed ---

# install_layer FILE: this computer unpacks the packages. A machine without a network runs their scripts, and writes the layer.
install_layer() {
  local work installer log=${1%.tar}.log
  umask 022
  ensure fakeroot e2fsprogs
  # When vmft itself asks for the layer, its classes must not be rebuilt under it.
  [[ -n ${VMFT_CLASSPATH-} ]] || { prepare_command run && export_java_command run; }
  lock_images
  work=$(mktemp -d "$(image_cache)/work.XXXXXX")
  remove_at_exit "$work"
  unpack_for_installation "$work" "$log"
  installer=$(build_installer)
  flock -u 9 # the rest needs no downloads, so others may build
  say "running the packages' install scripts in a machine (up to a few minutes, once)"
  truncate -s "$INSTALL_DISK_SIZE" "$work/layer"
  PROGRESS='^[0-9]+ of ' run_logged "$log" run_installer "$installer" "$work" && grep -q '^vmft: ended with ' "$log" ||
    fail 3 "the machine that installs the packages was stopped, or has failed; repeat the command. Full log: $log"
  grep -q '^vmft: ended with 0 ' "$log" ||
    fail_with_log 3 "an install script has failed; such scripts have no network and no systemd" "$log" '^E:|^tar:|[Ee]rror|ERROR|: line '
  truncate -s "$(sed -n 's/^Total bytes written: \([0-9]*\).*/\1/p' "$log" | tail -n 1)" "$work/layer"
  sync "$work/layer"
  mv "$work/layer" "$1"
}

# unpack_for_installation WORK LOG: creates WORK/disk.img.
unpack_for_installation() {
  local name version debs=() own=$1/settings/usr/lib/vmft
  OPTIONAL_PACKAGES=("${SYSTEMD_STAND_INS[@]}")
  fetch_image_packages "${INSTALL_PACKAGES[@]}" "${IMAGE_PACKAGES[@]}"
  OPTIONAL_PACKAGES=()
  while read -r name version; do
    debs+=("$(package_file "$name" "$version")")
  done <"$PLAN.asked"
  say "unpacking ${#debs[@]} packages"
  install -D -t "$own" "$DEBIAN"/{install-scripts,make-layer,adopt}
  printf '%s\n' "${IMAGE_PACKAGES[@]}" >"$own/named"
  PROGRESS='^Unpacking|^creating' run_logged "$2" fakeroot "$DEBIAN/unpack" "$IMAGE_ARCH" "$1/disk.img" "$INSTALL_DISK_SIZE" "$1/settings" '' "${debs[@]}" ||
    fail_for_step "unpack the packages" "$2"
}

# Prints the folder of a plain Linux guest.
build_installer() (
  set -e # a command substitution has turned it off
  choose_image linux --name installer --arch "$IMAGE_ARCH"
  IMAGE_FOLDER=$(cache_dir)/services/runtimes/$IMAGE_INPUTS
  if image_is_wanted; then make_image; fi
  touch "$IMAGE_FOLDER" # it is in use
  echo "$IMAGE_FOLDER"
)

# run_installer GUEST WORK
run_installer() {
  # shellcheck disable=SC2086  # options are words
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" ${VMFT_JAVA_OPTS-} -cp "$VMFT_CLASSPATH" vmft.cli.Main run --kernel "$1/Image" \
    --initrd "$1/initramfs.cpio" --memory 1024 --no-reboot --disk "$2/disk.img,mode=rw" --add-disk "$2/layer,mode=rw" \
    --append "$(sed -n 's/^append=//p' "$1/guest.properties") quiet panic=-1 vmft.run=\"chroot /data /usr/lib/vmft/make-layer\""
}

# --- Only unpacked ---

make_layer() {
  local work log
  umask 022
  lock_images
  work=$(mktemp -d "$(image_cache)/work.XXXXXX") log=$(image_cache)/tree.log
  remove_at_exit "$work"
  fetch_image_packages "${IMAGE_PACKAGES[@]}"
  cp "$PLAN.asked" "$PLAN" # without the kernel and the tools
  say "unpacking $(wc -l <"$PLAN") packages"
  make_skeleton "$work/tree"
  rmdir "$work/tree/data"
  run_logged "$log" unpack_packages "$work/tree" || fail_for_step "unpack the packages" "$log"
  add_accounts "$work/tree/etc"
  add_authorities "$work/tree"
  pack_layer "$work" "$1"
}

# What the install script of ca-certificates would do.
add_authorities() {
  local from=$1/usr/share/ca-certificates/mozilla
  [[ -d $from ]] || return 0
  mkdir -p "$1/etc/ssl/certs"
  find "$from" -name '*.crt' -print0 | LC_ALL=C sort -z | xargs -0 cat >"$1/etc/ssl/certs/ca-certificates.crt"
}
