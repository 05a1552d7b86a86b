#!/bin/bash
# example-client.sh EXAMPLE HOST [NOTE]: stores the note with the application's usual client, or prints all notes.
set -euo pipefail
host=$2 note=${3-}

web() {
  curl --silent --show-error --fail --noproxy '*' "$@"
}

mqtt() {
  if [[ -n $note ]]; then
    mosquitto_pub -h "$host" -q 2 --retain -t "notes/$note" -m "$note"
  else
    mosquitto_sub -h "$host" -t 'notes/#' -W 1 || (($? == 27)) # no message ends the list
  fi
}

# sql PORT
sql() {
  local statement='select * from notes'
  [[ -z $note ]] || statement="create table if not exists notes (note text); insert into notes values ('$note')"
  mariadb --no-defaults -h "$host" -P "$1" -u example -pexample example -e "$statement"
}

wordpress() {
  local site=(--connect-to "::$host:8081") url=http://localhost:8081 post
  if [[ -z $note ]]; then
    web "${site[@]}" "$url/"
    return
  fi
  web "${site[@]}" "$url/wp-admin/install.php?step=2" >/dev/null \
    -d 'weblog_title=Notes&user_name=example&admin_password=example&admin_password2=example&admin_email=example@example.com'
  post=$(printf '<member><name>%s</name><value>%s</value></member>' post_title "$note" post_status publish)
  post=$(printf '<param><value>%s</value></param>' 1 example example "<struct>$post</struct>")
  web "${site[@]}" "$url/xmlrpc.php" -H 'Content-Type: text/xml' \
    -d "<methodCall><methodName>wp.newPost</methodName><params>$post</params></methodCall>" | grep '<params>'
}

amqp() {
  /usr/bin/python3 - "$host" "$note" <<'END'
import pika, sys
host, note = sys.argv[1:]
with pika.BlockingConnection(pika.URLParameters(f"amqp://example:example@{host}")) as connection:
    channel = connection.channel()
    channel.queue_declare("notes", durable=True, arguments={"x-queue-type": "quorum"})
    if note:
        channel.confirm_delivery()
        channel.basic_publish("", "notes", note, mandatory=True)
    else:
        while body := channel.basic_get("notes")[2]:  # unacknowledged, so it stays
            print(body.decode())
END
}

mongodb() {
  /usr/bin/python3 - "$host" "$note" <<'END'
import pymongo, sys
host, note = sys.argv[1:]
notes = pymongo.MongoClient(host, journal=True).example.notes
if note:
    notes.insert_one({"note": note})
print(*notes.distinct("note"))
END
}

etcd() {
  if [[ -n $note ]]; then set -- put "notes/$note" "$note"; else set -- get --prefix notes/; fi
  no_proxy=$host ETCDCTL_API=3 etcdctl --endpoints "$host:2379" "$@"
}

case $1 in
  mosquitto) mqtt ;;
  mariadb) sql 3306 ;;
  mysql) sql 3307 ;;
  mongodb) mongodb ;;
  wordpress) wordpress ;;
  rabbitmq) amqp ;;
  etcd) etcd ;;
  django) web ${note:+-d "note=$note"} "$host:8082/notes/" ;;
  node-red) web ${note:+-d "note=$note"} "$host:1880/notes/" ;;
  dotnet) web ${note:+-d "note=$note"} "$host:8084/notes/" ;;
  musl) web "$host:8085/notes/$note" ;;
  nginx) web --insecure ${note:+-X PUT -d "$note"} "https://$host:8443/notes/$note" ;;
  tomcat) web ${note:+-d "note=$note"} "$host:8083/notes/" ;;
  *) echo "the example $1 has no client" >&2 && exit 2 ;;
esac
