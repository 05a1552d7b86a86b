# shellcheck shell=bash
# Resolves, downloads and verifies the packages of a Linux guest with a private apt configuration. The system's sources, lists
# and packages stay untouched, and nothing is installed.

LINUX_SUITE=trixie
# --arch and native.sh choose another architecture.
IMAGE_ARCH=riscv64
# The package that depends on the newest kernel. Empty for programs that run on another kernel.
IMAGE_KERNEL=linux-image-riscv64
# The packages of one kernel. Up to Debian 13, the first has all its files.
KERNEL_PARTS='^linux-(image|binary|modules|base)-[0-9]'
# Creates and grows the file system of a volume. Of this package and its dependencies, tree.sh takes only a few files.
VOLUME_PACKAGE=e2fsprogs
# Further packages of that kind.
TOOL_PACKAGES=()
# Added to the packages that are asked for, unless they conflict with them.
OPTIONAL_PACKAGES=()

# busybox_for PACKAGE...: the static busybox starts faster, but it prefers its own programs to those of packages, whatever the PATH says.
busybox_for() {
  if (($# == 0)) || [[ " $* " == *" busybox-static "* ]]; then echo busybox-static; else echo busybox; fi
}

# fetch_image_packages PACKAGE...: with their dependencies, the kernel and VOLUME_PACKAGE. Sets KERNEL_PACKAGE, and PLAN: a file
# with "NAME VERSION" of each. The file PLAN.asked has only these packages and their dependencies.
fetch_image_packages() {
  APT_LOG=$(image_cache)/apt.log
  prepare_apt
  if [[ -n $IMAGE_REFRESH || ! -e $(image_cache)/updated ]]; then
    update_package_lists || explain_apt_failure
  elif [[ -z $(find "$(image_cache)/updated" -mtime -1) ]] && ! update_package_lists; then
    say "cannot update the package lists; using those of $(date -r "$(image_cache)/updated" +%F)"
  fi
  if ! fetch_resolved "$@"; then
    # Outdated lists name files that the mirror no longer has.
    [[ -n ${LISTS_ARE_NEW-} ]] || update_package_lists || explain_apt_failure
    fetch_resolved "$@" || explain_apt_failure
  fi
}

prepare_apt() {
  local cache
  cache=$(image_cache)
  mkdir -p "$cache/lists/partial" "$cache/archives/partial" "$cache/debs"
  [[ -e $cache/status ]] || : >"$cache/status" # apt reads all lists again if its time changes
  write_sources "$(debian_mirror Debian-Security) $LINUX_SUITE-security"
}

# write_sources [SOURCE]...: besides the release and its updates.
write_sources() {
  local mirror list
  mirror=$(debian_mirror) list=$(image_cache)/sources.list
  printf "deb [arch=$IMAGE_ARCH signed-by=$DEBIAN_KEYRING] %s main\n" "$mirror $LINUX_SUITE" "$mirror $LINUX_SUITE-updates" "$@" \
    >"$list.new"
  cmp -s "$list.new" "$list" || mv "$list.new" "$list" # see the status file
}

image_apt() {
  private_apt "$(image_cache)" -o APT::Architecture="$IMAGE_ARCH" -o APT::Architectures::="$IMAGE_ARCH" -o APT::Update::Error-Mode=any \
    -o Acquire::Retries=2 "$@"
}

# The file 'updated' tells when. apt gives its lists the times of the server.
update_package_lists() {
  LISTS_ARE_NEW=yes
  say "downloading the package lists of Debian $LINUX_SUITE for $IMAGE_ARCH"
  if ! run_logged "$APT_LOG" image_apt update; then
    write_sources # some networks have a mirror of the release only
    run_logged "$APT_LOG" image_apt update || return 1
    say "this guest lacks Debian's security updates: cannot reach $(debian_mirror Debian-Security); build it again later with --refresh"
  fi
  touch "$(image_cache)/updated"
}

fetch_resolved() {
  say "resolving dependencies"
  PLAN=$(image_cache)/plan
  run_logged "$APT_LOG" resolve_packages "$PLAN" "$@" || return 1
  # shellcheck disable=SC2034  # for tree.sh and pack.sh
  KERNEL_PACKAGE=$(cut -d ' ' -f 1 "$PLAN" | grep '^linux-image-[0-9]' || true)
  say "downloading $(wc -l <"$PLAN") packages, unless they are in the cache (about 120 MB for the first image)"
  run_logged "$APT_LOG" download_packages "$PLAN"
}

# resolve_packages PLAN PACKAGE...: writes the plan, sorted. The kernel's dependencies are left out: they only serve to build an initramfs on an installed system.
resolve_packages() {
  local plan=$1
  shift
  if ((${#OPTIONAL_PACKAGES[@]} > 0)) && simulate_install "${OPTIONAL_PACKAGES[@]}" "$@" &>/dev/null; then
    set -- "${OPTIONAL_PACKAGES[@]}" "$@"
  fi
  simulate_install "$@" >"$plan.asked" || return
  {
    resolve_kernel && cat "$plan.asked" && simulate_install "$@" "$VOLUME_PACKAGE" "${TOOL_PACKAGES[@]}"
  } >"$plan.new" && LC_ALL=C sort -u "$plan.new" >"$plan"
}

resolve_kernel() {
  [[ -z $IMAGE_KERNEL ]] || simulate_install "$IMAGE_KERNEL" | grep -E "$KERNEL_PARTS"
}

# apt-get --simulate prints "Inst NAME (VERSION ...)" for each package. Its list of providers belongs to the error.
simulate_install() {
  image_apt --simulate --no-install-recommends install "$@" |
    awk '/^Inst [^ ]* \(/ { print $2, substr($3, 2) } /is a virtual package provided by/, /^$/ { print | "cat >&2" }'
}

# apt skips files that are already there with the right checksum. In a subshell, because apt downloads into the current folder.
download_packages() (
  mapfile -t wanted < <(sed 's/ /=/' "$1")
  cd "$(image_cache)/debs" && image_apt download "${wanted[@]}"
)

# package_file NAME VERSION: the file as apt names it.
package_file() {
  local files
  files=("$(image_cache)/debs/$1_${2//:/%3a}"_*.deb)
  [[ -s ${files[0]} ]] || fail 3 "apt did not download $1 $2: ${files[0]} is missing"
  echo "${files[0]}"
}

# providers APT-OUTPUT: those of the first virtual package.
providers() {
  awk 'listed && !/^  / { exit } listed { print $1 } /is a virtual package provided by/ { listed = 1 }' <<<"$1" | sort -u | paste -sd ' '
}

# One line that says what to do. The log has the rest.
explain_apt_failure() {
  local text
  text=$(plain_text <"$APT_LOG" || true)
  case $text in
    *"is a virtual package provided by"*)
      fail 3 "$(sed -n '/^Package .* is a virtual package/{s/ provided by.*//p;q}' <<<"$text"); choose one of: $(providers "$text")"
      ;;
    *"Unable to locate package"* | *"has no installation candidate"*)
      fail 3 "Debian $LINUX_SUITE has no $IMAGE_ARCH package named $(unknown_packages "$text"); search https://packages.debian.org/$LINUX_SUITE/"
      ;;
    *"No space left"* | *"enough free space"*) fail_for_room ;;
    *"Could not resolve"* | *"Could not connect"* | *"Temporary failure"* | *"Unable to connect"* | *"onnection timed out"*)
      fail 3 "cannot reach the Debian mirror $(debian_mirror); is this computer online? Full log: $APT_LOG"
      ;;
    *NO_PUBKEY* | *"is not signed"*)
      fail 3 "the Debian archive is signed with a key that $DEBIAN_KEYRING does not have; upgrade the package debian-archive-keyring"
      ;;
    *) fail_with_log 3 "cannot download the packages" "$APT_LOG" '^[EW]:' ;;
  esac
}

fail_for_room() {
  fail 3 "the disk is full: an image needs 500 MB in $(image_cache); free some space, or set XDG_CACHE_HOME to a folder on another disk"
}

unknown_packages() {
  grep -oE "Unable to locate package [^ ]+|Package '?[^ ']+'? has no installation candidate" <<<"$1" |
    sed -e 's/Unable to locate package //' -e "s/Package '\?\([^ ']*\)'\? has.*/\1/" | sort -u | paste -sd ' '
}
