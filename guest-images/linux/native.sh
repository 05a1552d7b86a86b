# shellcheck shell=bash
# vmft image linux --native: unpacks a guest's packages for this computer's architecture, as the reference of benchmarks. The folder
# NAME-native, beside the guest, has:
#   root         the packages and the guest's own files
#   enter        runs a command in root
#   differences  a line for each package whose version is not the guest's
#   guest        the checksums of the guest that the folder belongs to

native_is_fresh() {
  cmp -s "$IMAGE_FOLDER/SHA256SUMS" "$IMAGE_FOLDER-native/guest"
}

# In a subshell, because it points packages.sh to another architecture, with lists and downloads of its own. The file 'client' of a
# service names a package that benchmarks need besides.
make_native() (
  local work client=$LINUX/services/$IMAGE_SERVICE/client
  umask 022
  # shellcheck disable=SC2034  # for packages.sh
  IMAGE_ARCH=$(dpkg --print-architecture) IMAGE_KERNEL=''
  IMAGE_CACHE=$(image_cache)/native
  mkdir -p "$IMAGE_CACHE"
  work=$(mktemp -d "$IMAGE_CACHE/work.XXXXXX")
  remove_at_exit "$work"
  [[ ! -e $client ]] || IMAGE_PACKAGES+=("$(<"$client")")
  fetch_image_packages "$(busybox_for "${IMAGE_PACKAGES[@]}")" "${IMAGE_PACKAGES[@]}"
  say "unpacking for $IMAGE_ARCH"
  lay_out_native "$work/native/root"
  version_differences >"$work/native/differences"
  [[ ! -s $work/native/differences ]] ||
    say "versions differ between the guest and $IMAGE_ARCH; --refresh may help: $(paste -sd ';' "$work/native/differences")"
  cp "$IMAGE_FOLDER/SHA256SUMS" "$work/native/guest"
  move_into_place "$work/native" "$IMAGE_FOLDER-native"
)

lay_out_native() {
  local tree=$1 log programs program
  log=$(image_cache)/tree.log
  make_skeleton "$tree"
  run_logged "$log" unpack_packages "$tree" || fail_for_step "unpack the packages" "$log"
  rm -rf "$tree/volume"
  mkdir -p "$tree/usr/lib/"{vmft,busybox}
  add_own_files "$tree"
  install -m 755 "$LINUX/enter" "$tree/../"
  programs=$("$tree/../enter" /bin/busybox --list) || fail 3 "cannot run native programs: this computer must allow user namespaces"
  for program in $programs; do # the guest's init makes these links
    ln -s /bin/busybox "$tree/usr/lib/busybox/$program"
  done
}

# A suffix such as +b1 marks a rebuild of the same source for one architecture.
version_differences() {
  sed -n 's/^package\.\([^=]*\)=/\1 /p' "$IMAGE_FOLDER/guest.properties" | LC_ALL=C join - "$PLAN" |
    awk '{ guest = $2; native = $3; sub(/\+b[0-9]+$/, "", guest); sub(/\+b[0-9]+$/, "", native) }
      guest != native { print $1 " is " $2 " in the guest and " $3 " natively" }'
}
