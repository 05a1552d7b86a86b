# shellcheck shell=bash
# vmft image: builds Linux guests from Debian packages. This part reads the options, allows one build at a time and skips the work
# if nothing changed. The rest is in guest-images/linux: packages.sh downloads, tree.sh lays out the root file system, pack.sh
# packs it. guest-images/debian/disk.sh adds a disk with an installed Debian, and guest-images/runtime/parts.sh builds the parts of
# a guest with services. guest-images/loader/build.sh builds what boots a disk.

LINUX=$VMFT_HOME/guest-images/linux
DEBIAN=$VMFT_HOME/guest-images/debian
RUNTIME=$VMFT_HOME/guest-images/runtime
LOADER=$VMFT_HOME/guest-images/loader
IMAGE_CACHE=''
# What guest-images/linux/workloads/programs needs.
BENCH_PACKAGES=(xz-utils zstd bzip2 lua5.4 perl python3 ruby gawk jq sqlite3 gcc libc6-dev libstb-dev nodejs openssl)

image_usage() {
  cat <<TEXT
Usage: $VMFT_PROGRAM image linux [--package NAME]... [OPTIONS]
       $VMFT_PROGRAM image debian [--package NAME]... [OPTIONS]
       $VMFT_PROGRAM image NAME [--package NAME]... [--copy FROM:TO]... [OPTIONS] -- COMMAND...
       $VMFT_PROGRAM image NAME --container IMAGE [OPTIONS]
       $VMFT_PROGRAM image NAME --file compose.yaml
       $VMFT_PROGRAM image symbols GUEST

Builds a guest from Debian's packages. Needs no root.

  linux   Kernel, busybox and the packages you name, in memory. Boots in seconds. Takes seconds to build,
          after a first download of 120 MB.
  debian  Debian with systemd, ssh and the packages you name, installed on a disk. Takes some minutes to build.
  NAME    A guest for your own service; $VMFT_PROGRAM image NAME --help has its options. 'up' and 'run' also take them directly.
  symbols Debug information and source code of a guest's kernel, for gdb. Downloads 1.2 GB.

  --package NAME   Add a Debian package and its dependencies. Repeat for more packages.
  --name NAME      Name of the guest (default: debian, or linux, or linux-PACKAGE for the first package).
  --memory MIB     Guest memory, 96 to 4096, or on amd64 to 65536 (default: debian 512; linux 256, more for large packages).
  --arch ARCH      amd64 or riscv64 (default: that of the existing guest, else \$VMFT_ARCH, else amd64 if this computer can run it).
                   With --arch amd64, the default name ends in -amd64.
  --refresh        Look for newer packages.

Only for linux:
  --service NAME   Service to run (default: the one that belongs to a package you named, else none).
  --native         Also unpack the packages for this computer, as the reference of benchmarks.

Only for debian:
  --size SIZE      Size of the disk, 1G to 999G (default: 4G). The image file has only what is in use.
  --ssh-key FILE   Public key that may log in as root (default: all in ~/.ssh).
  --copy FROM:TO   Copy a file or folder of this computer to the disk, such as ./shop:/opt/shop. Repeatable.
  --unit FILE      Install and enable a unit of systemd, such as shop.service. Repeatable.

Packages with a ready-made service for linux; debian starts the services of all packages:
$(list_services)
Services that need --service: httpd, counter, records, mariadb, node (see guest-images/linux/README.md)

Examples:
  $VMFT_PROGRAM image linux --package nginx
  $VMFT_PROGRAM run linux-nginx --interactive

  $VMFT_PROGRAM image debian --package postgresql --package nginx
  $VMFT_PROGRAM run debian --interactive --publish 2222:22
TEXT
}

list_services() {
  local folder
  for folder in "$LINUX"/services/*/; do
    [[ ! -e $folder/package ]] || printf '  %-16s TCP port %s\n' "$(<"$folder/package")" "$(<"$folder/port")"
  done
}

image_command() {
  if describes_service "$@"; then
    prepare_command image "$@"
    run_java image "$@"
  fi
  case ${1-} in
    linux | debian) build_image "$@" ;;
    --parts) shift && source_image_parts && build_parts_of_service "$@" ;;
    --loader) shift && source_image_parts && build_loader "$@" ;;
    symbols) shift && fetch_symbols "$@" ;;
    -h | --help) image_usage ;;
    '')
      image_usage >&2
      exit 2
      ;;
    *) fail 2 "unknown image type '$1'; usage: $VMFT_PROGRAM image linux|debian [--package NAME]..., or $VMFT_PROGRAM image symbols GUEST" ;;
  esac
}

# describes_service KIND [OPTION]...
describes_service() {
  case ${1-} in
    '' | debian | symbols | --parts | --loader | -h | --help) return 1 ;;
    linux) [[ " $* " =~ \ (--(container|file|copy|env)[\ =]|--\ ) ]] ;;
    *) (($# > 1)) ;;
  esac
}

# build_image KIND [OPTION]...
build_image() {
  if [[ " $* " == *" --help "* || " $* " == *" -h "* ]]; then
    image_usage
    return
  fi
  choose_image "$@"
  if ! image_is_wanted; then
    say "$IMAGE_NAME is up to date (--refresh looks for newer packages)"
  else
    refuse_to_replace_used_disk
    ensure_image_needs
    if [[ $IMAGE_KIND == debian ]]; then
      ensure fakeroot e2fsprogs
      prepare_command run # the guest configures its packages
    fi
    lock_images
    if image_is_wanted; then make_image; fi
  fi
  if native_is_wanted; then
    ensure dpkg keyring
    lock_images
    make_native
  fi
  describe_image
}

# An amd64 guest needs no cross compiler.
ensure_image_needs() {
  ensure "${IMAGE_NEEDS[@]/riscv/${IMAGE_ARCH/riscv64/riscv}}"
}

# --- Guests that other commands need ---

# ensure_guest_for COMMAND ARGUMENT...: builds the guest that the command boots by default.
ensure_guest_for() {
  local arch=riscv64
  [[ ${1-} != demo ]] || arch=$(computers_architecture)
  [[ ! " $* " =~ \ --arch[\ =](amd64|riscv64)\  ]] || arch=${BASH_REMATCH[1]}
  case " ${*,,} " in # the topics of bench are case-insensitive
    *" --help "* | *" -h "*) ;;
    " demo linux-disk "*) ensure_linux_guest --arch "$arch" ;;
    " demo debian "*) ensure_guest debian --arch "$arch" --name "debian-demo$(guest_suffix "$arch")" --package postgresql --package nginx ;;
    " demo linux "*) ensure_demo_guest --arch "$arch" ;;
    " bench "*) (run_java bench --check-options "${@:2}") >/dev/null || exit ;;& # its guests take minutes
    " bench"*" paper "*) ensure_bench_paper "$@" ;;&
    " bench"*" programs "*) ensure_bench_programs "$@" ;;&
    " bench"*" services "* | " bench"*" replay "*) ensure_bench_services "$@" ;;&
    " bench"*" durable "*) ensure_linux_guest --arch "$arch" --package redis-server ;;&
    " soak hosts"*" --bank "*) ;;
    " soak blackout "*) ensure_linux_guest --name linux-blackout --package postgresql --package redis-server ;;
    " soak hosts "* | " soak backups "* | " soak damage "* | " soak applications "* | " soak upgrade "* | " soak power"*" --postgres "*) ensure_linux_guest --package postgresql ;;
    " soak disk "* | " soak power "* | " soak machines "* | " soak network "* | *" --guest"*) ;;
    " soak connections "* | " soak examples "*) ;; # builds its own
    " soak compilers "*)
      ensure_guest debian --arch "$arch" --name "debian-compilers$(guest_suffix "$arch")" --memory 1536 --size 8G \
        --package openjdk-21-jdk-headless --package nodejs --package gcc --package libc6-dev
      ;;
    " soak "*) ensure_linux_guest ;;
    " bench cost --only web "* | " bench cost --only blackout "*) ;;
    " bench"*" linux "* | " bench"*" disk "* | " bench"*" stream "* | " bench"*" volume "* | " bench"*" cost "*) ensure_linux_guest --arch "$arch" ;;
  esac
}

# bench_architectures ARGUMENT...: those that --arch names.
bench_architectures() {
  local words=" ${*,,} " arch
  [[ $words == *" --arch"* ]] || words=" --arch riscv64 "
  for arch in riscv64 amd64; do
    [[ ! $words =~ \ --arch[\ =][^\ ]*$arch ]] || echo "$arch"
  done
}

# ensure_bench_paper ARGUMENT...
ensure_bench_paper() {
  local arch=amd64
  [[ $* != *--arch* ]] || arch=$(bench_architectures "$@")
  ensure_bench_programs --arch "$arch"
  ensure_bench_services --arch "$arch" --only postgresql
}

# ensure_bench_programs ARGUMENT...
ensure_bench_programs() {
  local arch
  for arch in $(bench_architectures "$@"); do
    ensure_linux_guest --arch "$arch" --name "linux-bench$(guest_suffix "$arch")" --memory 2048 --native "${BENCH_PACKAGES[@]/#/--package=}"
    ensure_linux_guest --arch "$arch"
  done
}

# ensure_bench_services ARGUMENT...: all of them, or those that --only names.
ensure_bench_services() {
  local service package arch
  for service in redis=redis-server postgresql=postgresql nginx=nginx mariadb=mariadb-server node=nodejs; do
    package=${service#*=} service=${service%=*}
    [[ $* != *--only* || $* == *--only*$service* ]] || continue
    for arch in $(bench_architectures "$@"); do
      ensure_linux_guest --arch "$arch" --name "linux-bench-$service$(guest_suffix "$arch")" --memory 1024 --native \
        --service "$service" --package "$package"
    done
  done
}

# ensure_demo_guest [OPTION]...: without redis-server the demo can use a counter service made of busybox.
ensure_demo_guest() {
  ensure_linux_guest --package redis-server "$@" && return
  say "cannot build a guest with redis-server; trying one with busybox only"
  ensure_linux_guest "$@"
}

# In CI the Linux tests must run. Elsewhere they are skipped if the guest cannot be built, for example offline.
ensure_test_guest() {
  if in_ci; then
    ensure_linux_guest --arch riscv64 --package redis-server || fail 3 "CI cannot run the Linux tests: the guest linux-redis-server-riscv64 was not built"
  else
    ensure_demo_guest --arch riscv64 || say "no Linux guest; the tests that need one will be skipped"
  fi
}

# Without this guest its tests are skipped, which fails CI.
ensure_amd64_test_guest() {
  ! has amd64 || ensure_demo_guest --arch amd64 || say "no Linux guest for amd64; the tests that need one will be skipped"
}

# A riscv64 guest gets a suffix too, so that it replaces no guest of the user's.
ensure_linux_guest() {
  [[ $* != *'--arch riscv64'* || $* == *--name* ]] || set -- "$@" --name "$(choose_image linux "$@" && echo "$IMAGE_NAME")-riscv64"
  ensure_guest linux "$@"
}

# ensure_guest KIND [OPTION]...: builds the guest unless it is up to date. If that fails, an older guest will do; without one
# the status is 3. The build is a process of its own because failures end the process.
ensure_guest() {
  if ! (choose_image "$@" && { image_is_wanted || native_is_wanted; }); then return; fi
  "$VMFT_HOME/vmft" image "$@" >/dev/null && return
  choose_image "$@"
  [[ -e $IMAGE_FOLDER/guest.properties ]] || return 3
  say "using the existing $IMAGE_NAME"
}

# --- Options ---

source_image_parts() {
  local part
  for part in "$LINUX"/{packages,tree,pack,native}.sh "$DEBIAN/disk.sh" "$RUNTIME"/{parts,layer}.sh "$LOADER/build.sh"; do
    # shellcheck source=/dev/null
    source "$part"
  done
}

# choose_image KIND [OPTION]...
choose_image() {
  IMAGE_KIND=$1
  shift
  source_image_parts
  read_image_options "$@"
  if [[ -z $IMAGE_NAME ]]; then
    [[ $IMAGE_KIND == debian ]] && IMAGE_NAME=debian || IMAGE_NAME=linux${IMAGE_PACKAGES[0]:+-${IMAGE_PACKAGES[0]}}
    [[ $IMAGE_ARCH != amd64 ]] || IMAGE_NAME+=-amd64
  fi
  IMAGE_FOLDER=${GUESTS%%:*}/$IMAGE_NAME
  choose_architecture
  if [[ $IMAGE_KIND == debian ]]; then
    IMAGE_SERVICE=none IMAGE_MEMORY=${IMAGE_MEMORY:-512} IMAGE_SIZE=${IMAGE_SIZE:-4G}
    read_ssh_keys
    check_own_files
  fi
  [[ -n $IMAGE_SERVICE ]] || IMAGE_SERVICE=$(service_of_packages)
  if [[ $IMAGE_KIND == runtime ]]; then
    # shellcheck disable=SC2034  # for packages.sh
    TOOL_PACKAGES=("${RUNTIME_PACKAGES[@]}") VOLUME_FILES+=("${RUNTIME_FILES[@]}")
    IMAGE_FOLDER=$(cache_dir)/services/runtimes/$(image_inputs)
  elif [[ $IMAGE_KIND == loader ]]; then
    # shellcheck disable=SC2034
    TOOL_PACKAGES=("${LOADER_PACKAGES[@]}") VOLUME_FILES=("${LOADER_FILES[@]}") IMAGE_MEMORY=1024
    IMAGE_FOLDER=$(cache_dir)/loaders/$(image_inputs)
  fi
  check_image_options
  IMAGE_INPUTS=$(image_inputs)
}

# Each architecture has package lists and downloads of its own.
choose_architecture() {
  IMAGE_CACHE=''
  [[ -n $IMAGE_ARCH || ! -e $IMAGE_FOLDER/guest.properties ]] || IMAGE_ARCH=$(image_property kernel-version | sed 's/.*-//')
  IMAGE_ARCH=${IMAGE_ARCH:-${VMFT_ARCH:-$(computers_architecture)}}
  case $IMAGE_ARCH in
    riscv64) ;;
    amd64)
      # shellcheck disable=SC2034  # for packages.sh
      IMAGE_KERNEL=linux-image-cloud-amd64 IMAGE_CACHE=$(image_cache)/amd64-guests
      ;;
    *) fail 2 "--arch must be riscv64 or amd64, not '$IMAGE_ARCH'" ;;
  esac
}

# The default for new Linux guests: amd64 if this processor has what such machines need.
computers_architecture() {
  (($(grep -m 1 '^flags' /proc/cpuinfo | grep -owE 'avx2|adx|aes|pclmulqdq' | wc -l) == 4)) && echo amd64 || echo riscv64
}

# guest_suffix ARCHITECTURE
guest_suffix() {
  [[ $1 == riscv64 ]] || echo "-$1"
}

read_image_options() {
  IMAGE_PACKAGES=() IMAGE_SERVICE='' IMAGE_NAME='' IMAGE_MEMORY='' IMAGE_REFRESH='' IMAGE_SIZE='' IMAGE_KEYS=''
  IMAGE_COPIES=() IMAGE_UNITS=() IMAGE_NATIVE='' IMAGE_ARCH=''
  while (($# > 0)); do
    case "$IMAGE_KIND $1" in
      *" --refresh") IMAGE_REFRESH=yes && shift && continue ;;
      "linux --native") IMAGE_NATIVE=yes && shift && continue ;;
      *" --"*=*) set -- "${1%%=*}" "${1#*=}" "${@:2}" && continue ;;
      *" --package" | *" --name" | *" --arch" | *" --memory" | "linux --service" | "debian --size" | "debian --ssh-key" | "debian --copy" | "debian --unit")
        (($# > 1)) || fail 2 "$1 needs a value; see $VMFT_PROGRAM image --help"
        ;;
      *) fail 2 "unknown option '$1' of 'image $IMAGE_KIND'; see $VMFT_PROGRAM image --help" ;;
    esac
    case $1 in
      --package) IMAGE_PACKAGES+=("$2") ;;
      --service) IMAGE_SERVICE=$2 ;;
      --arch) IMAGE_ARCH=$2 ;;
      --name) IMAGE_NAME=$2 ;;
      --memory) IMAGE_MEMORY=$2 ;;
      --size) IMAGE_SIZE=$2 ;;
      --ssh-key) IMAGE_KEYS=$2 ;;
      --copy) IMAGE_COPIES+=("$2") ;;
      --unit) IMAGE_UNITS+=("$2") ;;
    esac
    shift 2
  done
}

# Replaces the file named by --ssh-key with its content.
read_ssh_keys() {
  if [[ -n $IMAGE_KEYS ]]; then
    [[ $(head -c 200 "$IMAGE_KEYS" 2>/dev/null) =~ ^(ssh|ecdsa|sk)- ]] || fail 2 "--ssh-key needs a public key, such as ~/.ssh/id_ed25519.pub, not '$IMAGE_KEYS'"
    IMAGE_KEYS=$(<"$IMAGE_KEYS")
  else
    IMAGE_KEYS=$(cat ~/.ssh/*.pub 2>/dev/null) || true
  fi
}

# The service of the first named package that has one.
service_of_packages() {
  local package file
  for package in "${IMAGE_PACKAGES[@]}"; do
    for file in "$LINUX"/services/*/package; do
      if [[ $(<"$file") == "$package" ]]; then
        basename "${file%/package}"
        return
      fi
    done
  done
  echo none
}

check_image_options() {
  local package known file most=4096
  [[ $IMAGE_ARCH != amd64 ]] || most=65536
  for package in "${IMAGE_PACKAGES[@]}"; do
    [[ $package =~ ^[a-z0-9][a-z0-9+.-]+$ ]] ||
      fail 2 "'$package' is not a Debian package name (lower-case letters, digits, + - .)"
  done
  [[ $IMAGE_NAME =~ ^[a-z0-9][a-z0-9+._-]*$ ]] ||
    fail 2 "'$IMAGE_NAME' is not a valid guest name (lower-case letters, digits, + - . _)"
  [[ ! -e $IMAGE_FOLDER || -e $IMAGE_FOLDER/guest.properties ]] ||
    fail 2 "the name $IMAGE_NAME is taken: $IMAGE_FOLDER is not a Linux guest; choose another with --name"
  [[ -z $IMAGE_MEMORY ]] || { [[ $IMAGE_MEMORY =~ ^[1-9][0-9]{0,4}$ ]] && ((96 <= IMAGE_MEMORY && IMAGE_MEMORY <= most)); } ||
    fail 2 "--memory must be between 96 and $most MiB, not '$IMAGE_MEMORY'"
  [[ -z $IMAGE_SIZE || $IMAGE_SIZE =~ ^[1-9][0-9]{0,2}G$ ]] || fail 2 "--size must be between 1G and 999G, not '$IMAGE_SIZE'"
  known=$(cd "$LINUX/services" && echo none *)
  [[ " $known " == *" $IMAGE_SERVICE "* && $IMAGE_SERVICE != *[[:space:]]* ]] ||
    fail 2 "unknown service '$IMAGE_SERVICE'; available: $known"
  file=$LINUX/services/$IMAGE_SERVICE/package
  [[ ! -e $file || " ${IMAGE_PACKAGES[*]-} " == *" $(<"$file") "* ]] ||
    fail 2 "service $IMAGE_SERVICE needs --package $(<"$file")"
}

# --- Building ---

image_is_wanted() {
  [[ -n $IMAGE_REFRESH ]] || ! image_is_fresh
}

native_is_wanted() {
  [[ -n $IMAGE_NATIVE ]] && { [[ -n $IMAGE_REFRESH ]] || ! native_is_fresh; }
}

image_is_fresh() {
  [[ -e $IMAGE_FOLDER/guest.properties ]] &&
    grep -qx "inputs=$IMAGE_INPUTS" "$IMAGE_FOLDER/guest.properties" &&
    (cd "$IMAGE_FOLDER" && sha256sum --check --status SHA256SUMS)
}

# The guest changes its disk, which is worth more than the image it was.
refuse_to_replace_used_disk() {
  [[ ! $IMAGE_FOLDER/disk.img -nt $IMAGE_FOLDER/SHA256SUMS ]] ||
    fail 2 "$IMAGE_NAME has been in use, and a new image would delete its disk; choose another --name, or delete $IMAGE_FOLDER first"
}

# A digest of everything that determines the image, except package versions.
image_inputs() {
  {
    printf '%s\n' "$LINUX_SUITE$(guest_suffix "$IMAGE_ARCH")" "$IMAGE_NAME" "$IMAGE_SERVICE" "$IMAGE_MEMORY" "$IMAGE_SIZE" "$IMAGE_KEYS" "${IMAGE_PACKAGES[@]}"
    [[ $IMAGE_KIND != debian ]] || { (cd "$DEBIAN" && sha256sum -- *) && own_files_inputs; }
    [[ $IMAGE_KIND != runtime ]] || (cd "$RUNTIME" && find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum)
    [[ $IMAGE_KIND != loader ]] || (cd "$LOADER" && find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum)
    cd "$LINUX" && find . -type f ! -name '*.md' ! -name compare-with-qemu -print0 | LC_ALL=C sort -z | xargs -0 sha256sum
  } | sha256sum | cut -c 1-64
}

# One build at a time for all clones of a user, because they share the downloads.
lock_images() {
  check_cache
  mkdir -p "$(image_cache)"
  exec 9<"$(image_cache)"
  flock -n 9 && return
  say "another vmft process is building an image; waiting for it"
  flock 9
}

image_cache() {
  echo "${IMAGE_CACHE:-$(cache_dir)/linux}"
}

# Builds in a temporary folder and renames it, so readers never see a partial guest.
make_image() {
  local work
  umask 022
  work=$(mktemp -d "$(image_cache)/work.XXXXXX")
  remove_at_exit "$work"
  if [[ $IMAGE_KIND == linux ]]; then
    fetch_image_packages "$(busybox_for "${IMAGE_PACKAGES[@]}")" "${IMAGE_PACKAGES[@]}"
  else
    fetch_image_packages busybox-static # the others are for the disk
  fi
  lay_out_image "$work/tree" "$work/Image"
  mkdir -p "${IMAGE_FOLDER%/*}"
  pack_image "$work"
  move_into_place "$work/guest" "$IMAGE_FOLDER"
}

describe_image() {
  local service="starts no service; see the list in $VMFT_PROGRAM image --help"
  if [[ $IMAGE_KIND == debian ]]; then
    service="root logs in at the console without a password"
    if [[ -n $IMAGE_KEYS ]]; then service+=", and over ssh"; fi
  fi
  [[ $IMAGE_SERVICE == none ]] || service="runs $IMAGE_SERVICE on port $(<"$LINUX/services/$IMAGE_SERVICE/port")"
  say "$IMAGE_NAME: $(du -sh "$IMAGE_FOLDER" | cut -f 1), $(grep -c '^package\.' "$IMAGE_FOLDER/guest.properties") packages, kernel $(image_property kernel-version), $service"
  say "digest $(sha256sum <"$IMAGE_FOLDER/SHA256SUMS" | cut -c 1-64)"
  say "to boot it: $VMFT_PROGRAM run $IMAGE_NAME --interactive"
  echo "$IMAGE_FOLDER"
}

image_property() {
  sed -n "s/^$1=//p" "$IMAGE_FOLDER/guest.properties"
}
