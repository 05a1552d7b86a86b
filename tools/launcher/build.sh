# shellcheck shell=bash
# Builds what changed, runs the tests, formats the sources.
#
# The build has three parts: guests (make, about a second), Java (Maven), and the shim, which connects the Unicorn engine and is
# built only for commands that use it (make, a few seconds). Each part has a stamp, which lists the sources of its last good
# build with their times and sizes. Every command checks the stamps, so that costs only two processes.

BUILD_LOG=$VMFT_HOME/target/build.log
STAMPS=$VMFT_HOME/target/stamps
# What error lines of compilers, Maven and make look like.
BUILD_ERRORS='^\[ERROR\] +[^- ]|error:|\*\*\*'

# Tests are not sources: they are built only by 'vmft test'. A subshell, because the command later runs in the user's folder.
sources_of() (
  local shim=./hypervisor/src/main/native line='%p %T@ %s\n'
  cd "$VMFT_HOME" && case $1 in
    guests) find ./guest-images -path ./guest-images/build -prune -o -type f -printf "$line" ;;
    shim) find "$shim" -type f -printf "$line" ;;
    java)
      echo "$VMFT_HOME"
      find . \( -name target -o -name .git -o -path './*/src/test' -o -path ./guest-images -o -path "$shim" \) -prune \
        -o -type f \( -name pom.xml -o -path './*/src/*' \) -printf "$line"
      ;;
  esac
)

# A file that every build of the part leaves behind. It is gone after 'mvn clean' or 'make clean'.
output_of() {
  case $1 in
    guests) OUTPUT=$VMFT_HOME/guest-images/build/SHA256SUMS ;;
    shim) OUTPUT=$VMFT_HOME/hypervisor/target/native/libvmft.so ;;
    java) OUTPUT=${CLASS_ARCHIVE-} ;;
  esac
}

is_fresh() {
  local last=''
  output_of "$1"
  [[ -e $STAMPS/$1 && -e $OUTPUT ]] || return 1
  read -r -d '' last <"$STAMPS/$1" || true
  [[ $last == "$(sources_of "$1")" ]]
}

# stale_parts COMMAND ARGUMENT...: the parts that the command uses and that have changed since their last build.
stale_parts() {
  is_fresh guests || echo guests
  is_fresh java || echo java
  if needs_unicorn "$@"; then
    is_fresh shim || echo shim
  fi
}

build_parts() {
  local part
  lock_build
  for part in "$@"; do
    # Another process may have built it meanwhile.
    is_fresh "$part" || build "$part"
  done
  say "built"
  unlock_build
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
    guests) say "building guests" ;;
    shim) say "building the connection to the Unicorn engine" ;;
    java)
      [[ -e $STAMPS/java ]] || duration=" (the first build downloads libraries and takes one to three minutes)"
      say "building Java code$duration"
      ;;
  esac
  "build_$1" || fail_with_log 1 "the build failed" "$BUILD_LOG" "$BUILD_ERRORS"
  finish_stamp "$1"
}

build_guests() {
  PROGRESS='^  [A-Z]' run_logged "$BUILD_LOG" make --no-print-directory -j 2 -C "$VMFT_HOME/guest-images"
}

build_shim() {
  run_logged "$BUILD_LOG" make --silent --no-print-directory -C "$VMFT_HOME/hypervisor/src/main/native" \
    OUT="$VMFT_HOME/hypervisor/target/native" UNICORN="$(unicorn_root)"
}

# Without tests, format check and Error Prone, and without the other two parts.
build_java() {
  remove_outdated_jars
  package_java && archive_classes
}

# Libraries, generated code and the names of jars may change with a pom. The libraries' archive is useless in another folder.
remove_outdated_jars() {
  if [[ ! -e $STAMPS/java || $(head -n 1 "$STAMPS/java") != "$VMFT_HOME" ||
    -n $(find "$VMFT_HOME" -maxdepth 2 -name pom.xml -newer "$STAMPS/java") ]]; then
    rm -rf "${JARS:?}/lib" "$VMFT_HOME"/*/target/{vmft-*.jar,generated-sources,protobuf-maven-plugin}
  fi
}

package_java() {
  PROGRESS='\[[0-9]+/[0-9]+\]$|^Download' \
    run_logged "$BUILD_LOG" maven -T 2 -Dvmft.quick -Dmaven.test.skip=true -Dexec.skip=true package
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
  mkdir -p "$STAMPS"
  sources_of "$1" >"$STAMPS/$1.new"
}

finish_stamp() {
  mv "$STAMPS/$1.new" "$STAMPS/$1"
}

# --- vmft test ---

# Reports that are newer than this file belong to the present run.
TEST_START=$VMFT_HOME/target/test-start

test_command() {
  case ${1-} in
    --end-to-end) test_end_to_end "${@:2}" ;;
    '' | -* | *:* | clean | compile | test | package | verify | install) test_all "$@" ;; # Maven's arguments
    *) test_one "$@" ;;
  esac
}

prepare_tests() {
  # shellcheck disable=SC2046  # split into words
  ensure $(needs_of guests shim java) $(extra_needs test)
  lock_build
  mkdir -p "${TEST_START%/*}"
  : >"$TEST_START"
}

# Tests start hundreds of vmft processes, most of them for seconds: too short to repay what C2 costs.
prefer_short_runs() {
  export VMFT_EXTRA_JAVA_OPTS="-XX:TieredStopAtLevel=1 ${VMFT_EXTRA_JAVA_OPTS-}"
}

# export_test_command MODULES: processes of a test get the classes that Maven compiles now. They start much faster with the
# libraries of the last build and their archive; without those, they use the test's class path.
export_test_command() {
  local module
  prefer_short_runs
  java_options "$LIBRARY_ARCHIVE"
  export VMFT_JAVA_OPTS=$JAVA_OPTIONS
  [[ -s $LIBRARY_ARCHIVE && -z $(find "$VMFT_HOME" -maxdepth 2 -name pom.xml -newer "$LIBRARY_ARCHIVE") ]] || return 0
  class_path
  export VMFT_CLASSPATH=$LIBRARIES
  for module in "$VMFT_HOME"/*/pom.xml; do
    [[ $module == */lab/pom.xml && $1 != *lab* || $module == */demo/pom.xml && ! $1 =~ demo|lab ]] ||
      VMFT_CLASSPATH+=:${module%/*}/target/classes
  done
  VMFT_CLASSPATH+=$(printf ':%s' "$JARS"/lib/{HdrHistogram,postgresql}-*.jar)
}

# test_one CLASS[#METHOD] [MAVEN-OPTION]...: without format check, Error Prone and jars.
test_one() {
  local class=${1%%#*} files modules
  files=$(cd "$VMFT_HOME" && find ./*/src -path "*/src/test/*/${class//.//}.java")
  [[ -n $files ]] || fail 2 "there is no test class '$class'; expected a name such as FailoverTest or FailoverTest#METHOD"
  modules=$(cut -d/ -f2 <<<"$files" | sort -u | paste -sd,)
  # Tests that need a Linux guest say so when they are skipped.
  if (cd "$VMFT_HOME" && xargs grep -q 'see ./vmft image linux' <<<"$files"); then ensure_test_guest; fi
  prepare_tests
  export_test_command "$modules"
  maven --no-transfer-progress -Dvmft.quick -pl "$modules" -am -Dsurefire.failIfNoSpecifiedTests=false -Dtest.without=none \
    test -Dtest="$1" "${@:2}" \
    9<&- || return
  require_some_test "no test matches '$1'; check the name of the method"
  report_skipped_tests
}

# test_all [MAVEN-OPTION]...
test_all() {
  local part
  ensure_test_guest
  prepare_tests
  check_scripts
  remove_outdated_jars
  for part in guests shim java; do begin_stamp "$part"; done
  # Error Prone looks only at what is compiled, so nothing may remain from a quick build.
  (($# > 0)) || rm -rf "$VMFT_HOME"/*/target/classes
  # Two modules at a time leave no core to C2. Without C2, the JVM would shrink its room for code. A small heap would be
  # collected all the time.
  MAVEN_OPTS="-XX:ReservedCodeCacheSize=256m -XX:+UseTransparentHugePages -XX:InitialRAMPercentage=12 -XX:NewRatio=1 ${MAVEN_OPTS-}" \
    maven --no-transfer-progress -T 2 -DskipTests package "$@" 9<&- || return
  # With arguments Maven may have built only some modules.
  if (($# == 0)); then
    archive_classes
    for part in guests shim java; do finish_stamp "$part"; done
  fi
  # Modules that do not depend on each other are tested at the same time: their tests mostly wait.
  test_jars -T 2 -Dspotless.check.skip=true verify "$@"
}

# test_end_to_end [MAVEN-OPTION]...: one test at a time, because each starts enough processes to fill two cores.
test_end_to_end() {
  local part
  ensure_test_guest
  prepare_tests
  for part in guests shim java; do
    is_fresh "$part" || build "$part"
  done
  # Maven starts no JVM for a module without one of the included classes. -Dtest overrides them.
  test_jars -Dvmft.quick -Dgroups=end-to-end -Dtest.without=campaign -Dtest.processes=1 \
    -Dsurefire.includes="$(end_to_end_classes)" -Dsurefire.failIfNoSpecifiedTests=false verify "$@" || return
  require_some_test "no end-to-end test matches '${*}'; check the name, and that the test has that tag"
}

# The classes with end-to-end tests, separated by commas.
end_to_end_classes() {
  grep -rlF --include='*Test.java' '@Tag("end-to-end")' "$VMFT_HOME"/*/src | sed 's|.*/src/test/java/||' | paste -sd,
}

# require_some_test MESSAGE: Maven cannot insist on a match, because some modules have none.
require_some_test() {
  [[ -n $(test_reports | xargs -0r grep -l '<testcase ') ]] || fail 2 "$1"
}

# test_jars MAVEN-ARGUMENT...: the processes of these tests use the jars of the last build, and their archive of classes.
test_jars() {
  local status=0
  prefer_short_runs
  export_java_command
  # The compiler plugin would compile each module again, because the jars of the others are new. The resources plugin would make
  # a jar newer than the archive of its classes, and every process would start without the archive.
  maven --no-transfer-progress -Dmaven.compiler.useIncrementalCompilation=false -Dmaven.resources.skip=true "$@" 9<&- ||
    status=$?
  report_skipped_tests || ((status != 0)) || status=1
  return "$status"
}

check_scripts() (
  ensure shellcheck
  cd "$VMFT_HOME" && shell_scripts | xargs -d '\n' -n 16 -P 2 shellcheck --format=gcc >&2 9<&- ||
    fail 1 "shellcheck found faults in the scripts above; https://www.shellcheck.net/wiki/ explains each code"
)

# The shell scripts in the current folder and below it, by their name or their first line.
shell_scripts() {
  # shellcheck disable=SC2016  # a program for awk
  find . \( -name .git -o -name target -o -path ./guest-images/build -o -path ./runs \) -prune -o -type f -size -1000k -print0 |
    LC_ALL=C xargs -0 awk 'FILENAME ~ /\.(ba)?sh$/ || /^#!.*[\/ ](ba|da|a)?sh( |$)/ || /^# shellcheck shell=/ { print FILENAME } { nextfile }'
}

in_ci() {
  [[ -n ${CI-} && ${CI-} != false ]]
}

# Lists the tests that this run skipped. In CI only classes in .ci/may-skip may skip tests:
# otherwise a missing tool or guest would turn a test off unnoticed.
report_skipped_tests() {
  local skipped forbidden
  skipped=$(skipped_tests)
  [[ -n $skipped ]] || return 0
  say "$(wc -l <<<"$skipped") tests were skipped:"
  echo "  ${skipped//$'\n'/$'\n'  }" >&2
  in_ci || return 0
  forbidden=$(grep -vFf <(sed '/^#/d; /^$/d; s/ .*/#/' "$VMFT_HOME/.ci/may-skip") <<<"$skipped") || return 0
  printf 'vmft: these tests must run in CI; install what they need, or add their class to .ci/may-skip:\n%s\n' "$forbidden" >&2
  return 1
}

test_reports() {
  find "$VMFT_HOME" -path '*/target/surefire-reports/TEST-*.xml' -newer "$TEST_START" -print0
}

# "CLASS#METHOD REASON" for each test that this run skipped.
skipped_tests() {
  # shellcheck disable=SC2016  # a program for awk
  test_reports | xargs -0r awk '
    /<testcase / {
      class = $0; sub(/.* classname="/, "", class); sub(/".*/, "", class); sub(/.*\./, "", class)
      name = $0; sub(/.*<testcase name="/, "", name); sub(/".*/, "", name)
    }
    /<skipped/ {
      reason = ""
      if (match($0, /message="[^"]*"/)) reason = substr($0, RSTART + 9, RLENGTH - 10)
      gsub(/&#10;.*/, "", reason); gsub(/&quot;/, "\"", reason)
      print class "#" name " " reason
    }' | LC_ALL=C sort
}
