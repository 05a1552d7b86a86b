#!/bin/sh
# MariaDB for 'vmft bench SERVICES', with the guest's settings. Service.java describes the arguments.
set -e
host=${SERVER:-127.0.0.1} port=$2

bench() {
  sysbench oltp_read_write --mysql-host="$host" --mysql-port="$port" --mysql-user=example --mysql-password="$PASSWORD" --mysql-db=example \
    --table-size=20000 --rand-type=uniform "$@"
}

case $1 in
  serve)
    echo "vmft: ready"
    VMFT_VOLUME=/tmp/volume exec /usr/lib/vmft/services/mariadb/run --bind-address="$host" --port="$port"
    ;;
  probe) mariadb-admin --no-defaults --host="$host" --port="$port" --skip-ssl ping ;;
  prepare) bench prepare ;;
  load) bench --threads="$3" --time=0 --events="$5" run ;;
esac
