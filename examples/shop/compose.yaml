# A web application and its database. They share one machine, so they fail over together.
#
#   examples/shop/build-images
#   ./vmft up shop --file examples/shop/compose.yaml --detach
#   curl --retry 10 --retry-all-errors localhost:8080/orders    # Python takes some seconds to start
#   curl --data teapot localhost:8080/orders
#   SHOP_RELEASE=1 ./vmft up shop --file examples/shop/compose.yaml --detach    # an update that no client notices
services:
  web:
    image: ${IMAGES:-./images}:python
    command: python3 /shop/app.py
    init: true
    volumes:
      - ./app.py:/shop/app.py:ro
    environment:
      PGHOST: db
      PGUSER: ${SHOP_USER:-postgres}
      PGPASSWORD: ${SHOP_PASSWORD:-example}
      RELEASE: ${SHOP_RELEASE:-0}
    ports:
      - "8080:8000"
    depends_on:
      db:
        condition: service_healthy
    deploy:
      update_config:
        order: start-first
    restart: unless-stopped

  db:
    image: ${IMAGES:-./images}:postgres
    environment:
      POSTGRES_PASSWORD: ${SHOP_PASSWORD:-example}
    volumes:
      - orders:/var/lib/postgresql
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1, --username=postgres]
      interval: 3s
      timeout: 10s
      retries: 10
      start_period: 5m
    restart: unless-stopped

volumes:
  orders:
