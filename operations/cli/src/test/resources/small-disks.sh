#!/usr/bin/env bash
# small-disks.sh FILE: makes that disk of DiskGuestTest in the current folder.
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
file=$1

# patch FILE OFFSET BYTES
patch() { printf %b "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

write() { mkdir -p "$(dirname "tree/$1")" && cat >"tree/$1"; }

# partition TYPE: 15 MiB after the first MiB of the file raw.
partition() {
  patch raw 446 "\\x80\\0\\0\\0\\x$1\\0\\0\\0\\0\\x08\\0\\0\\0\\x78\\0\\0"
  patch raw 510 '\x55\xaa'
}

# pack [FILE]: the tree becomes a disk in the format of that name.
pack() {
  local target=${1-$file}
  mke2fs -qF -t ext4 -L my-root -E offset=$((1 << 20)) -d tree raw 15M
  partition 83
  qemu-img convert -f raw -O "${target##*.}" raw "$target"
}

# A menu with a saved default.
debian() {
  printf '# GRUB Environment Block\nsaved_entry=older>old\n' | write boot/grub/grubenv
  write boot/grub/grub.cfg <<'END'
if [ -s $prefix/grubenv ]; then load_env; fi
set default="${saved_entry}"
if [ x"${feature_menuentry_id}" = xy ]; then menuentry_id_option="--id"; fi
function load_video { insmod all_video; }
menuentry 'Memory test' --class x { linux16 /boot/missing; }
submenu 'Older' $menuentry_id_option 'older' {
  menuentry "Linux 6.10" $menuentry_id_option 'new' {
    load_video
    search --no-floppy --label --set=root my-root
    linux /boot/vmlinuz-6.10 ro
  }
  menuentry 'Linux 5.9' $menuentry_id_option 'old' { linux /boot/vmlinuz-5.9 ro; }
}
END
}

truncate -s 16M raw
write etc/fstab </dev/null
for version in 5.9 6.10; do
  write "boot/vmlinuz-$version" </dev/null
  patch "tree/boot/vmlinuz-$version" 514 HdrS
  patch "tree/boot/vmlinuz-$version" 566 "\\x0$([[ $file == i386.raw ]] && echo 0 || echo 1)"
done

case $file in
  saved.*)
    printf 'auto lo ens18\niface ens18 inet static\n  address 10.1.1.7/24\n' | write etc/network/interfaces
    debian && pack
    ;;
  i386.raw) debian && pack ;;
  fstab.raw) echo 'LABEL=data /srv ext4 defaults' | write etc/fstab && debian && pack ;;
  narrow.raw) # microcode precedes the compressed archive
    mkdir -p initrd/usr/lib/modules/5.9 && touch initrd/usr/lib/modules/5.9/{virtio_pci,virtio_scsi,sd_mod}.ko
    echo kernel/fs/ext4.ko >initrd/usr/lib/modules/5.9/modules.builtin
    (cd initrd && echo usr | cpio --quiet -o -H newc && find . | cpio --quiet -o -H newc | gzip) | write boot/initrd
    debian && sed -i 's,vmlinuz-5.9 ro;,& initrd /boot/initrd;,' tree/boot/grub/grub.cfg && pack
    ;;
  *.ova)
    debian && pack web-disk1.vmdk
    head -c 1M /dev/urandom >second && qemu-img convert -O vmdk -o subformat=streamOptimized second web-disk2.vmdk
    tar -cf "$file" -C "${0%/*}/descriptions" web.ovf -C "$PWD" web-disk{1,2}.vmdk
    [[ $file != short.ova ]] || truncate -s -500K "$file"
    ;;
  layered.qcow2) debian && pack base.vmdk && qemu-img create -q -f qcow2 -b base.vmdk -F vmdk "$file" ;;
  windows.raw) partition 07 && mv raw "$file" ;;
  bsd.raw) partition a5 && mv raw "$file" ;;
  encrypted.raw) partition 83 && patch raw $((1 << 20)) 'LUKS\xba\xbe\0\1' && mv raw "$file" ;;
  installer.iso) patch raw 32768 '\1CD001\1' && patch raw 34816 '\xffCD001\1' && mv raw "$file" ;;
  blank.raw) mv raw "$file" ;;
  flat.vmdk) qemu-img convert -O vmdk -o subformat=monolithicFlat raw "$file" && truncate -s 8M flat-flat.vmdk ;;
  packed.raw.gz) gzip <raw >"$file" ;;
  short.conf) echo 'scsi0: local-lvm:raw,size=32G' >"$file" ;;
  short.*) debian && pack && truncate -s $(($(stat -c %s "$file") / 2)) "$file" ;;
  endless.raw)
    # shellcheck disable=SC2016  # for GRUB
    echo 'function f { f; }; a=x; while true; do a=$a$a; f; done' | write boot/grub/grub.cfg
    pack
    ;;
  outside.qcow2) qemu-img create -q -f qcow2 -u -b "$0" -F raw "$file" 16M ;;
  outside.vmdk) printf '# Disk DescriptorFile\nversion=1\ncreateType="monolithicFlat"\nRW 2 FLAT "%s" 0\n' "$0" >"$file" ;;
  link.qcow2) ln -s "$0" link && qemu-img create -q -f qcow2 -u -b link -F raw "$file" 16M ;;
  circle.qcow2) qemu-img create -q -f qcow2 -u -b other.qcow2 -F qcow2 "$file" 16M && cp "$file" other.qcow2 ;;
  data.qcow2) qemu-img create -q -f qcow2 -o data_file=raw "$file" 16M ;;
esac
