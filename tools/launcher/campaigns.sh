# shellcheck shell=bash
# vmft test --campaigns: runs the checks in tools/campaigns.txt one after the other.
#
# A campaign that ends leaves NAME.result beside its NAME.log. The next run begins with the campaigns that have no result, and
# then repeats those that have failed. Short forms have results of their own.

CAMPAIGNS=$VMFT_HOME/target/campaigns
INTERRUPTED='' CONTINUATION='' SHORT=''

# campaigns_command [--short] [--list|--restart] [NAME]...: names may have wildcards.
campaigns_command() {
  local option='' names name
  while [[ ${1-} == --short || -z $option && ${1-} =~ ^--(list|restart)$ ]]; do
    if [[ $1 == --short ]]; then SHORT=' --short'; else option=$1; fi
    shift
  done
  CAMPAIGN_RESULTS=$CAMPAIGNS${SHORT:+/short}
  for name in "$@"; do
    [[ $name != -* ]] || fail 2 "unexpected option '$name'; expected --short, and --list or --restart, before the names"
    [[ -n $(campaigns_named "$name") ]] || fail 2 "there is no campaign '$name'; ./vmft test --campaigns --list shows them"
  done
  mapfile -t names < <(campaigns_named "${@:-*}")
  if [[ $option == --list ]]; then
    list_campaigns "${names[@]}"
    return
  fi
  mkdir -p "$CAMPAIGN_RESULTS"
  exec 8<"$CAMPAIGNS"
  # A child of the last run shares its lock until it has started its own program.
  flock -w 5 8 || fail 3 "campaigns are running in this clone already; ./vmft test --campaigns --list shows their results"
  [[ $option != --restart ]] || (cd "$CAMPAIGN_RESULTS" && rm -f "${names[@]/%/.result}")
  CONTINUATION="./vmft test --campaigns$SHORT${*:+ ${*@Q}}"
  run_campaigns "${names[@]}"
}

run_campaigns() {
  local name due number=0
  mapfile -t due < <(campaigns_that pending "$@" && campaigns_that FAILED "$@")
  # Java turns a signal into an exit code, which would count as a failure and start the next campaign.
  trap 'INTERRUPTED=yes' INT TERM HUP
  for name in "${due[@]}"; do
    end_if_interrupted
    say "campaign $((++number)) of ${#due[@]}: $name"
    run_campaign "$name"
  done
  list_campaigns "$@"
  [[ -z $(campaigns_that FAILED "$@") ]] || fail 1 "some campaigns have failed; their logs are in $CAMPAIGN_RESULTS"
  echo "PASSED; --restart runs these campaigns again"
}

run_campaign() {
  local start=$SECONDS result=passed version
  version=$(built_version)
  run_logged "$CAMPAIGN_RESULTS/$1.log" execute_campaign "$(campaign_lines | sed -n "s/^$1  *//p")" 8<&- || result=FAILED
  end_if_interrupted
  printf '%s %(%F)T %5d s  %s\n' "$result" -1 $((SECONDS - start)) "$version" >"$CAMPAIGN_RESULTS/$1.result"
  say "$1: $result"
}

end_if_interrupted() {
  [[ -z $INTERRUPTED ]] || fail 130 "interrupted; $CONTINUATION continues"
}

# execute_campaign COMMAND-LINE: as in CI, a skipped test is a failure.
execute_campaign() (
  cd "$VMFT_HOME" || exit
  # The lab cannot reach Debian's mirrors, so its command must find tools and guests ready.
  if [[ $1 =~ tools/lab\ .*\./vmft\ ([^\;]*) ]]; then
    # shellcheck disable=SC2086  # split into words
    prepare_command ${BASH_REMATCH[1]} && ensure wirefilter ip || exit
  elif [[ $1 == tools/compare-gdb* ]]; then
    prepare_command qemu && ensure qemu-system-{riscv64,x86_64} gdb-multiarch || exit
  elif [[ $1 == './vmft test '* ]]; then
    CI=true eval "test_of_campaign ${1#./vmft test }"
    exit
  fi
  CI=true bash -c "$1"
)

# test_of_campaign CLASS[#METHOD] [-DNAME=VALUE]...: does what ./vmft test does with these arguments, but without Maven. One run of
# Maven has built the tests of all campaigns.
test_of_campaign() (
  local files file option options=() filters=()
  files=$(files_of_test "${1%%#*}") || exit
  [[ $1 != *'#'* ]] || filters+=("--include-methodname=.*#$(sed 's/.*#//; s/\*/.*/g' <<<"$1")")
  for option in "${@:2}"; do
    case $option in
      -Dgroups=*) filters+=("--include-tag=${option#*=}") ;;
      -D*) options+=("$option") ;;
      *) fail 2 "unexpected option '$option' for a test in tools/campaigns.txt; expected -DNAME=VALUE" ;;
    esac
  done
  ensure_needs_of_test "$files"
  prepare_tests
  build_stale guests shim campaigns java
  unlock_build
  export_test_command "$(modules_of "$files")"
  for file in $files; do
    run_junit "$file" "${options[*]}" "${filters[@]}" || exit
  done
  require_that_test_ran "$1"
)

# run_junit FILE JVM-OPTIONS FILTER...: runs a test class as pom.xml tells Surefire to, and puts its report in the same folder.
run_junit() (
  local class=${1#*/src/test/java/} common
  class=${class%.java}
  common=$(sed -n 's|.*<[a-z]*.jvm.options>\(.*\)<.*|\1|p' pom.xml)
  cd "${1%%/src/test/*}" || exit
  export VMFT_NATIVE=$VMFT_HOME/hypervisor/target/native VMFT_GUESTS=$GUESTS XDG_DATA_HOME=$PWD/target/data
  # shellcheck disable=SC2086  # options are words
  "$JAVA_HOME/bin/java" -ea $common $2 -DZstdTempFolder="$PWD/target" \
    -cp "$PWD/target/test-classes:$PWD/target/classes:$(<target/test-class-path)" org.junit.platform.console.ConsoleLauncher execute \
    --disable-banner --disable-ansi-colors --reports-dir=target/surefire-reports --select-class="${class//\//.}" "${@:3}"
)

# "NAME COMMAND-LINE" of each campaign, with one side of each {FULL|SHORT}.
campaign_lines() {
  local side=1
  [[ -z $SHORT ]] || side=2
  sed -E "/^[a-z]/!d; s/\{([^{|}]*)\|([^{|}]*)\}/\\$side/g" "$VMFT_HOME/tools/campaigns.txt"
}

# campaigns_named PATTERN...
campaigns_named() {
  local name pattern
  campaign_lines | while read -r name _; do
    for pattern in "$@"; do
      # shellcheck disable=SC2053  # a pattern
      if [[ $name == $pattern ]]; then echo "$name" && break; fi
    done
  done
}

# campaigns_that pending|passed|FAILED NAME...
campaigns_that() {
  list_campaigns "${@:2}" | awk -v result="$1" '$2 == result { print $1 }'
}

list_campaigns() {
  local name
  for name in "$@"; do
    printf '%-26s %s\n' "$name" "$(grep -s . "$CAMPAIGN_RESULTS/$name.result" || echo pending)"
  done
}
