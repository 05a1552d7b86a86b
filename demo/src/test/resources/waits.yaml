# The web server of waits.sh
services:
  web:
    image: ./images:box
    command: busybox httpd -f -h /etc
    init: true
    environment: [VERSION]
    ports: ["80:80"]
    stop_grace_period: 2s
    deploy: {update_config: {order: "${ORDER}"}}
