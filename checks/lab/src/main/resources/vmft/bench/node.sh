#!/bin/sh
# The guest's shop in Node.js for 'vmft bench SERVICES'. Service.java describes the arguments.
set -e
host=${SERVER:-127.0.0.1}
case $1 in
  serve)
    echo "vmft: ready"
    exec /usr/lib/vmft/services/node/run "$2" "$host"
    ;;
  probe) wget -q -O /dev/null "http://$host:$2/" ;;
  load) wrk --threads 1 --connections "$3" --duration "$4" --timeout 60 "http://$host:$2/" ;;
esac
