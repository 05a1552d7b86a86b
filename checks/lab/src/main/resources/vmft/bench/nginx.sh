#!/bin/sh
# nginx for 'vmft bench SERVICES', with the guest's settings and its page. Service.java describes the arguments.
set -e
address=${SERVER:-127.0.0.1}:$2
case $1 in
  serve)
    mkdir -p /var/log/nginx /var/lib/nginx
    sed -e "s/listen 80/listen $address/" -e 's|/var/www/html|/usr/share/nginx/html|' -e '/^user /d' -e 's/listen \[::][^;]*;//' \
      /usr/lib/vmft/services/nginx/nginx.conf >/tmp/nginx.conf
    echo "vmft: ready"
    exec nginx -c /tmp/nginx.conf
    ;;
  probe) wget -q -O /dev/null "http://$address/" ;;
  load) wrk --threads 1 --connections "$3" --duration "$4" --timeout 60 "${SCHEME:-http}://$address/" ;;
esac
