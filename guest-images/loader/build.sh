# shellcheck shell=bash disable=SC2034  # image.sh and the scripts in ../linux read the variables
# Builds the loader: a small Linux that does for a disk what firmware and GRUB do on a PC. See the file init.

# Of these and their dependencies, the loader has only LOADER_FILES.
LOADER_PACKAGES=(lvm2 util-linux zstd)
LOADER_FILES=(usr/sbin/{lvm,blkid} usr/bin/zstd 'usr/lib'{,64}'/ld-linux-*' 'usr/lib/*/ld-linux-*'
  'usr/lib/*/lib'{c,m,aio,blkid,bsd,cap,devmapper,devmapper-event,edit,lz4,lzma,md,pcre2-8,selinux,systemd,tinfo,udev,xxhash,z}'.so.*')

# build_loader [--refresh]: prints its folder.
build_loader() {
  if [[ -d $LOADER/built && $# == 0 ]]; then # in a package
    echo "$LOADER/built"
    return
  fi
  choose_image loader --arch amd64 --name loader "$@"
  if image_is_wanted; then
    ensure_image_needs
    lock_images
    if image_is_wanted; then (make_image); fi
  fi
  touch "$IMAGE_FOLDER" # it is in use
  echo "$IMAGE_FOLDER"
}

# add_loader_files TREE
add_loader_files() {
  local log
  log=$(image_cache)/tree.log
  install -m 755 "$LOADER/init" "$1/init"
  install -m 644 "$LOADER"/{volumes,menus,obstacles,facts,*.awk} "$1/usr/lib/vmft/"
  run_logged "$log" build_programs "$LOADER/programs" "$1/usr/lib/vmft" || fail_for_step "build the loader" "$log"
}

# The disk's kernel gets the arguments after vmft.loader. One hart and 4 GiB start sooner than a large machine.
loader_arguments() {
  echo "console=ttyS0 quiet loglevel=1 nokaslr nr_cpus=1 mem=4G mitigations=off lsm=capability cryptomgr.notests=1" \
    "initcall_blacklist=jent_mod_init raid6_pq.skip_benchmark vmft.loader"
}
