# shellcheck shell=bash
# vmft test: chooses the tests, builds them and runs them. test-report.sh sums up a run, and campaigns.sh runs the long checks.

test_usage() {
  cat <<'TEXT'
Usage: ./vmft test [MAVEN-OPTION]...               The quick tests of every module, with a real takeover.
       ./vmft test --lint                          Format, Error Prone, Javadoc, ShellCheck and Pyflakes.
       ./vmft test --slow [MAVEN-OPTION]...        Tests that take long, or need root or programs such as gdb.
       ./vmft test --end-to-end [MAVEN-OPTION]...  Tests with whole clusters, Linux guests and earlier releases.
       ./vmft test CLASS[#METHOD] [MAVEN-OPTION]...
                                                   One test of any kind, with all its output.
       ./vmft test --campaigns [--short] [--list|--restart] [NAME]...
                                                   The checks that are too long for CI. Continues after an interruption.
                                                   --short runs each with few seeds, rounds, cases or minutes.

CI runs the first four. Their full output goes to files in target/.

Examples:
  ./vmft test -pl hypervisor -am
  ./vmft test OutputRuleTest
  ./vmft test --campaigns 'test-*'
TEXT
}

test_command() {
  case ${1-} in
    -h | --help) test_usage ;;
    --lint) lint "${@:2}" ;;
    --slow) test_slow "${@:2}" ;;
    --end-to-end) test_end_to_end "${@:2}" ;;
    --campaigns) campaigns_command "${@:2}" ;;
    '' | -* | *:* | clean | compile | test | package | verify | install) test_quick "$@" ;; # Maven's arguments
    *) test_one "$@" ;;
  esac
}

# Modules that do not depend on each other are tested at the same time: their tests mostly wait.
test_quick() {
  if [[ ${1-} == --* ]]; then # Maven would refuse it only after the build
    ensure jdk maven
    mvn --help 2>&1 | grep -E -- "${1%%=*}( |\$)" >/dev/null || fail 2 "unknown option '${1%%=*}'; see ./vmft test --help"
  fi
  run_suite quick -T 2 verify "$@"
  require_some_test "no quick test matches '$*'; ./vmft test CLASS runs a test of any kind"
  echo "CI also runs ./vmft test --lint, --slow and --end-to-end."
}

test_slow() {
  ensure_test_guest
  ensure_test_tools
  run_suite slow -T 2 -Dgroups=slow -Dtest.without=end-to-end,campaign -Dsurefire.includes="$(classes_tagged slow)" verify "$@"
  require_some_test "no slow test matches '$*'; check the name, and that the test has that tag"
}

# Two classes at a time, each in namespaces of its own. Without namespaces they would share ports and machines, so they take turns.
test_end_to_end() {
  local options=(-Dtest.processes=1)
  # The verifier doubles the cost of a boot, and these tests boot the same kernel a hundred times. Amd64LinuxTest verifies it.
  local VERIFIER=''
  ensure_test_guest
  ensure_amd64_test_guest
  ensure_test_tools
  choose_time_factor
  if (("$(id -u)" == 0)) && allows_namespaces && command -v pasta >/dev/null; then
    find_jdk || true # run_suite reports a missing one
    export TEST_JAVA_HOME=${JAVA_HOME-}
    # In this order, the longest class of each module starts early enough that the other classes run beside it.
    options=(-DreuseForks=false -Dsurefire.runOrder=reversealphabetical -Djvm="$VMFT_HOME/tools/isolated/bin/java")
  fi
  run_suite end-to-end -Dgroups=end-to-end -Dtest.without=campaign "${options[@]}" \
    -Dsurefire.includes="$(classes_tagged end-to-end)" verify "$@"
  require_some_test "no end-to-end test matches '$*'; check the name, and that the test has that tag"
}

# Hosts get more time on a computer that is busy with other work; see vmft.core.TimeLimit. Work at a low priority does not count.
choose_time_factor() {
  [[ -z ${VMFT_TIME_FACTOR-} ]] || return 0
  VMFT_TIME_FACTOR=$({ head -n 1 /proc/stat && sleep 2 && head -n 1 /proc/stat; } |
    awk '{ busy = $2 + $4 - busy; all = $2 + $3 + $4 + $5 + $6 - all } END { print (busy > 0.75 * all ? 3 : busy > 0.4 * all ? 2 : 1) }')
  export VMFT_TIME_FACTOR
  ((VMFT_TIME_FACTOR == 1)) || say "this computer is busy, so the hosts of the tests get $VMFT_TIME_FACTOR times their usual time"
}

# classes_tagged TAG: separated by commas. Maven starts no JVM for a module without an included class; -Dtest overrides them.
classes_tagged() {
  grep -rlF --include='*Test.java' "Tag(\"$1\")" --exclude-dir=target "$VMFT_HOME"/* | sed 's|.*/src/test/java/||' | paste -sd,
}

# run_suite NAME MAVEN-ARGUMENT...: the processes of these tests use the jars of the build, and their AOT cache.
run_suite() {
  local suite=$1 log=$VMFT_HOME/target/test-$1.log status=0
  shift
  prepare_tests
  build_stale guests shim
  { is_fresh java && is_fresh tests; } || build tests
  prefer_short_runs
  export_java_command
  say "running the $suite tests; their output goes to $log"
  # The compiler plugin would compile each module again, because the jars of the others are new. The resources plugin would make
  # a jar newer than the AOT cache, and every process would start without that. Maven continues after a
  # failed test, so that the summary covers all modules.
  DESCRIBE_PROGRESS=describe_test_progress run_logged "$log" maven --no-transfer-progress -Dvmft.quick \
    -Dmaven.compiler.useIncrementalCompilation=false -Dmaven.resources.skip=true \
    -Dmaven.test.failure.ignore=true -Dsurefire.failIfNoSpecifiedTests=false "$@" || status=$?
  summarize_tests "$log" "$status"
}

# test_one CLASS[#METHOD] [MAVEN-OPTION]...: most tests need no jars.
test_one() {
  local files modules options=()
  files=$(files_of_test "${1%%#*}")
  modules=$(modules_of "$files" | paste -sd,)
  ensure_needs_of_test "$files"
  prepare_tests
  # Such a test may call the launcher, which would wait for this command's lock before it builds.
  if (cd "$VMFT_HOME" && xargs grep -qE '@Tag\("(campaign|end-to-end)' <<<"$files"); then build_stale guests java; fi
  ! is_fresh tests || options=(-Dmaven.compiler.useIncrementalCompilation=false -Dmaven.resources.skip=true) # see run_suite
  export_test_command
  maven --no-transfer-progress -Dvmft.quick -pl "$modules" -am -Dsurefire.failIfNoSpecifiedTests=false -Dtest.without=none \
    "${options[@]}" test -Dtest="$1" "${@:2}" 9<&-
  require_that_test_ran "$1"
}

# files_of_test CLASS: relative to the clone. Several modules may have a class of that name.
files_of_test() {
  (cd "$VMFT_HOME" && find . -name target -prune -o -path "*/src/test/*/${1//.//}.java" -print) | grep . ||
    fail 2 "there is no test class '$1'; expected a name such as FailoverTest or FailoverTest#METHOD"
}

# modules_of FILES
modules_of() {
  sed -E 's|^\./||; s|/src/test/.*||' <<<"$1" | sort -u
}

# ensure_needs_of_test FILES
ensure_needs_of_test() {
  # Tests that need a Linux guest say so when they are skipped.
  if (cd "$VMFT_HOME" && xargs grep -q 'see ./vmft image linux' <<<"$1"); then ensure_test_guest; fi
  if (cd "$VMFT_HOME" && xargs grep -q 'see ./vmft image linux --arch' <<<"$1"); then ensure_amd64_test_guest; fi
  if (cd "$VMFT_HOME" && xargs grep -qF '@Tag(' <<<"$1"); then ensure_test_tools; fi
  if on_debian && [[ $1 == */BuildahTest.java ]]; then ensure buildah; fi
}

# require_that_test_ran CLASS[#METHOD]
require_that_test_ran() {
  require_some_test "no test matches '$1'; check the name of the method"
  tests_that skipped | sed 's/^/skipped: /' >&2
  refuse_skips_in_ci
}

# Only tagged tests need these programs. Without apt-get, the user installs them.
ensure_test_tools() {
  on_debian || return 0
  ensure passt e2fsprogs nbdinfo nbdkit qemu-io fio wirefilter ip dtc chromedriver gdb-multiarch postgresql sqfstar skopeo umoci restic busybox \
    docker-registry ssh python3 fakeroot mosquitto_sub mmdebstrap systemd-nspawn promtool qemu-system-x86_64
}

prepare_tests() {
  # shellcheck disable=SC2046  # split into words
  ensure $(needs_of guests shim java)
  lock_build
  mkdir -p "${TEST_START%/*}"
  : >"$TEST_START"
}

# The option that checks all code which the amd64 engine generates.
VERIFIER=-ea:vmft.amd64.jit.verifier...

# Tests start hundreds of vmft processes, most of them for seconds: too short to repay what C2 costs.
prefer_short_runs() {
  export VMFT_EXTRA_JAVA_OPTS="-XX:TieredStopAtLevel=1 $VERIFIER ${VMFT_EXTRA_JAVA_OPTS-}"
}

# Processes of a test start much faster with the jars of the last build and their AOT cache. If those are outdated, they use the
# test's class path.
export_test_command() {
  prefer_short_runs
  if is_fresh java; then
    export_java_command
  else
    java_options ''
    export VMFT_JAVA_OPTS=$JAVA_OPTIONS
  fi
}

# --- vmft test --lint ---

lint() {
  (($# == 0)) || fail 2 "--lint takes no further arguments, found '$1'"
  ensure shellcheck pyflakes3
  prepare_tests
  say "checking the scripts"
  check_scripts
  build_stale guests shim
  say "checking the Java code (a few minutes)"
  # Error Prone looks only at what is compiled, so nothing may remain from a quick build.
  rm -rf "$VMFT_HOME"/{*,*/*}/target/{classes,test-classes} "$STAMPS/tests"
  begin_stamp tests
  package_with_tests ||
    fail_with_log 1 "the Java code has faults; ./vmft format mends those of format" "$BUILD_LOG" "$BUILD_ERRORS|^\[WARNING\] .*\.java"
  finish_stamp tests
  echo "PASSED: format, Error Prone, Javadoc, ShellCheck and Pyflakes, in $(elapsed)"
}

check_scripts() (
  cd "$VMFT_HOME" && shell_scripts | xargs -d '\n' -n 16 -P 2 shellcheck --format=gcc >&2 9<&- ||
    fail 1 "shellcheck found faults in the scripts above; https://www.shellcheck.net/wiki/ explains each code"
  pyflakes3 checks/lab/src demo/src examples/django >&2 || fail 1 "pyflakes found faults in the scripts above"
)

# The shell scripts in the current folder and below it, by their name or their first line.
shell_scripts() {
  # shellcheck disable=SC2016  # a program for awk
  find . \( -name .git -o -name target -o -name node_modules -o -path ./guest-images/build -o -path ./runs \) -prune -o -type f -size -1000k -print0 |
    LC_ALL=C xargs -0 awk 'FILENAME ~ /\.(ba)?sh$/ || /^#!.*[\/ ](ba|da|a)?sh( |$)/ || /^# shellcheck shell=/ { print FILENAME } { nextfile }'
}
