# shellcheck shell=bash disable=SC2016  # busybox sh has read -t; the servers expand their own variables
# The guest's servers for `vmft soak connections`, run through ssh. Each sends numbered lines; see OpenConnections.
export PATH=$PATH:/usr/lib/busybox

# Five lines a second. The client sends nothing, so read waits like sleep, but starts no process.
tick='n=1; while echo $n; do n=$((n + 1)); read -t 0.2 _; done'

serve() {
  nc -l -p "$1" -e sh -c "$2" &
}

mkfifo /tmp/uploaded
serve 7001 "$tick"
serve 7002 "($tick) | awk '{ for (i = 0; i < 50; i++) printf \"%-255d\\n\", ++n; fflush() }'"
serve 7003 "awk '\$0 != sprintf(\"%-255d\", NR) { print \"wrong: \" \$0; exit } { print NR } NR % 50 == 0 { fflush() }' >/tmp/uploaded"
serve 7004 'cat /tmp/uploaded'
serve 7005 cat
until [ "$(netstat -ltn | grep -c ':700[1-5] ')" = 5 ]; do sleep 0.1; done
eval "$tick"
