# What usual images expect of Docker. Each service runs the function of its name in ./steps.
x-service: &service
  image: ./images:tools
  init: true
  restart: "no"
  command: busybox sh /steps
  volumes: ["./steps:/steps:ro"]
services:
  app:
    <<: *service
  client:
    <<: *service
    depends_on: [app]
    dns: 127.0.0.1
  vpn:
    <<: *service
    cap_add: [NET_ADMIN, NET_RAW]
    volumes: ["./steps:/steps:ro", "/lib/modules:/lib/modules:ro"]
    depends_on: {client: &completed {condition: service_completed_successfully}}
  capable:
    <<: *service
    user: nobody
    cap_add: [NET_ADMIN]
  daemon:
    <<: *service
    user: nobody
  collector:
    <<: *service
  checked:
    <<: *service
    healthcheck: {test: [CMD, busybox, sh, -c, "sleep 999 & echo $$! >>/children; wait"], interval: 1s, timeout: 300ms}
  flood:
    <<: *service
    depends_on: {vpn: *completed, capable: *completed, daemon: *completed, collector: *completed, checked: *completed}
  limited:
    <<: *service
    mem_limit: 24m
    depends_on: {flood: *completed}
  leak:
    <<: *service
    depends_on: {limited: &ended {condition: service_completed_successfully, required: false}}
  last:
    <<: *service
    depends_on: {leak: *ended}
