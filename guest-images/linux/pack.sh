# shellcheck shell=bash
# Packs the root file system. The result is reproducible: names are sorted, times are zero, root owns everything, and nothing
# is compressed, so no compressor version matters.

# pack_image WORK: turns WORK/tree and WORK/Image into the guest folder WORK/guest.
pack_image() {
  local work=$1 guest=$1/guest
  mkdir -p "$guest"
  say "packing"
  mv "$work/Image" "$guest/Image"
  pack_tree "$work/tree" "$guest/initramfs.cpio"
  if ((LEAST_MEMORY > ${IMAGE_MEMORY:-4096})); then
    say "to fit the memory, all packages come without manuals, translations and headers"
    slim_tree "$work/tree"
    pack_tree "$work/tree" "$guest/initramfs.cpio"
  fi
  choose_memory
  [[ $IMAGE_KIND != debian ]] || make_disk "$work"
  write_properties >"$guest/guest.properties"
  (cd "$guest" && sha256sum Image initramfs.cpio guest.properties >SHA256SUMS)
  [[ $IMAGE_KIND != runtime ]] || (cd "$guest" && sha256sum runtime.tar first-modules/* >>SHA256SUMS)
  chmod -R u=rwX,go=rX "$guest"
  [[ $IMAGE_KIND != debian ]] || chmod 600 "$guest/disk.img" # the guest keeps its data there
}

# pack_tree TREE INITRAMFS: sets FILES_MIB and LEAST_MEMORY. While the guest boots, memory holds the initramfs and its unpacked copy.
pack_tree() {
  local log
  log=$(image_cache)/pack.log
  run_logged "$log" pack_initramfs "$1" "$2" || fail_for_step "pack the initramfs" "$log"
  FILES_MIB=$(($(stat -c %s "$2") >> 20))
  LEAST_MEMORY=$((FILES_MIB * 33 / 16 + $(find "$1" | wc -l) * 3 / 1024 + 82)) # a file wastes half a page; the kernel needs the rest
  [[ $IMAGE_ARCH != amd64 ]] || LEAST_MEMORY=$((LEAST_MEMORY + 32))                 # its kernel is larger
}

pack_initramfs() (
  cd "$1" &&
    find . -exec touch -h -d @0 {} + &&
    find . -mindepth 1 -print0 | LC_ALL=C sort -z |
    cpio --null --create --format=newc --reproducible --owner=+0:+0 --quiet --file="$2"
)

# In a tmpfs, the unpacked files may fill only half of what the kernel leaves, and further files would be missing. So a guest with
# less memory gets a ramfs, which has no limit.
choose_memory() {
  local least=$LEAST_MEMORY ample
  ample=$((FILES_MIB * 3 + 96 > least ? FILES_MIB * 3 + 96 : least))
  ((least <= 4096)) || fail 2 "these packages need $least MiB of memory, and a guest has at most 4096; use fewer, or $VMFT_PROGRAM image debian"
  if [[ -z $IMAGE_MEMORY ]]; then
    IMAGE_MEMORY=$((ample <= 256 ? 256 : ample >= 4096 ? 4096 : (ample + 63) / 64 * 64))
  elif ((IMAGE_MEMORY < least)); then
    # Release de3c8ab0 accepted this much, and its images were up to 3 MiB smaller.
    ((IMAGE_MEMORY >= (FILES_MIB - 3) * 3 + 64)) || fail 2 "$IMAGE_MEMORY MiB are too little for these packages; use --memory $least or more"
    say "WARNING: Linux cannot unpack these packages in $IMAGE_MEMORY MiB, so the guest gets $least"
    IMAGE_MEMORY=$least
  fi
  ROOT_TYPE=''
  ((IMAGE_MEMORY >= ample)) || ROOT_TYPE=' rootfstype=ramfs'
}

write_properties() {
  cat <<TEXT
# Built by 'vmft image $IMAGE_KIND' from packages of Debian $LINUX_SUITE.
kernel=Image
initrd=initramfs.cpio
append=$(kernel_arguments)$([[ $IMAGE_KIND != debian ]] || printf '\ndisk=disk.img')
memory-mib=$IMAGE_MEMORY
service=$IMAGE_SERVICE
understands=$(understood)
kernel-version=${KERNEL_PACKAGE#linux-image-}
inputs=$IMAGE_INPUTS
TEXT
  sed 's/^\([^ ]*\) /package.\1=/' "$PLAN"
}

understood() {
  case $IMAGE_KIND in
    loader) echo address,address6,balloon,pci ;;
    debian) echo "address,address6,balloon$(! has_own_kernel || echo ,pci)" ;;
    *) echo address,address6,balloon,volume ;;
  esac
}

kernel_arguments() {
  if [[ $IMAGE_KIND == loader ]] || has_own_kernel; then
    loader_arguments
  else
    echo "$(linux_arguments)$([[ $IMAGE_KIND != debian ]] || echo ' root=/dev/vda')"
  fi
}

# no4lvl, nokaslr: always the same page table format and addresses. notests: cipher self-tests take half of the boot time.
# On amd64, mitigations only cost time, a random stack offset logs a clock read for each system call, and there is no 32-bit mode.
# reboot=acpi: releases before 1.3 cannot follow Linux on its usual way, through a BIOS.
linux_arguments() {
  local arguments="earlycon=sbi no4lvl"
  [[ $IMAGE_ARCH != amd64 ]] || arguments="earlyprintk=ttyS0 mitigations=off randomize_kstack_offset=off ia32_emulation=false reboot=acpi"
  # Memory in pieces of 64 KiB needs fewer page faults, and fewer mappings in the host.
  [[ $IMAGE_ARCH != amd64 ]] || arguments+=" thp_anon=64K,2M:inherit"
  # The cheapest paths for system calls: only the security modules that need no policy, no auditing, and no preemption in the kernel.
  [[ $IMAGE_ARCH != amd64 || $IMAGE_KIND == debian ]] || arguments+=" lsm=landlock,yama audit=0 preempt=none"
  # These would test the processor's jitter, and report errors for the missing PCI and machine checks.
  [[ $IMAGE_ARCH != amd64 ]] || arguments+=" initcall_blacklist=jent_mod_init,pci_arch_init,mcheck_init_device"
  arguments="console=ttyS0 $arguments nokaslr rdinit=/init cryptomgr.notests=1$ROOT_TYPE"
  [[ $IMAGE_SERVICE == none ]] || arguments+=" vmft.service=$IMAGE_SERVICE"
  # The runtime has a random device, so it skips the test of the processor's jitter, a third of the kernel's boot. iomem: its
  # supervisor writes to the UART.
  [[ $IMAGE_KIND != runtime ]] || arguments+=" initcall_blacklist=jent_mod_init iomem=relaxed"
  echo "$arguments"
}
