# An order passes servers for amd64 in Go, Node.js and Python, and ends in PostgreSQL for riscv64.
services:
  proxy:
    image: ./images:caddy
    command: caddy reverse-proxy --from :80 --to counter:80
    ports: ["80:80"]
  counter:
    image: ./images:nodejs
    command: node /counter.js
    volumes: [./counter.js:/counter.js:ro]
  shop:
    image: ./images:python3-psycopg2
    command: python3 /app.py
    volumes: [./app.py:/app.py:ro]
    environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: example}
    depends_on: {db: {condition: service_healthy}}
  db:
    image: ./images:postgres
    environment: {POSTGRES_PASSWORD: example}
    healthcheck: {test: [CMD, pg_isready, --host=127.0.0.1, --username=postgres], start_period: 5m}
