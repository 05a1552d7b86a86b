# shellcheck shell=bash
# What vmft needs on this computer: how to detect it, which Debian packages provide it, how to install it.

# Needed by 'vmft image', see image.sh.
# shellcheck disable=SC2034
IMAGE_NEEDS=(dpkg keyring riscv make xz cpio)

# What it is and why vmft needs it.
why() {
  case $1 in
    jdk) echo "JDK 25 or later: compiles and runs vmft" ;;
    maven) echo "Maven 3.10 or later: builds vmft and downloads its Java libraries" ;;
    cc) echo "C compiler: compiles a part of the gateway, and connects the Unicorn engine" ;;
    make) echo "make: builds the guests" ;;
    libc) echo "C library headers: for the C compiler" ;;
    riscv) echo "RISC-V cross compiler: compiles the guests" ;;
    amd64) echo "x86-64 compiler: compiles the amd64 guests" ;;
    dpkg) echo "apt-get and dpkg-deb: download and unpack Debian packages; available on Debian and its derivatives" ;;
    keyring) echo "Debian archive keyring: verifies downloaded packages" ;;
    xz) echo "xz: unpacks kernel modules" ;;
    cpio) echo "cpio: packs the guest's root file system" ;;
    ssh) echo "OpenSSH client: opens a shell in the guest" ;;
    passt) echo "passt: its pasta gives each end-to-end test a network of its own" ;;
    fakeroot) echo "fakeroot: makes the files of a disk image belong to root" ;;
    e2fsprogs) echo "e2fsprogs: creates and checks ext4 file systems" ;;
    sqfstar) echo "squashfs-tools 4.5 or later: packs the images of services into a disk" ;;
    skopeo) echo "skopeo: fetches container images" ;;
    restic) echo "restic: stores archives" ;;
    busybox) echo "BusyBox: runs the loader's scripts in tests" ;;
    umoci) echo "umoci: builds the container images of demos and tests" ;;
    docker-registry) echo "Docker's registry: serves container images to tests" ;;
    nbdinfo) echo "libnbd tools: read and copy served disks" ;;
    nbdkit) echo "nbdkit: the disk server that tests and benchmarks compare with" ;;
    qemu-system-*) echo "QEMU: the reference for gdb sessions and for booting disks" ;;
    qemu-img) echo "qemu-img: reads the disk of a virtual machine" ;;
    qemu-io) echo "QEMU disk tools: exercise served disks" ;;
    fio) echo "fio: disk load with verification, and disk benchmarks" ;;
    wirefilter) echo "VDE wirefilter: delays the links between the hosts of tools/lab" ;;
    ip) echo "iproute2: connects the hosts of tools/lab" ;;
    mmdebstrap) echo "mmdebstrap: builds the Debian that the hosts of a test boot" ;;
    systemd-nspawn) echo "systemd-nspawn: boots those hosts" ;;
    chromedriver) echo "Chromium with its driver: shows the page that vmft draws" ;;
    gdb-multiarch) echo "gdb for other processors: looks into recorded guests" ;;
    postgresql) echo "PostgreSQL: pgbench, and a server for the tests of database clients" ;;
    python3) echo "Python: runs the server that guests' connections are compared with" ;;
    pyflakes3) echo "Pyflakes: checks the Python scripts" ;;
    amqp-consume) echo "AMQP tools: clients of RabbitMQ" ;;
    mosquitto_sub) echo "Mosquitto's clients: hold MQTT connections" ;;
    mariadb | etcdctl | pika | pymongo | curl) echo "$1: a client of the examples" ;;
    musl-gcc) echo "musl's compiler: builds the static program of the examples" ;;
    npm) echo "npm: fetches Node-RED for its example" ;;
    promtool) echo "promtool: tests the alert rules for Prometheus" ;;
    buildah) echo "Buildah: builds container images in tests" ;;
    dtc) echo "device tree compiler: checks the device trees that vmft generates" ;;
    shellcheck) echo "ShellCheck: checks the shell scripts" ;;
    asciidoctor) echo "Asciidoctor: writes the man pages of a package" ;;
    zip) echo "zip: leaves out of a package what its system cannot use" ;;
    unicorn) echo "Unicorn 2.1.4 or later, below 2.2, with headers: the second CPU engine, for --engine unicorn and the tests" ;;
  esac
}

# source_of NEED: where users get what vmft does not install, because Debian's usual package is too old.
source_of() {
  case $1 in
    jdk) echo "Install openjdk-25-jdk-headless or one from https://adoptium.net, or name its folder in JAVA_HOME." ;;
    maven) echo "Install it from https://maven.apache.org, with mvn on the PATH." ;;
  esac
}

# Debian packages. Unicorn is not among them, see unicorn.sh.
packages_of() {
  case $1 in
    cc) echo gcc ;;
    make) echo make ;;
    libc) echo libc6-dev ;;
    riscv) echo gcc-riscv64-unknown-elf binutils-riscv64-unknown-elf ;;
    amd64) if [[ $(uname -m) == x86_64 ]]; then echo gcc; else echo gcc-x86-64-linux-gnu; fi ;;
    keyring) echo debian-archive-keyring ;;
    xz) echo xz-utils ;;
    nbdinfo) echo libnbd-bin ;;
    qemu-system-riscv64) echo qemu-system-misc ;;
    qemu-system-x86_64) echo qemu-system-x86 ;;
    qemu-io | qemu-img) echo qemu-utils ;;
    wirefilter) echo vde-wirefilter ;;
    ssh) echo openssh-client ;;
    dtc) echo device-tree-compiler ;;
    ip) echo iproute2 ;;
    systemd-nspawn) echo systemd-container ;;
    # Chromium depends on some session bus. apt's own choice would bring the system bus, which is a service.
    chromedriver) echo chromium-driver && { command -v dbus-daemon >/dev/null || echo dbus-x11; } ;;
    promtool) echo prometheus ;;
    sqfstar) echo squashfs-tools ;;
    amqp-consume) echo amqp-tools ;;
    mosquitto_sub) echo mosquitto-clients ;;
    mariadb) echo mariadb-client-core ;;
    etcdctl) echo etcd-client ;;
    pika | pymongo) echo "python3-$1" ;;
    musl-gcc) echo musl-tools ;;
    buildah | busybox | curl | mmdebstrap | npm | restic | skopeo | umoci | docker-registry | python3 | pyflakes3) echo "$1" ;;
    dpkg | cpio | fakeroot | passt | e2fsprogs | nbdkit | fio | gdb-multiarch | postgresql | shellcheck | asciidoctor | zip) echo "$1" ;;
  esac
}

has() {
  case $1 in
    jdk) find_jdk ;;
    maven) has_maven ;;
    libc) [[ -e /usr/include/stdio.h ]] || ! on_debian ;;
    riscv) command -v riscv64-unknown-elf-gcc >/dev/null ;;
    amd64) command -v x86_64-linux-gnu-gcc >/dev/null ;;
    pika | pymongo) /usr/bin/python3 -c "import $1" 2>/dev/null ;;
    unicorn) has_unicorn ;;
    dpkg) on_debian && command -v dpkg-deb >/dev/null ;;
    keyring) [[ -e $DEBIAN_KEYRING ]] ;;
    # Often not on the PATH of ordinary users.
    e2fsprogs) command -v mke2fs >/dev/null || [[ -x /usr/sbin/mke2fs || -x /sbin/mke2fs ]] ;;
    postgresql) command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null ;;
    *) command -v "$1" >/dev/null ;;
  esac
}

# Whether mvn is on the PATH, and not known to be too old. The name of a jar tells its version, which saves starting a JVM.
# Debian's name does not. The build checks a Maven that has no jar beside it.
has_maven() {
  local program jar version
  program=$(command -v mvn) || return
  program=$(readlink -f "$program")
  for jar in "${program%/bin/mvn}"/lib/maven-core-*.jar; do
    version=${jar##*/maven-core-}
    [[ $version != 3.x.jar ]] || version=$(first_line mvn -B --version)
    [[ ! ${version#Apache Maven } =~ ^3\.[0-9]\. ]] || return
  done
}

# needs_of PART...: what building these parts needs. Each also needs what the parts before it need.
needs_of() {
  local part
  for part in "$@"; do
    case $part in
      guests | some_guests) echo make riscv ;;
      java) echo jdk maven cc libc ;;
      shim) echo unicorn ;;
    esac
  done
}

# needs_unicorn COMMAND ARGUMENT...: Unicorn checks vmft's own CPU engine.
needs_unicorn() {
  case " $* " in
    *" --engine unicorn "* | *" --engine=unicorn "* | " lockstep "* | " fuzz "* | " count-check "* | *" --count-check "*) ;;
    *) return 1 ;;
  esac
}

# extra_needs COMMAND ARGUMENT...: what only this command needs.
extra_needs() {
  ! needs_unicorn "$@" || echo unicorn
  service_needs "$@"
  case "$* " in
    *" --help "* | *" -h "*) ;;
    "archives "* | "restore "* | "up "*" --archive"[\ =]*) echo restic ;;
    "soak power "*--postgres* | "soak backups "*) echo postgresql ;;
    "soak connections "*) echo ssh python3 sqfstar skopeo umoci ;;
    "soak applications "*) echo e2fsprogs sqfstar postgresql amqp-consume mosquitto_sub ;;
    "soak examples "*mosquitto*) echo mosquitto_sub ;;&
    "soak examples "*mariadb* | "soak examples "*mysql*) echo mariadb ;;&
    "soak examples "*mongodb*) echo pymongo ;;&
    "soak examples "*mysql* | "soak examples "*mongodb* | "soak examples "*dotnet*) echo skopeo umoci ;;&
    "soak examples "*musl*) echo musl-gcc ;;&
    "soak examples "*etcd*) echo etcdctl ;;&
    "soak examples "*rabbitmq*) echo pika ;;&
    "soak examples "*node-red*) echo npm ;;&
    "soak examples "*) echo e2fsprogs sqfstar curl ;;
    "soak machines "*) echo e2fsprogs ;;
    "soak network "*) echo wirefilter ;;
    "soak blackout "*--without-sync*) echo cc libc ;;&
    "soak hosts "* | "soak damage "* | "soak upgrade "* | "soak blackout "*) echo e2fsprogs postgresql ;;
    "demo linux-disk "*) echo e2fsprogs cpio ;;
    "demo debian "* | "soak compilers "*) echo e2fsprogs ssh ;;
    "demo shop "* | "demo update "*) echo e2fsprogs sqfstar skopeo umoci ;;
    "bench "*[nN][bB][dD]*) echo nbdkit fio ;;
  esac
}

# service_needs COMMAND ARGUMENT...: for a guest with services, or a disk.
service_needs() {
  local options=" $* "
  [[ $1 =~ ^(up|protect|run|image|config)$ && ! ${options%% -- *}\  =~ \ (-h|--help)\  ]] || return 0
  if [[ ${options%% -- *}\  =~ \.(qcow2|vmdk|vhdx|raw|img|iso|conf|xml|ov[af])\  && ! $options =~ \ --(disk|volume-from|kernel|initrd|copy)[\ =] ]]; then
    echo qemu-img
  elif [[ $1 == config ]]; then
    return 0
  elif [[ ${options%% -- *} =~ \ (--container|--file|-f)[\ =] ]]; then
    echo sqfstar skopeo
  elif [[ $options =~ \ --(package|copy)[\ =] ]]; then
    echo sqfstar
  fi
}

on_debian() {
  command -v apt-get >/dev/null
}

# --- Installing ---

# ensure NEED...: installs what is missing through apt or unpacks it, or says exactly what to install.
ensure() {
  local need missing=() from_apt=()
  for need in "$@"; do
    has "$need" || use_unpacked "$need"
    has "$need" || missing+=("$need")
  done
  ((${#missing[@]} > 0)) || return 0
  on_debian || ask_to_install "${missing[@]}"
  for need in "${missing[@]}"; do
    [[ -z $(source_of "$need") ]] || fail 3 "missing: $(why "$need"). $(source_of "$need")"
  done
  check_cache
  for need in "${missing[@]}"; do
    brings_service "$need" || from_apt+=("$need")
  done
  install_packages_for "${from_apt[@]}"
  [[ " ${missing[*]} " != *" unicorn "* ]] || install_unicorn
  for need in "${missing[@]}"; do
    if brings_service "$need" && ! has "$need"; then unpack_tool "$need"; fi
    has "$need" || fail 3 "still missing after installation: $(why "$need"); run $VMFT_PROGRAM doctor to see what vmft finds"
  done
}

install_packages_for() {
  local need package packages=()
  for need in "$@"; do
    for package in $(packages_of "$need"); do
      packages+=("$package")
    done
  done
  if [[ " $* " == *" unicorn "* && ! -e $DEBIAN_KEYRING ]]; then
    packages+=(debian-archive-keyring)
  fi
  ((${#packages[@]} > 0)) || return 0
  find_root_command || ask_for_root "${packages[@]}"
  say "vmft needs a few programs that are not installed:"
  for need in "$@"; do
    say "  $(why "$need")"
  done
  say "installing with apt: ${packages[*]} (up to a few minutes, once)"
  {
    flock 7 # a second apt would fail instead of waiting
    apt_as_root update 7<&-
    apt_as_root install -y --no-install-recommends "${packages[@]}" 7<&-
  } 7>"$(cache_dir)/apt.lock"
}

# Sets AS_ROOT to the command prefix for root. Fails if that would ask for a password.
find_root_command() {
  read -ra AS_ROOT <<<"${VMFT_AS_ROOT-}"
  (("$(id -u)" != 0 && ${#AS_ROOT[@]} == 0)) || return 0
  AS_ROOT=(sudo -n)
  command -v sudo >/dev/null && sudo -n true 2>/dev/null
}

apt_as_root() {
  local log
  log=$(cache_dir)/apt-$1.log
  run_logged "$log" "${AS_ROOT[@]}" env DEBIAN_FRONTEND=noninteractive LC_ALL=C \
    apt-get -q -o DPkg::Lock::Timeout=600 "$@" || fail_with_log 3 "apt-get $1 failed" "$log" '^[EW]:'
}

ask_for_root() {
  printf 'vmft: some packages are missing, and installing them needs root. Run this once, then repeat your command:\n' >&2
  printf '  sudo sh -c "apt-get update && apt-get install -y --no-install-recommends %s"\n' "$*" >&2
  exit 3
}

ask_to_install() {
  local need
  printf 'vmft: some programs are missing, and this system has no apt-get. Install these, then repeat your command:\n' >&2
  for need in "$@"; do
    printf '  - %s\n' "$(why "$need")" >&2
    case $need in
      riscv) printf '    (the command riscv64-unknown-elf-gcc must be on the PATH)\n' >&2 ;;
      amd64) printf '    (the command x86_64-linux-gnu-gcc must be on the PATH)\n' >&2 ;;
      unicorn)
        printf '    (set VMFT_UNICORN to the folder with usr/lib/.../libunicorn.so.2 and usr/include/unicorn; / for a system-wide one)\n' >&2
        ;;
    esac
  done
  exit 3
}

# --- vmft doctor: reports what is installed and how to get the rest. Installs and builds nothing. ---

doctor() {
  local status=0
  ! lacks_address_space ||
    printf "limited  memory   'ulimit -v' allows %s KiB of addresses; if Java or a machine does not start, lift that limit\n" "$(ulimit -v)"
  report missing java guests || status=3
  if needs_unicorn doctor; then
    report missing shim || status=3
  else
    report optional shim || true
  fi
  command -v qemu-system-riscv64 >/dev/null ||
    printf 'optional %-8s %s\n' qemu "vmft bench compares with it: sudo apt-get install qemu-system-misc"
  if ! find_jdk || ! is_fresh some_guests || ! is_fresh java; then
    printf 'stale    build    the next command rebuilds what changed; repeat doctor then, for the processor and the hosts\n'
  elif ((status == 0)); then
    run_java doctor "$@"
  fi
  return "$status"
}

# report STATUS PART...: prints one line for each thing that building these parts needs. Fails if something is missing.
report() {
  local need all=yes if_absent=$1
  shift
  for need in $(needs_of "$@"); do
    if has "$need"; then
      printf 'ok       %-8s %s\n' "$need" "$(found "$need")"
    else
      printf '%-8s %-8s %s\n' "$if_absent" "$need" "$(why "$need"). $(cure "$need")"
      all=no
    fi
  done
  [[ $all == yes ]]
}

found() {
  case $1 in
    jdk) find_jdk && echo "$JDK_VERSION in $JAVA_HOME" ;;
    maven) first_line mvn -B --version | grep Maven || command -v mvn ;;
    libc) echo "/usr/include" ;;
    riscv) first_line riscv64-unknown-elf-gcc --version ;;
    unicorn) echo "$(unicorn_version "$(unicorn_root)") in $(unicorn_root)" ;;
    *) first_line "$1" --version ;;
  esac
}

first_line() {
  "$@" 2>/dev/null </dev/null | plain_text | head -n 1
}

cure() {
  if [[ -n $(source_of "$1") ]]; then
    source_of "$1"
  elif ! on_debian; then
    echo "Install it with your system's package manager."
  elif [[ $1 == unicorn ]]; then
    echo "vmft downloads it to $(unicorn_root) when a command needs it."
  else
    echo "vmft installs it when a command needs it, or: sudo apt-get install $(packages_of "$1")"
  fi
}
