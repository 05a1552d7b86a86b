# shellcheck shell=bash
# Builds what changed, and formats the sources.
#
# The build has three parts: guests (make, about a second), Java (Maven), and the shim, which connects the Unicorn engine and is
# built only for commands that use it (make, a few seconds). Each part has a stamp, which lists the sources of its last good
# build with their times and sizes. Every command checks the stamps, so that costs only two processes.
# 'vmft test' builds a fourth part, the tests. The part campaigns adds their class paths.
# Other commands need only some_guests: those that compile.

BUILD_LOG=$VMFT_HOME/target/build.log
STAMPS=$VMFT_HOME/target/stamps
GUESTS_LOG=$VMFT_HOME/guest-images/build/errors.log
# What error lines of compilers, Maven and make look like.
BUILD_ERRORS='^\[ERROR\] +[^- ]|error:|\*\*\*'

# The folders of the Maven modules, relative to the clone.
modules() {
  sed -n 's|^ *<module>\(.*\)</module>$|\1|p' "$VMFT_HOME/pom.xml"
}

# A subshell, because the command later runs in the user's folder.
sources_of() (
  local shim=./hypervisor/src/main/native line='%p %T@ %s\n'
  cd "$VMFT_HOME" && case $1 in
    guests | some_guests) find ./guest-images -path ./guest-images/build -prune -o -type f -printf "$line" ;;
    shim) find "$shim" -type f -printf "$line" ;;
    java)
      echo "$VMFT_HOME"
      find . \( -name target -o -name .git -o -name node_modules -o -path './*/src/test' -o -path ./guest-images -o -path "$shim" \) -prune \
        -o -type f \( -name pom.xml -o -path './*/src/*' \) -printf "$line"
      ;;
    tests | campaigns) sources_of java && find . -name target -prune -o -path './*/src/test/*' -type f -printf "$line" ;;
  esac
)

# A file that every build of the part leaves behind. It is gone after 'mvn clean' or 'make clean'.
output_of() {
  case $1 in
    guests) OUTPUT=$VMFT_HOME/guest-images/build/SHA256SUMS ;;
    some_guests) OUTPUT=$GUESTS_LOG ;;
    shim) OUTPUT=$VMFT_HOME/hypervisor/target/native/libvmft.so ;;
    java | tests) OUTPUT=${AOT_CACHE-} ;;
    campaigns) OUTPUT=$JARS/test-class-path ;;
  esac
}

is_fresh() {
  local last=''
  if [[ $1 == some_guests ]] && is_fresh guests; then return 0; fi
  output_of "$1"
  [[ -e $STAMPS/$1 && -e $OUTPUT ]] || return 1
  read -r -d '' last <"$STAMPS/$1" || true
  [[ $last == "$(sources_of "$1")" ]]
}

# stale_parts COMMAND ARGUMENT...: the parts that the command uses and that have changed since their last build.
stale_parts() {
  is_fresh some_guests || echo some_guests
  is_fresh java || echo java
  if needs_unicorn "$@"; then
    is_fresh shim || echo shim
  fi
}

build_parts() {
  lock_build
  build_stale "$@" # another process may have built them meanwhile
  say "built"
  unlock_build
}

build_stale() {
  local part
  for part in "$@"; do
    is_fresh "$part" || build "$part"
  done
}

# One build at a time in a clone. The lock is on the folder itself, so it cannot be deleted.
lock_build() {
  [[ -w $VMFT_HOME ]] ||
    fail 3 "cannot build in $VMFT_HOME: the folder is not writable for user $(id -un); clone vmft into a folder of your own"
  exec 9<"$VMFT_HOME"
  flock -n 9 && return
  say "another vmft process is building here; waiting for it"
  flock 9
}

unlock_build() {
  exec 9<&-
}

build() {
  local duration=''
  begin_stamp "$1"
  case $1 in
    guests | some_guests) say "building guests" ;;
    shim) say "building the connection to the Unicorn engine" ;;
    java | tests | campaigns)
      [[ -e $STAMPS/java ]] || duration=" (the first build downloads libraries and takes one to three minutes)"
      say "building Java code$duration"
      ;;
  esac
  "build_$1" || fail_with_log 1 "the build failed" "$BUILD_LOG" "$BUILD_ERRORS"
  finish_stamp "$1"
}

build_guests() {
  rm -f "$GUESTS_LOG" "$VMFT_HOME"/guest-images/build/*.error
  PROGRESS='^  [A-Z]' run_logged "$BUILD_LOG" make --no-print-directory -k -j 2 -C "$VMFT_HOME/guest-images"
}

# A guest that does not compile loses its old image, and gets NAME.error instead. Only a command that needs it fails, with that text.
build_some_guests() {
  local built=$VMFT_HOME/guest-images/build broken name error status=0
  begin_stamp guests
  build_guests || status=$?
  if ((status == 0)); then
    finish_stamp guests
    return
  fi
  broken=$(make --no-print-directory -n -k -C "$VMFT_HOME/guest-images" 2>/dev/null | sed -n 's|^echo "  LD  *build/\([^/]*\)\.elf"$|\1|p')
  [[ -n $broken && $status == 2 ]] && grep -qE 'error:|undefined reference' "$BUILD_LOG" || return "$status"
  rm -f "$STAMPS/guests"
  cp "$BUILD_LOG" "$GUESTS_LOG"
  for name in $broken; do
    error=$(grep -m 1 -E "^${name%-amd64}/.*error:" "$GUESTS_LOG" || grep -m 1 -E 'error:|undefined reference' "$GUESTS_LOG")
    rm -f "$built/$name.elf"
    echo "$error; full log: $GUESTS_LOG" >"$built/$name.error"
  done
  say "these guests do not compile: ${broken//$'\n'/, }; see $GUESTS_LOG"
}

build_shim() {
  run_logged "$BUILD_LOG" make --silent --no-print-directory -C "$VMFT_HOME/hypervisor/src/main/native" \
    OUT=../../../target/native UNICORN="$(unicorn_root)"
}

build_java() {
  remove_outdated_jars
  package_without_tests && make_aot_cache
}

# Also without format check and Error Prone, and without the other two parts.
package_without_tests() {
  package_java -Dvmft.quick -Dmaven.test.skip=true
}

build_tests() {
  package_with_tests -Dvmft.quick
}

build_campaigns() {
  begin_stamp tests
  package_with_tests -Dvmft.quick -Pcampaigns && finish_stamp tests
}

# package_with_tests [MAVEN-OPTION]...: also builds the part java.
package_with_tests() {
  remove_outdated_jars
  begin_stamp java
  # Two modules at a time leave no core to C2. Without C2, the JVM would shrink its room for code. A small heap would be
  # collected all the time.
  MAVEN_OPTS="-XX:ReservedCodeCacheSize=256m -XX:+UseTransparentHugePages -XX:InitialRAMPercentage=12 -XX:NewRatio=1 ${MAVEN_OPTS-}" \
    package_java -DskipTests "$@" && make_aot_cache && finish_stamp java
}

# Libraries, generated code and the names of jars may change with a pom.
remove_outdated_jars() {
  if [[ ! -e $STAMPS/java || $(head -n 1 "$STAMPS/java") != "$VMFT_HOME" ||
    -n $(find "$VMFT_HOME" -maxdepth 3 -name pom.xml -newer "$STAMPS/java") ]]; then
    rm -rf "${JARS:?}/lib" "$VMFT_HOME"/{*,*/*}/target/{vmft-*.jar,generated-sources,protobuf-maven-plugin}
  fi
}

package_java() {
  PROGRESS='\[[0-9]+/[0-9]+\]$|^Download' \
    run_logged "$BUILD_LOG" maven -T 2 -Dexec.skip=true "$@" package
}

format_sources() {
  run_logged "$BUILD_LOG" maven -q spotless:apply || fail_with_log 1 "formatting failed" "$BUILD_LOG" "$BUILD_ERRORS"
}

maven() {
  local version=${BUILT_VERSION-$(built_version)}
  VMFT_UNICORN=$(unicorn_root) mvn -B -Dstyle.color=never ${version:+-Dvmft.version="$version"} -f "$VMFT_HOME/pom.xml" "$@"
}

# The version in pom.xml and the commit of the sources: 1.2.0+COMMIT at the commit that sets that version, and 1.2.0-34+COMMIT at
# the 34th commit after it. Tags do not count, because a clone may lack them. Traces name the result, so that the same release
# can replay them. Empty outside of a clone.
built_version() {
  local commit release released later
  [[ -e $VMFT_HOME/.git ]] &&
    commit=$(git -C "$VMFT_HOME" describe --always --abbrev=40 --exclude='*' --dirty=.modified 2>/dev/null) || return 0
  release=$(sed -n 's|^  <version>\(.*\)</version>$|\1|p' "$VMFT_HOME/pom.xml")
  released=$(git -C "$VMFT_HOME" log -1 --format=%H -G'^  <version>' -- pom.xml)
  later=$(git -C "$VMFT_HOME" rev-list --count "${released:-HEAD}..HEAD")
  ((later == 0)) || release+=-$later
  echo "$release+$commit"
}

# The stamp is created before the build starts, so files that are edited meanwhile count as changed.
begin_stamp() {
  { mkdir -p "$STAMPS" && sources_of "$1" >"$STAMPS/$1.new"; } 2>/dev/null ||
    fail 3 "cannot write to $STAMPS; make room on its disk, and check who owns that folder"
}

finish_stamp() {
  mv "$STAMPS/$1.new" "$STAMPS/$1"
}
