# shellcheck shell=bash
# The progress and the summary of a test run, from Maven's output and Surefire's reports.

# Reports that are newer than this file belong to the present run.
TEST_START=$VMFT_HOME/target/test-start
# More would push the table of modules off the screen.
MAX_SHOWN_FAILURES=5

# Reads Maven's output.
describe_test_progress() {
  awk '
    /Building .*\[[0-9]+\/[0-9]+\]$/ { module = $NF " " }
    /Tests run: .* -- in / { sub(/.*Tests run:/, ""); tests += $1; failed += $3 + $5 }
    /\] Running / { class = $NF; sub(/.*\./, "", class) }
    END { if (class) printf "%s%d tests, %d failed; %s\n", module, tests, failed, class }'
}

# summarize_tests LOG MAVEN-STATUS: ends the process unless the run has passed.
summarize_tests() {
  local log=$1 status=$2 failures
  failures=$(tests_that failed)
  tests_that skipped | sed 's/^/skipped: /' >>"$log"
  # The files of a CI run may be gone when its output is read.
  if in_ci && [[ -n $failures ]]; then print_failure_details; fi
  print_module_table
  [[ -z $failures ]] || sed -n "1,${MAX_SHOWN_FAILURES}s/^/failed: /p" <<<"$failures" | cut -c 1-160
  ((status == 0)) || fail_with_log "$status" "Maven could not run all tests" "$log" "$BUILD_ERRORS"
  if [[ -n $failures ]]; then
    echo "FAILED in $(elapsed); full output: $log"
    echo "To repeat a test: ./vmft test ${failures%%[ ([]*}"
    exit 1
  fi
  # Maven's exit code ignores failures, so its output must agree with the reports.
  ! grep -qE '^\[ERROR\] Tests run:' "$log" || fail_with_log 1 "a test has failed without a report" "$log" "$BUILD_ERRORS"
  refuse_skips_in_ci
  [[ -z $(test_results) ]] || echo "PASSED in $(elapsed); full output, and why tests were skipped: $log"
}

print_failure_details() {
  test_reports '*.txt' | xargs -0r grep -lZE '<<< (FAILURE|ERROR)!' | xargs -0r cat || true
}

print_module_table() {
  test_results | awk -F '\t' '
    function row(name) { printf format, name, count[name, "passed"] + 0, count[name, "failed"] + 0, count[name, "skipped"] + 0 }
    NR == 1 { format = "%-16s %7s %7s %8s\n"; printf "\n" format, "module", "passed", "failed", "skipped" }
    NR > 1 && $1 != module { row(module) }
    { module = $1; count[module, $2]++; count["all", $2]++ }
    END { if (NR) { row(module); row("all") } }'
}

# require_some_test MESSAGE: Maven cannot insist on a match, because some modules have none.
require_some_test() {
  [[ -n $(test_results) ]] || fail 2 "$1"
}

# tests_that passed|failed|skipped: prints "CLASS#METHOD MESSAGE" for each.
tests_that() {
  test_results | awk -F '\t' -v result="$1" '$2 == result { print $3, $4 }'
}

# test_reports PATTERN: the files of this run, separated by zero bytes.
test_reports() {
  find "$VMFT_HOME" -maxdepth 5 -path "*/target/surefire-reports/$1" -newer "$TEST_START" -print0
}

# Module, result, CLASS#METHOD and message of each test of this run, separated by tabs.
test_results() {
  # shellcheck disable=SC2016  # a program for awk
  test_reports 'TEST-*.xml' | xargs -0r awk '
    function attribute(name, value) {
      if (!match($0, " " name "=\"[^\"]*")) return ""
      value = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
      gsub(/(&#(9|10);| )+/, " ", value); gsub(/&quot;/, "\"", value); gsub(/&apos;/, "\047", value)
      gsub(/&lt;/, "<", value); gsub(/&gt;/, ">", value); gsub(/&amp;/, "\\&", value); sub(/^ /, "", value)
      return value
    }
    function finish() { if (result) print module "\t" result "\t" test "\t" message }
    # Without a message, the reason for a skip is the text of an exception, up to its stack.
    /^\tat / || /^ *<(testcase |system-out>)/ { in_reason = 0 }
    /^ *<skipped[^>]*><!\[CDATA\[/ && !/ message="/ { in_reason = 1 }
    /^ *<testcase / {
      finish()
      depth = split(FILENAME, path, "/"); module = path[depth - 3]
      test = attribute("classname"); sub(/.*\./, "", test)
      if (attribute("name") != "") test = test "#" attribute("name")
      result = "passed"; message = ""
    }
    /^ *<skipped/ && result == "passed" { result = "skipped"; message = attribute("message") }
    in_reason {
      sub(/.*CDATA\[[^ ]*/, ""); sub(/[Aa]ssumption (failed|was not met due to):/, "")
      message = message " " $0; gsub(/[ \t]+/, " ", message); gsub(/^ | $/, "", message)
    }
    /^ *<(failure|error)[ >\/]/ { result = "failed"; message = attribute("message") }
    END { finish() }' | LC_ALL=C sort
}

# --- Skipped tests ---

in_ci() {
  [[ -n ${CI-} && ${CI-} != false ]]
}

# Otherwise a missing tool or guest would turn a test off unnoticed.
refuse_skips_in_ci() {
  local forbidden
  in_ci || return 0
  forbidden=$(tests_that skipped | grep -vE "^($(classes_that_may_skip | paste -sd'|'))[#$ ]") || return 0
  fail 1 "these tests must run in CI; install what they need, or add their class to .ci/may-skip:"$'\n'"$forbidden"
}

classes_that_may_skip() {
  local class where
  while read -r class where _; do
    case $where in
      anywhere) echo "$class" ;;
      no-namespaces) allows_namespaces || echo "$class" ;;
      no-root) { (("$(id -u)" == 0)) && allows_namespaces; } || echo "$class" ;;
      no-loop) { (("$(id -u)" == 0)) && allows_namespaces && [[ -b $(losetup --find 2>/dev/null) ]]; } || echo "$class" ;;
    esac
  done < <(grep -v '^#' "$VMFT_HOME/.ci/may-skip")
}

# Asks the kernel instead of tools/lab, so that a broken lab fails the run.
allows_namespaces() {
  local options=(--net --mount --pid --fork --mount-proc)
  (("$(id -u)" == 0)) || options+=(--map-current-user --keep-caps)
  unshare "${options[@]}" sh -c ': </dev/net/tun && test -w /dev/net/tun' 2>/dev/null
}
