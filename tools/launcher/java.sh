# shellcheck shell=bash
# Finds the JDK and runs vmft.cli.Main. Processes that vmft starts use the exported variables too:
#   VMFT_HOME       root of the clone or package
#   VMFT_JAVA_OPTS  its options, separated by blanks
#   VMFT_HOST_OPTS  further options for vmft host
#   VMFT_CLASSPATH  the class path
#   VMFT_NATIVE     folder of libvmft.so
#   VMFT_GUESTS     folders of the guest images, separated by colons
# Users may set VMFT_DEBUG=1 for stack traces, VMFT_EXTRA_JAVA_OPTS for more JVM options, and VMFT_UNICORN to use the Unicorn under
# that folder.

# What the build leaves behind: vmft's jars and their AOT cache, and the guests. A package has its own folders.
JARS=$VMFT_HOME/checks/lab/target
GUESTS=$VMFT_HOME/guest-images/build

# Processes that run no guest seldom repay C2. They cannot do without it, because only its code uses the processor's AES and SHA instructions.
LATE_C2="-XX:Tier4InvocationThreshold=25000 -XX:Tier4MinInvocationThreshold=5000 -XX:Tier4CompileThreshold=150000"
LATE_C2+=" -XX:Tier4BackEdgeThreshold=400000"
# A host keeps about 15 MiB of objects. By default, its garbage would fill a 200th of the computer's memory.
HOST_OPTIONS="$LATE_C2 -Xms48m -Xmn16m"

run_java() {
  [[ ${VMFT_TIME_FACTOR-1} == [1-9] ]] || fail 2 "VMFT_TIME_FACTOR: expected 1 to 9, found '$VMFT_TIME_FACTOR'; change or unset it"
  export_java_command "$@"
  name_tight_limits
  keep_accents
  export VMFT_NATIVE=$VMFT_HOME/hypervisor/target/native
  export VMFT_GUESTS=$GUESTS
  [[ $GUESTS == *:* ]] || VMFT_GUESTS+=:$(data_dir)/guests # guests with services are never in a clone
  local options own='' # the processes that this command starts do not get these options
  case ${1-} in
    # A test-and-set replica is idle until clients wait for its answer. Compile its code quickly and after a few calls.
    tas) VMFT_JAVA_OPTS+=" -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=0.1" ;;
    status | ps | start | restart | releases | rollback | archives | stop | remove | failover | unprotect | reprotect | logs | console | certs | --version | -V) own="-XX:TieredStopAtLevel=1 -Xmn32m" ;;
    host) own=$HOST_OPTIONS ;;
    protect) own=$LATE_C2 ;;
    up) [[ " $* " != *" --detach "* || " $* " == *" -- "*"--detach "* ]] || own="$LATE_C2 -Xmn32m" ;;
  esac
  options=$VMFT_JAVA_OPTS
  # Linking the cache's classes takes longer than such a command, which leaves its work to a running host.
  if [[ ${1-} =~ ^(--version|-V)$ ]] || { [[ ${1-} =~ ^(status|ps|logs|exec)$ ]] && compgen -G "/tmp/vmft-${USER:-$(id -un)}/*.host" >/dev/null; }; then
    options=${options/ -XX:AOTCache="$AOT_CACHE"/}
  fi
  # Logs, crash reports and the files of child processes may have a guest's data. Demos and checks work in a private folder,
  # and write files there for a guest's users.
  [[ ${1-} =~ ^(demo|soak|bench)$ ]] || umask 077
  # shellcheck disable=SC2086  # options are words
  exec "$JAVA_HOME/bin/java" $own $options -cp "$VMFT_CLASSPATH" vmft.cli.Main "$@"
}

# export_java_command COMMAND...: what runs machines for a long time gets no simulator, fuzzer, demos and benchmarks.
export_java_command() {
  java_options "$AOT_CACHE"
  class_path
  case ${1-} in
    run | up | config | start | image | exec | qemu | protect | primary | backup | host | tas | switch | disk | console | status | ps | logs) ;;
    *) CLASS_PATH+=$WORKSHOP ;;
  esac
  export VMFT_JAVA_OPTS=$JAVA_OPTIONS
  export VMFT_HOST_OPTS=$HOST_OPTIONS
  export VMFT_CLASSPATH=$CLASS_PATH
}

# java_options CACHE: sets JAVA_OPTIONS to those of jvm.options, and those that depend on this computer.
java_options() {
  local options='' line huge_pages temporary
  # Java could read the file itself, but its path may have blanks, and a running host must keep its options when the file changes.
  while read -r line; do
    [[ $line != -* ]] || options+=${options:+ }$line
  done <"$VMFT_HOME/tools/launcher/jvm.options"
  # Huge pages make failovers faster: a dead process closes its connections only after it has freed its memory.
  # The JVM prints a warning if the system does not allow them.
  if read -r huge_pages 2>/dev/null </sys/kernel/mm/transparent_hugepage/enabled && [[ $huge_pages != *'[never]'* ]]; then
    options+=" -XX:+UseTransparentHugePages"
  fi
  # Libraries unpack native code into the folder for temporary files and run it there, which many servers forbid in /tmp.
  temporary=$(cache_dir)/tmp
  if [[ $temporary != *[[:space:]]* ]] && { [[ -d $temporary ]] || mkdir -p "$temporary" 2>/dev/null; }; then
    options+=" -Djava.io.tmpdir=$temporary"
  fi
  # The JVM prints that it has read its directives, unless it prints nothing at all. So do without them where it may fail to start.
  if lacks_address_space || [[ $(ulimit -d) != unlimited ]]; then
    # By default, Java and malloc would reserve gigabytes of what the machine needs.
    options+=" -XX:+DisplayVMOutputToStderr -XX:CompressedClassSpaceSize=128m -XX:InitialRAMPercentage=0.1"
    export MALLOC_ARENA_MAX=${MALLOC_ARENA_MAX:-2}
  elif [[ $VMFT_HOME != *[[:space:]]* ]]; then # options are separated by blanks
    options+=" -XX:-DisplayVMOutput -XX:CompilerDirectivesFile=$VMFT_HOME/tools/launcher/compilers.json"
  fi
  if [[ -s $1 && $1 != *[[:space:]]* ]]; then
    options+=" -XX:AOTCache=$1 -Xlog:cds*=off,aot*=off,class+path=off"
  fi
  JAVA_OPTIONS="$options ${VMFT_EXTRA_JAVA_OPTS-}"
}

# Java decodes arguments, variables and paths with the encoding of the locale. That is ASCII if none is set, or if one is not installed.
keep_accents() {
  local encoding
  encoding=$(locale charmap 2>&1) || encoding=ANSI_X3.4-1968
  [[ $encoding == ANSI_X3.4-1968 || $encoding == *$'\n'* ]] || return 0 # further lines are complaints
  export VMFT_TYPED_LC_ALL=${VMFT_TYPED_LC_ALL-${LC_ALL-}}              # see vmft.core.TypedText
  { export LC_ALL=C.UTF-8; } 2>/dev/null
}

# Java does not say which limit keeps it from starting.
name_tight_limits() {
  local limit kib files
  files=$(ulimit -Hn) # Java raises the soft limit
  [[ $files == unlimited ]] || ((files >= 256)) ||
    echo "vmft: WARNING: 'ulimit -n' allows $files open files, and Java may fail with fewer than 256; raise that limit" >&2
  [[ $JAVA_OPTIONS == *CompressedClassSpaceSize=128m* ]] || return 0
  for limit in v:3072 d:512; do
    kib=$(ulimit "-${limit%:*}")
    [[ $kib == unlimited ]] || ((kib >> 10 >= ${limit#*:})) ||
      echo "vmft: WARNING: 'ulimit -${limit%:*}' allows $((kib >> 10)) MiB, and Java may fail with less than ${limit#*:}; raise that limit" >&2
  done
}

lacks_address_space() {
  [[ $(ulimit -v) != unlimited ]]
}

# Sets CLASS_PATH, and WORKSHOP for what only demos and developers need. The AOT cache is valid for any path that begins with the
# former. picocli leads, because its classes are too old for that cache.
class_path() {
  local jar
  WORKSHOP=''
  LIBRARIES=$(echo "$JARS"/lib/picocli-*.jar)
  CLASS_PATH=''
  for jar in "$JARS"/lib/*.jar "$JARS"/vmft-lab-*.jar; do
    case ${jar##*/} in
      vmft-lab-* | vmft-demo-* | vmft-simulator-* | HdrHistogram-* | postgresql-*) WORKSHOP+=:$jar ;;
      vmft-*) CLASS_PATH+=:$jar ;;
      picocli-*) ;;
      *) LIBRARIES+=:$jar ;;
    esac
  done
  CLASS_PATH=$LIBRARIES$CLASS_PATH
}

# --- The JDK ---

# Finds a JDK that is new enough. Sets JDK_VERSION and exports JAVA_HOME, which Maven uses too.
find_jdk() {
  local javac home
  [[ -z ${JDK_VERSION-} ]] || return 0
  javac=$(readlink -f "$(command -v javac)" || true)
  for home in "${JAVA_HOME-}" "${javac%/bin/javac}" /usr/lib/jvm/*; do
    if [[ -x $home/bin/javac ]] && use_java "$home"; then return 0; fi
  done
  JDK_VERSION=''
  return 1
}

# use_java HOME: fails if it is too old.
use_java() {
  read_java_version "$1" && ((${JDK_VERSION%%.*} >= 25)) || return
  export JAVA_HOME=$1
  AOT_CACHE=$JARS/vmft-$JDK_VERSION.aot
}

# Reads the release file, because starting a JVM takes longer than everything else the launcher does.
read_java_version() {
  local line
  JDK_VERSION=''
  [[ -n $1 && -r $1/release ]] || return 1
  while read -r line; do
    [[ ! $line =~ ^JAVA_VERSION=\"([0-9.]+) ]] || JDK_VERSION=${BASH_REMATCH[1]}
  done <"$1/release"
  [[ -n $JDK_VERSION ]]
}

# --- The AOT cache ---
# A start runs four JVMs, which would spend most of their first seconds loading and linking classes. The cache has those that one
# training run has used. The JVM ignores it if a jar has changed, so it never runs old code. vmft also runs without it: after a
# failure, an empty file prevents further attempts.

make_aot_cache() {
  # shellcheck disable=SC2034  # for run_logged
  local PROGRESS='^$' # the output of a failover would only confuse
  rm -f "$JARS"/vmft-*.aot "$JARS"/{,lib/}classes-*.jsa
  # Killed processes leave temporary files behind.
  find "$(cache_dir)/tmp" -mindepth 1 -maxdepth 1 -mtime +30 -exec rm -rf {} + 2>/dev/null || true
  say "preparing faster starts (half a minute)"
  run_logged "$JARS/aot.log" train "$AOT_CACHE.new" && [[ -e $AOT_CACHE.new ]] || : >"$AOT_CACHE.new"
  mv -f "$AOT_CACHE.new" "$AOT_CACHE" # whole, because others may be starting
}

# train CACHE: the training's machines keep their files apart from the user's.
#
# Profiles stay out of the cache: without a Linux to boot, they would only make the JVM compile more. So does machine code, because
# a folder may be copied to another processor.
train() {
  local home=$JARS/warm-up status=0
  class_path
  java_options ''
  rm -rf "$home"
  mkdir -p "$home"
  # shellcheck disable=SC2086  # options are words
  XDG_DATA_HOME=$home XDG_CACHE_HOME=$home/cache VMFT_CERTS=$home/none VMFT_GUESTS=$GUESTS timeout --foreground -s KILL 10m \
    "$JAVA_HOME/bin/java" $JAVA_OPTIONS -XX:TieredStopAtLevel=1 -XX:-AOTRecordTraining \
    -XX:AOTMode=record -XX:AOTConfiguration="$home/training" -cp "$CLASS_PATH" vmft.cli.Main warm-up &&
    "$JAVA_HOME/bin/java" $JAVA_OPTIONS -XX:-AOTAdapterCaching -XX:-AOTStubCaching \
      -XX:AOTMode=create -XX:AOTConfiguration="$home/training" -XX:AOTCache="$1" -cp "$CLASS_PATH" || status=$?
  rm -rf "$home"
  return "$status"
}
