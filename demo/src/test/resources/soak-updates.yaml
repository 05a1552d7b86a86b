# The services of soak-updates.sh. web and api answer with the versions of their variable and of their file.
x-service: &service
  image: ./images:box
  init: true
  command: [busybox, nc, -ll, -p, "80", -e, busybox, sh, -c, 'echo $$VERSION $$(busybox cat /run/secrets/version)']
  environment: [VERSION]
  secrets: [version]
services:
  db:
    image: ./images:box
    init: true
    command: [busybox, nc, -ll, -p, "80", -e, busybox, sh, -c, 'read -r n && echo $$n >>/data/log && busybox sync && echo $$n']
    volumes: ["data:/data"]
    ports: ["7000:80"]
  api:
    <<: *service
    ports: ["7001:80"]
  web:
    <<: *service
    ports: ["7002:80"]
    deploy: {update_config: {order: start-first}}
secrets:
  version: {file: ./version}
volumes:
  data:
