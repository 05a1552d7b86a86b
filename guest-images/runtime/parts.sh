# shellcheck shell=bash disable=SC2034  # image.sh and the scripts in ../linux read the variables
# Builds what a guest with services needs of Debian: the runtime, which is a small Linux guest that runs containers, the
# translator for amd64 programs on riscv64, and a layer with the packages of a service. The Java module 'service' makes the guest of them.

# shellcheck source=offered-modules.sh
source "$RUNTIME/offered-modules.sh"

# Of these and their dependencies, the runtime has only RUNTIME_FILES.
RUNTIME_PACKAGES=(crun catatonit nftables dnsmasq-base)
RUNTIME_FILES=(usr/bin/{crun,catatonit} usr/sbin/{nft,dnsmasq}
  'usr/lib/*/lib'{m,cap,seccomp,systemd,yajl,nftables,nftnl,mnl,xtables,jansson,gmp,edit,tinfo,bsd,md}'.so.*'
  'usr/lib/*/lib'{dbus-1,idn2,unistring,netfilter_conntrack,nfnetlink,nettle,hogweed}'.so.*')
# What is on the container disk, so that a boot reads only what it uses.
ON_DISK=(usr/bin/{crun,catatonit} usr/sbin usr/lib/{modules,'*-linux-gnu'})
# The modules that reach that disk.
FIRST_MODULES=(virtio_mmio virtio_blk squashfs)

# build_parts_of_service [--install | --translator] [--arch ARCH] [--refresh] [--package NAME]...: prints the folder of the runtime, then
# the file of the layer. With --translator, the folder has translator.tar.
build_parts_of_service() {
  local packages refresh translator='' builder=build_layer
  if [[ ${1-} == --install ]]; then builder=build_installed_layer && shift; fi
  if [[ ${1-} == --translator ]]; then translator=yes && shift; fi
  choose_image linux --name layer --service none --arch riscv64 "$@"
  packages=("${IMAGE_PACKAGES[@]}") refresh=$IMAGE_REFRESH
  choose_image runtime --arch "$IMAGE_ARCH" ${refresh:+--refresh}
  if image_is_wanted; then
    ensure_image_needs
    lock_images
    if image_is_wanted; then (make_image); fi
  fi
  if [[ -n $translator && ! -e $IMAGE_FOLDER/translator.tar ]]; then
    ensure_image_needs
    lock_images
    (make_translator)
  fi
  touch "$IMAGE_FOLDER" # it is in use
  echo "$IMAGE_FOLDER"
  ((${#packages[@]} == 0)) || "$builder" "$refresh" "${packages[@]}"
}

# QEMU is one static program, so it needs nothing of an image. box64 would bring the guest's libraries into the container.
make_translator() {
  local work log deb
  umask 022
  work=$(mktemp -d "$(image_cache)/work.XXXXXX") log=$(image_cache)/tree.log
  remove_at_exit "$work"
  fetch_image_packages qemu-user
  deb=$(package_file qemu-user "$(sed -n 's/^qemu-user //p' "$PLAN")")
  say "unpacking the translator for amd64"
  mkdir "$work/tree"
  run_logged "$log" unpack_translator "$deb" "$work/tree" || fail_for_step "unpack the translator" "$log"
  pack_layer "$work" "$IMAGE_FOLDER/translator.tar"
}

unpack_translator() {
  dpkg-deb --fsys-tarfile "$1" | tar -x --no-same-owner -C "$2" --strip-components=3 ./usr/bin/qemu-x86_64
}

# pack_layer WORK FILE: of WORK/tree.
pack_layer() {
  local work=$1 log
  log=$(image_cache)/tree.log
  mkdir -p "${2%/*}"
  run_logged "$log" tar --create --file="$work/layer" --directory="$work/tree" --sort=name --owner=0 --group=0 --numeric-owner \
    --mtime=@1 . && sync "$work/layer" && mv "$work/layer" "$2" || fail_for_step "pack the packages" "$log"
}

# add_runtime_files TREE
add_runtime_files() {
  local log
  log=$(image_cache)/tree.log
  install -m 755 "$RUNTIME"/{prepare,request,copy,power-off,update,receive} "$1/usr/lib/vmft/"
  install -m 644 "$RUNTIME"/{boot,changes,container,data,follow,guards,names,names.nft,releases,routing,sysctls,wish} "$1/usr/lib/vmft/"
  run_logged "$log" build_programs "$RUNTIME/programs" "$1/usr/lib/vmft" || fail_for_step "build the supervisor" "$log"
  rm -r "$1/usr/lib/vmft/services"
  find "$1/usr/share/vmft" -mindepth 1 ! -name follow-clock -delete
  mkdir "$1"/{images,parts,volume}
  split_runtime "$1" "${1%/*}"
}

# split_runtime TREE WORK: leaves the initramfs in the tree. vmft.service.guest.RuntimeFolder takes the other parts.
split_runtime() {
  local module path
  mkdir -p "$2/guest/first-modules" "$2"/disk/tree/usr/{bin,lib}
  for module in "${FIRST_MODULES[@]}"; do
    [[ ! -e $1/lib/modules/$module.ko ]] || mv "$1/lib/modules/$module.ko" "$2/guest/first-modules/" # or it is built in
    sed -i "/^$module.ko\$/d" "$1"/usr/lib/vmft/modules-*
  done
  # shellcheck disable=SC2068  # expand the patterns
  for path in $(cd "$1" && echo ${ON_DISK[@]}); do
    mv "$1/$path" "$2/disk/tree/$path"
    ln -s "/runtime/$path" "$1/$path"
  done
  pack_layer "$2/disk" "$2/guest/runtime.tar"
}
