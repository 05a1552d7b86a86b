"""A shop. POST /orders places an order for the item in the body, and GET /orders lists all orders."""

import json
import queue
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

import psycopg2

MAX_ITEM_BYTES = 200
idle_connections = queue.SimpleQueue()


def commit(statement, *values):
    """Return the statement's rows after its transaction has committed."""
    try:
        connection = idle_connections.get_nowait()
    except queue.Empty:
        connection = psycopg2.connect("")  # reads PGHOST, PGUSER and PGPASSWORD
    with connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        rows = cursor.fetchall() if cursor.description else []
    idle_connections.put(connection)
    return [{"id": number, "item": item} for number, item in rows]


class Shop(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1  # sends headers and body in one packet

    def do_GET(self):
        self.answer(200, lambda: commit("select id, item from orders order by id"))

    def do_POST(self):
        length = self.headers.get("Content-Length", "")
        if not length.isdecimal() or not 0 < int(length) <= MAX_ITEM_BYTES:
            return self.send_error(400, f"Expected an item of 1 to {MAX_ITEM_BYTES} bytes")
        item = self.rfile.read(int(length)).decode(errors="replace")
        if "\0" in item:
            return self.send_error(400, "Expected an item without NUL characters")
        self.answer(201, lambda: commit("insert into orders (item) values (%s) returning id, item", item)[0])

    def answer(self, status, work):
        if self.path != "/orders":
            return self.send_error(404, "Expected the path /orders")
        try:
            body = json.dumps(work()).encode() + b"\n"
        except psycopg2.Error as error:
            return self.send_error(503, explain=str(error))
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, *_):
        """Log only errors."""


class Server(ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


commit("create table if not exists orders (id bigserial primary key, item text not null)")
with Server(("", 8000), Shop) as server:
    print("the shop listens on port 8000", flush=True)
    server.serve_forever()
