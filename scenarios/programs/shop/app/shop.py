"""A shop with two bugs, which FIXED=yes corrects. Usage: shop.py migrate | api | worker"""
import contextlib
import http.server
import os
import sys
import time

import psycopg2
import redis

FIXED = os.environ.get("FIXED") == "yes"
queue = redis.Redis("queue", socket_timeout=2, socket_connect_timeout=1, decode_responses=True)


@contextlib.contextmanager
def transaction():
    connection = psycopg2.connect(host="db", user="postgres", sslmode="disable", gssencmode="disable", connect_timeout=2,
                                  keepalives_idle=1, keepalives_interval=1, keepalives_count=2, tcp_user_timeout=3000)
    with contextlib.closing(connection), connection, connection.cursor() as cursor:
        yield cursor


def migrate():
    with transaction() as sql:
        sql.execute("create table if not exists orders (id int primary key);"
                    "create table if not exists charges (id int);"
                    "create table if not exists shipments (id int primary key)")


class Orders(http.server.BaseHTTPRequestHandler):
    def do_PUT(self):
        order = int(self.path.rpartition("/")[2])
        with transaction() as sql:
            sql.execute("insert into orders values (%s) on conflict do nothing", [order])
            # Bug 1: a customer who gets no response tries again, and pays again.
            if sql.rowcount == 1 or not FIXED:
                sql.execute("insert into charges values (%s)", [order])
        time.sleep(0.1)  # the payment provider
        queue.lpush("jobs", order)
        self.send_response(204)
        self.end_headers()


def api():
    http.server.ThreadingHTTPServer(("0.0.0.0", 8000), Orders).serve_forever()


def worker():
    while True:
        if FIXED:
            order = queue.lindex("taken", 0) or queue.brpoplpush("jobs", "taken", timeout=1)
        else:
            # Bug 2: from here to the commit, only this process knows the job.
            _, order = queue.brpop("jobs", timeout=1) or (None, None)
        if order:
            time.sleep(0.1)  # the carrier
            with transaction() as sql:
                sql.execute("insert into shipments values (%s) on conflict do nothing", [order])
            queue.lrem("taken", 0, order)
            print("shipped", order)


if __name__ == "__main__":
    {"migrate": migrate, "api": api, "worker": worker}[sys.argv[1]]()
