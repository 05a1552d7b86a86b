# shellcheck shell=bash
# vmft image symbols: what gdb needs to show a Linux guest as its developers see it: the debug information of the kernel and of the
# modules that guests load, the source code, and the kernel's own commands for gdb.

# Modules that an installed Debian loads, besides those that the small guest has.
DEBIAN_MODULES=(autofs4 cfg80211 configfs ip_tables nfnetlink rfkill x_tables)

# Folders of the kernel's source code that concern a virtual machine.
KERNEL_SOURCES=(arch/{riscv,x86} block crypto drivers/{base,block,char,clocksource,irqchip,net/virtio_net.c,of,tty,virtio} fs include init io_uring
  ipc kernel lib mm net scripts/gdb security)

# fetch_symbols GUEST
fetch_symbols() {
  local guest folder kernel
  [[ $# == 1 && $1 != -* ]] || fail 2 "usage: $VMFT_PROGRAM image symbols GUEST"
  guest=$(find_linux_guest "$1") || fail 2 "no Linux guest named '$1'; to build one: $VMFT_PROGRAM image linux"
  # shellcheck source=/dev/null
  source "$LINUX/packages.sh"
  kernel=$(sed -n 's/^kernel-version=//p' "$guest/guest.properties")
  IMAGE_ARCH=${kernel##*-}
  choose_architecture
  folder=$(image_cache)/symbols/$kernel
  if [[ ! -e $folder ]]; then
    ensure dpkg keyring "${IMAGE_ARCH/riscv64/riscv}" xz gdb-multiarch
    lock_images
    [[ -e $folder ]] || make_symbols "$guest" "$kernel" "$folder"
  fi
  say "to look into $1: gdb-multiarch -x $folder/gdb -ex 'target remote :PORT'"
  echo "$folder"
}

find_linux_guest() {
  local folders folder
  IFS=: read -ra folders <<<"$GUESTS"
  for folder in "${folders[@]}"; do
    if grep -qs '^kernel-version=' "$folder/$1/guest.properties"; then
      echo "$folder/$1"
      return
    fi
  done
  return 1
}

# make_symbols GUEST KERNEL FOLDER: builds in a temporary folder and renames it.
make_symbols() {
  local guest=$1 kernel=$2 folder=$3 work version
  version=$(sed -n "s/^package\.linux-image-$kernel=//p" "$guest/guest.properties")
  APT_LOG=$(image_cache)/symbols.log
  work=$(mktemp -d "$(image_cache)/work.XXXXXX")
  remove_at_exit "$work"
  printf "%s $version\n" "linux-image-$kernel-dbg" "linux-headers-$kernel" "linux-headers-${kernel%%-[cra]*}-common" \
    "linux-source-$(cut -d . -f 1,2 <<<"$kernel")" >"$work/plan"
  prepare_apt
  say "downloading symbols and source code of Linux $kernel (1.2 GB, once)"
  run_logged "$APT_LOG" download_packages "$work/plan" ||
    { update_package_lists && run_logged "$APT_LOG" download_packages "$work/plan"; } ||
    fail_with_log 3 "cannot download them; if Debian has a newer kernel by now, build the guest again with --refresh" "$APT_LOG" '^[EW]:'
  say "unpacking (some minutes, once)"
  run_logged "$APT_LOG" unpack_symbols "$work" || fail_with_log 3 "cannot unpack the symbols" "$APT_LOG" 'rror|cannot|No space'
  write_gdb_commands "$folder" >"$work/symbols/gdb"
  mkdir -p "${folder%/*}"
  move_into_place "$work/symbols" "$folder"
}

# unpack_symbols WORK: fills WORK/symbols.
unpack_symbols() {
  local work=$1 debug headers common source modules tree
  {
    read -r debug
    read -r headers
    read -r common
    read -r source
  } < <(while read -r name version; do package_file "$name" "$version"; done <"$work/plan")
  mapfile -t modules < <({ sed -n 's/^[a-z][a-z]* \([^ ]*\).*/\1/p' "$LINUX/modules" && printf '%s\n' "${DEBIAN_MODULES[@]}"; } | sed 's|.*|*/&.ko|')
  mkdir -p "$work/symbols/modules" "$work/headers"
  dpkg-deb -x "$headers" "$work/headers" && dpkg-deb -x "$common" "$work/headers" || return
  tree=$(basename "${source%%_*}")
  dpkg-deb --fsys-tarfile "$source" | tar -xO "./usr/src/$tree.tar.xz" | xz -dc |
    tar -x -C "$work/symbols" --strip-components=1 "${KERNEL_SOURCES[@]/#/$tree/}" || return
  write_constants "$work/headers/usr/src" "$work/symbols/scripts/gdb/linux" || return
  mv "$work/symbols/scripts/gdb/vmlinux-gdb.py" "$work/symbols/"
  dpkg-deb --fsys-tarfile "$debug" | tar -xv -C "$work/symbols" --wildcards --transform 's|.*/vmlinux-.*|vmlinux|' \
    --transform 's|.*/|modules/|' '*/boot/vmlinux-*' "${modules[@]}" &&
    rm "$debug" "$source" # large, and nothing else needs them
}

# write_constants HEADERS FOLDER: values of macros, as the kernel's own build writes them for gdb.
write_constants() {
  local common headers include arch=arch/riscv compiler=(riscv64-unknown-elf-gcc -march=rv64gc -mabi=lp64d -mcmodel=medany)
  [[ $IMAGE_ARCH != amd64 ]] || arch=arch/x86 compiler=(x86_64-linux-gnu-gcc -mcmodel=kernel -fno-pic -mfentry -DCC_USING_FENTRY)
  common=$(echo "$1"/*-common) headers=$(ls -d "$1"/*-"$IMAGE_ARCH")
  include=()
  for part in "$arch"/include{,/generated} include "$arch"/include{,/generated}/uapi include{,/generated}/uapi; do
    include+=(-I "$common/$part" -I "$headers/$part")
  done
  "${compiler[@]}" -E -P -x c -nostdinc -D__KERNEL__ -D__linux__ "${include[@]}" \
    -include linux/kconfig.h -include linux/compiler_types.h "$2/constants.py.in" | sed '1,/<!-- end-c-headers -->/d' >"$2/constants.py"
}

# write_gdb_commands FOLDER
write_gdb_commands() {
  printf '%s\n' "set index-cache enabled on" "add-auto-load-safe-path $1" "cd $1" "file vmlinux"
}
