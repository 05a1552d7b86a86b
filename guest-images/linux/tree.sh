# shellcheck shell=bash
# Lays out the root file system of a Linux guest from packages and the files in this folder.

# Folders that are left out of dependencies, because the guest keeps every file in memory. Named packages stay whole.
LEFT_OUT=(usr/share/{doc,doc-base,man,info,locale,lintian,bug,bash-completion} usr/lib/systemd 'usr/lib/*-linux-gnu*/gconv')
# What a volume needs of VOLUME_PACKAGE and its dependencies.
VOLUME_FILES=(etc/mke2fs.conf usr/sbin/{mke2fs,resize2fs} 'usr/lib'{,64}'/ld-linux-*'
  'usr/lib/*/'{'ld-linux-*',libc.so.6,lib{ext2fs,e2p,com_err,blkid,uuid}'.so.*'})

# lay_out_image TREE KERNEL: fills the folder TREE and writes the kernel to the file KERNEL.
lay_out_image() {
  local tree=$1 kernel=$2 log
  log=$(image_cache)/tree.log
  say "unpacking"
  make_skeleton "$tree"
  run_logged "$log" unpack_packages "$tree" || fail_for_step "unpack the packages" "$log"
  [[ $IMAGE_KIND != linux ]] || ((${#IMAGE_PACKAGES[@]} == 0)) ||
    say "dependencies come without manuals, translations, systemd's files and iconv's character sets; --package NAME keeps all of one"
  take_kernel "$tree" "$kernel"
  take_volume_files "$tree"
  if [[ $IMAGE_KIND == loader ]]; then
    add_loader_files "$tree"
    return
  fi
  add_own_files "$tree"
  run_logged "$log" build_programs "$LINUX/programs" "$tree/usr/share/vmft" || fail_for_step "build the guest's programs" "$log"
  [[ $IMAGE_KIND != runtime ]] || add_runtime_files "$tree"
}

# fail_for_step WHAT LOG
fail_for_step() {
  ! grep -q "No space left" "$2" || fail_for_room
  fail_with_log 3 "cannot $1" "$2" '^tar:|^cpio:|^dpkg-deb:|rror|\*\*\*'
}

# Debian's layout: /bin, /sbin and /lib are links into /usr.
make_skeleton() {
  local folder
  mkdir -p "$1"
  (
    cd "$1" || exit
    mkdir -p data dev etc mnt proc root run sys tmp var/{lib,log,tmp} usr/bin usr/sbin usr/lib usr/share
    for folder in bin sbin lib; do ln -s "usr/$folder" "$folder"; done
    [[ $IMAGE_ARCH != amd64 ]] || ln -s usr/lib64 lib64
    ln -s ../run var/run
    ln -s ../proc/self/mounts etc/mtab
    chmod 1777 tmp var/tmp
    chmod 0700 root
  )
}

unpack_packages() {
  local name version
  while read -r name version; do
    echo "unpacking $name $version"
    unpack "$name" "$(package_file "$name" "$version")" "$1" || return 1
  done <"$PLAN"
}

# The kernel package has a hundred megabytes of modules. It goes to a folder of its own, from which take_kernel picks a few.
# So do the packages that only a volume needs.
unpack() {
  local name=$1 deb=$2 tree=$3
  if [[ $name =~ $KERNEL_PARTS ]]; then
    mkdir -p "$tree/kernel"
    set -- -C "$tree/kernel"
  elif is_unused "$name" || ! cut -d ' ' -f 1 "$PLAN.asked" | grep -xF "$name"; then
    mkdir -p "$tree/volume"
    set -- -C "$tree/volume"
  elif [[ $IMAGE_KIND == linux && " ${IMAGE_PACKAGES[*]-} " == *" $name "* ]]; then
    set -- -C "$tree" --keep-directory-symlink
  else
    set -- -C "$tree" --keep-directory-symlink "${LEFT_OUT[@]/#/--exclude=./}"
  fi
  dpkg-deb --fsys-tarfile "$deb" | tar -x --no-same-owner --same-permissions "$@"
}

# slim_tree TREE: for a guest with little memory.
slim_tree() (
  cd "$1" || exit
  # shellcheck disable=SC2068  # expand the patterns
  rm -rf ${LEFT_OUT[@]} usr/include usr/share/gcc
)

# is_unused PACKAGE: whether the service lists it in its file 'without'. Another named package might need it.
is_unused() {
  local pattern list=$LINUX/services/$IMAGE_SERVICE/without
  [[ -e $list && ${#IMAGE_PACKAGES[@]} == 1 ]] || return 1
  while read -r pattern; do
    # shellcheck disable=SC2053  # a pattern
    [[ $1 != $pattern ]] || return 0
  done <"$list"
  return 1
}

# A file that is not among these packages came with the dependencies of a named one.
take_volume_files() (
  [[ -d $1/volume ]] || return 0
  cd "$1/volume" || exit
  shopt -s nullglob
  # shellcheck disable=SC2068  # expand the patterns
  for file in ${VOLUME_FILES[@]}; do
    [[ ! -e $file ]] || cp -P --parents --preserve=mode "$file" "$1"
  done
  rm -rf "$1/volume"
)

# The list in the file modules: "STAGE MODULE" per line.
wanted_modules() {
  if [[ $IMAGE_KIND == loader ]]; then sed -e '/^#/d' "$LOADER/modules"; else sed -e '/^#/d' "$LINUX/modules"; fi
  [[ $IMAGE_KIND != runtime ]] || sed -e '/^#/d' "$RUNTIME/modules"
}

# take_kernel TREE KERNEL: moves the kernel to KERNEL and the wanted modules to /lib/modules, and deletes the others.
take_kernel() {
  local tree=$1 stage module file optional
  mkdir -p "$tree/lib/modules" "$tree/usr/lib/vmft"
  file=$(find "$tree/kernel" -type f -name 'vmlinu[xz]*' -print -quit)
  check_kernel "$file"
  mv "$file" "$2"
  while read -r stage module optional; do
    : >>"$tree/usr/lib/vmft/modules-$stage"
    file=$(find "$tree/kernel" -name "$module.ko*")
    if [[ -n $file ]]; then
      add_module "$file" "$tree/lib/modules" "$stage" >>"$tree/usr/lib/vmft/modules-$stage"
    elif [[ -z $optional ]]; then
      check_built_in "$tree" "$module"
    fi
  done < <(wanted_modules)
  [[ $IMAGE_KIND != runtime ]] || offer_modules "$tree/kernel" "$tree/usr/lib/modules"
  rm -rf "$tree/kernel"
}

# Prints the module's file name in the image. The runtime's modules are on a disk, so they cost no memory.
add_module() {
  local file=$1 folder=$2 stage=$3
  if [[ ($stage == boot || $IMAGE_KIND =~ runtime|loader) && $file == *.xz ]]; then
    xz -dc "$file" >"$folder/$(basename "$file" .xz)"
    basename "$file" .xz
  else
    mv "$file" "$folder/"
    basename "$file"
  fi
}

check_built_in() {
  grep -q "/$2\.ko" "$1"/kernel/usr/lib/modules/*/modules.builtin "$1"/kernel/lib/modules/*/modules.builtin 2>/dev/null ||
    fail 3 "$KERNEL_PACKAGE has no module $2, and the kernel does not have it built in"
}

# A flat RISC-V image has the magic RSC\5 at offset 56, and a bzImage has HdrS at offset 514.
check_kernel() {
  if [[ $IMAGE_ARCH == amd64 ]]; then
    [[ -s $1 && $(head -c 518 "$1" | tail -c 4) == HdrS ]] || fail 3 "the kernel in $KERNEL_PACKAGE is not a bzImage"
    return
  fi
  [[ -s $1 && $(head -c 60 "$1" | tail -c 4 | tr '\5' 5) == RSC5 ]] ||
    fail 3 "the kernel in $KERNEL_PACKAGE is not a flat RISC-V image, the only format that vmft boots"
}

add_own_files() {
  local tree=$1
  install -m 755 "$LINUX/init" "$tree/init"
  install -m 755 "$LINUX"/{shell,shutdown,lease} "$tree/usr/lib/vmft/"
  install -m 644 "$LINUX"/{network,disk} "$tree/usr/lib/vmft/"
  install -m 644 "$LINUX/inittab" "$LINUX/profile" "$tree/etc/"
  cp -R "$LINUX/services" "$tree/usr/lib/vmft/"
  cp -R "$LINUX/workloads" "$tree/usr/share/vmft"
  chmod -R u=rwX,go=rX "$tree/usr/lib/vmft" "$tree/usr/share/vmft"
  [[ -e $tree/bin/sh ]] || ln -s busybox "$tree/bin/sh"
  add_settings "$tree/etc"
}

add_settings() {
  local etc=$1
  echo "$IMAGE_NAME" >"$etc/hostname"
  printf '127.0.0.1 localhost\n10.0.2.15 %s\n10.0.2.2 gateway\n' "$IMAGE_NAME" >"$etc/hosts"
  echo 'nameserver 10.0.2.3' >"$etc/resolv.conf"
  add_accounts "$etc"
}

# root is the only user. Files from packages take precedence.
add_accounts() {
  local etc=$1
  [[ -e $etc/passwd ]] || printf 'root::0:0:root:/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n' >"$etc/passwd"
  [[ -e $etc/group ]] || printf 'root:x:0:\nnogroup:x:65534:\n' >"$etc/group"
}

# build_programs SOURCES FOLDER
build_programs() {
  local objects=$2.objects
  if [[ -d $1/built ]]; then # a package has them
    install -m 755 "$1/built/$IMAGE_ARCH"/* "$2"
    return
  fi
  make -C "$1" FOR="$IMAGE_ARCH" BUILD="$objects" TO="$2" install && rm -r "$objects"
}
