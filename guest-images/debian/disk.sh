# shellcheck shell=bash
# Builds the disk of a Debian guest. This computer downloads and unpacks the packages. Their scripts need root and the guest's processor, so
# the guest boots once and runs them itself. Nothing here needs root.

DISK_PACKAGES=('?essential' '?priority(required)' systemd-sysv udev kmod dbus iproute2 iputils-ping openssh-server less
  nano busybox-static)
# An amd64 disk has its own kernel and GRUB, so it boots as any other disk does, also in QEMU. A riscv64 guest's kernel is outside.
BOOT_PACKAGES=(linux-image-cloud-amd64 initramfs-tools zstd grub-pc-bin grub2-common fdisk e2fsprogs)
# As on a PC, with the card's name of all other guests. ../linux/pack.sh gives the reasons for the rest.
GRUB_ARGUMENTS='console=ttyS0 net.ifnames=0 mitigations=off ia32_emulation=false thp_anon=64K,2M:inherit cryptomgr.notests=1 initcall_blacklist=jent_mod_init'

has_own_kernel() {
  [[ $IMAGE_KIND == debian && $IMAGE_ARCH == amd64 ]]
}

# make_disk WORK: creates WORK/guest/disk.img and leaves its packages in PLAN. The unpacked disk stays in the cache until it is
# configured, so an interrupted build does not start again from the beginning.
make_disk() {
  local work=$1 stage log loader
  stage=$(image_cache)/unpacked-$KERNEL_PACKAGE-$IMAGE_INPUTS
  if [[ -n $IMAGE_REFRESH || ! -e $stage ]]; then
    rm -rf "$(image_cache)"/unpacked-*
    ! has_own_kernel || DISK_PACKAGES+=("${BOOT_PACKAGES[@]}")
    fetch_image_packages "${DISK_PACKAGES[@]}" "${IMAGE_PACKAGES[@]}"
    unpack_disk "$work"
    chmod 700 "$work/unpacked" # it has the files of --copy
    mv "$work/unpacked" "$stage"
  fi
  PLAN=$work/plan
  cp "$stage/plan" "$PLAN"
  cp --reflink=auto --sparse=always "$stage/disk.img" "$work/guest/disk.img"
  flock -u 9 # the rest takes minutes and needs no downloads, so others may build
  configure_disk "$work/guest"
  if has_own_kernel; then
    loader=$("$VMFT_HOME/vmft" image --loader)
    cp "$loader"/{Image,initramfs.cpio} "$work/guest/"
  fi
  rm -rf "$stage"
}

unpack_disk() {
  local work=$1 log name version kernel='' size=$IMAGE_SIZE start=0 debs=()
  log=$(image_cache)/unpack.log
  say "unpacking $(wc -l <"$PLAN") packages"
  mkdir "$work/unpacked"
  write_settings "$work/settings"
  add_own_files_to "$work/settings/usr/lib/vmft"
  add_follow_clock "$work/settings" "$work/tree/usr/share/vmft/follow-clock"
  if has_own_kernel; then
    add_boot_settings "$work/settings"
    start=$((1 << 20)) size=$((${IMAGE_SIZE%G} * 1024 - 1))M
  fi
  while read -r name version; do
    if [[ $name == "$KERNEL_PACKAGE" ]] && ! has_own_kernel; then
      kernel=$(package_file "$name" "$version")
    else
      debs+=("$(package_file "$name" "$version")")
    fi
  done <"$PLAN"
  START=$start PROGRESS='^Unpacking|^unpacking|^creating' run_logged "$log" \
    fakeroot "$DEBIAN/unpack" "$IMAGE_ARCH" "$work/unpacked/disk.img" "$size" "$work/settings" "$kernel" "${debs[@]}" ||
    fail_for_step "unpack the packages" "$log"
  ! has_own_kernel || write_partition_table "$work/unpacked/disk.img" $((start / 512)) $((${size%M} * 2048))
  cp "$PLAN" "$work/unpacked/plan"
}

# write_partition_table DISK START SECTORS: an MBR with one active partition of Linux.
write_partition_table() {
  local word bytes=''
  for word in 0x80 0x83 "$2" "$3" 0 0 0 0 0 0 0 0 0 0 0 0 0xaa55; do
    bytes+=$(printf '\\x%02x' $((word & 255)) $((word >> 8 & 255)) $((word >> 16 & 255)) $((word >> 24)))
  done
  printf %b "$bytes" | dd of="$1" bs=1 seek=446 count=66 conv=notrunc status=none
}

add_boot_settings() {
  install -D -m 755 -t "$1/usr/local/lib/vmft" "$DEBIAN/fit-machine" "$LINUX"/{network,lease}
  install -m 644 "$DEBIAN/fit-machine.service" "$1/etc/systemd/system/"
  ln -s ../fit-machine.service "$1/etc/systemd/system/sysinit.target.wants/"
  mkdir -p "$1/etc/default"
  printf 'GRUB_DEFAULT=saved\nGRUB_TIMEOUT=1\nGRUB_DISTRIBUTOR=Debian\nGRUB_CMDLINE_LINUX="%s"\n' "$GRUB_ARGUMENTS" >"$1/etc/default/grub"
}

# What an installer would ask for. The network is that of the gateway, like for all guests.
write_settings() {
  local etc=$1/etc
  mkdir -p "$etc"/systemd/{network,system.conf.d} "$etc/apt/sources.list.d" "$1/usr/lib/vmft" "$1/root/.ssh"
  chmod 700 "$1/root" "$1/root/.ssh"
  cp "$DEBIAN"/{configure,install-scripts} "$1/usr/lib/vmft/"
  echo "$IMAGE_NAME" >"$etc/hostname"
  printf '127.0.0.1 localhost\n127.0.1.1 %s\n::1 localhost\n' "$IMAGE_NAME" >"$etc/hosts"
  echo 'nameserver 10.0.2.3' >"$etc/resolv.conf"
  echo '/dev/vda / ext4 defaults 0 0' >"$etc/fstab"
  printf '[Match]\nName=e*\n\n[Network]\nAddress=10.0.2.15/24\nGateway=10.0.2.2\n' >"$etc/systemd/network/ethernet.network"
  # A guest on a busy host starts slowly; systemd would give up on services after 90 s.
  printf '[Manager]\nDefaultTimeoutStartSec=10min\n' >"$etc/systemd/system.conf.d/slow-host.conf"
  printf 'Types: deb\nURIs: %s\nSuites: %s\nComponents: main\nSigned-By: /usr/share/keyrings/debian-archive-keyring.gpg\n\n' \
    "$PUBLIC_MIRROR" "$LINUX_SUITE $LINUX_SUITE-updates" "$PUBLIC_SECURITY_MIRROR" "$LINUX_SUITE-security" \
    >"$etc/apt/sources.list.d/debian.sources"
  [[ -z $IMAGE_KEYS ]] || install -m 600 /dev/stdin "$1/root/.ssh/authorized_keys" <<<"$IMAGE_KEYS"
}

# add_follow_clock SETTINGS PROGRAM
add_follow_clock() {
  local units=$1/etc/systemd/system
  install -D -m 755 "$2" "$1/usr/local/sbin/follow-clock"
  install -D -m 644 "$DEBIAN/follow-clock.service" "$units/follow-clock.service"
  mkdir "$units/sysinit.target.wants"
  ln -s ../follow-clock.service "$units/sysinit.target.wants/"
}

# --- --copy and --unit ---

check_own_files() {
  local copy unit
  for copy in "${IMAGE_COPIES[@]}"; do
    [[ $copy == ?*:/* ]] || fail 2 "--copy: expected FROM:TO with an absolute TO, such as ./shop:/opt/shop, found '$copy'"
    [[ -r ${copy%%:/*} ]] || fail 2 "--copy: cannot read ${copy%%:/*}"
  done
  for unit in "${IMAGE_UNITS[@]}"; do
    [[ $unit =~ \.(service|socket|timer|path|mount)$ ]] || fail 2 "--unit: expected a file such as shop.service, found '$unit'"
    [[ -f $unit && -r $unit ]] || fail 2 "--unit: cannot read $unit"
  done
}

own_files_inputs() {
  local copy
  printf '%s\n' "${IMAGE_COPIES[@]}" "${IMAGE_UNITS[@]}"
  for copy in "${IMAGE_COPIES[@]%%:/*}" "${IMAGE_UNITS[@]}"; do
    find -H "$(realpath -- "$copy")" -printf '%P %m %l\n' -type f -exec sha256sum {} + | LC_ALL=C sort
  done
}

# add_own_files_to FOLDER: 'configure' moves them to their places after the packages, and inside the guest, where links are harmless.
add_own_files_to() {
  local number=1000 copy from unit
  mkdir "$1/copies" "$1/units"
  for copy in "${IMAGE_COPIES[@]}"; do
    from=$(realpath -- "${copy%%:/*}") number=$((number + 1))
    mkdir "$1/copies/$number"
    cp -R --preserve=mode,timestamps "$from" "$1/copies/$number/content" || fail 2 "--copy: cannot copy $from"
    [[ -d $from || $copy != */ ]] || copy+=${from##*/}
    echo "/${copy#*:/}" >"$1/copies/$number/target"
  done
  for unit in "${IMAGE_UNITS[@]}"; do install -m 644 -- "$unit" "$1/units/"; done
}

configure_disk() {
  local guest=$1 log command='chroot /data /usr/lib/vmft/configure'
  ! has_own_kernel || command="mount /dev/vda1 /data && $command"
  log=$(image_cache)/configure.log
  say "booting the guest to configure the packages (a few minutes)"
  PROGRESS='^[0-9]+ of ' run_logged "$log" run_in_guest "$guest" "$command" &&
    grep -q '^vmft: ended with 0 ' "$log" || fail_with_log 3 "cannot configure the packages" "$log" '^dpkg:|^E:|rror'
}

# run_in_guest GUEST COMMAND: the initramfs mounts a disk without partitions on /data, and runs the command.
run_in_guest() (
  run_java run --kernel "$1/Image" --initrd "$1/initramfs.cpio" --memory "$IMAGE_MEMORY" --disk "$1/disk.img,mode=rw" \
    --append "$(linux_arguments) vmft.run=\"$2\""
)
