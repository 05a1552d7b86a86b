# The services of updates.md
services:
  db:
    image: ./images:box
    command: busybox nc -ll -p 7000 -e busybox cat
    init: true
    ports: ["7000:7000"]
  web:
    image: ./images:box
    command: [busybox, sh, -c, '[ $$VERSION != broken ] || { echo out of order; exit 3; }; [ $$VERSION != mute ] || { echo never listens; exec busybox sleep 999; }; busybox sleep 1; exec busybox httpd -f -h /etc']
    init: true
    environment: [VERSION]
    ports: ["80:80"]
    volumes: ["./www:/www:ro", "./cert:/cert:ro"]
    secrets: [key]
    depends_on: [db]
    deploy: {update_config: {order: "${ORDER:-start-first}"}}
  more:
    image: ./images:box
    command: busybox httpd -f -h /etc
    init: true
    ports: ["81:80"]
    profiles: [more]
secrets:
  key: {file: ./secret}
