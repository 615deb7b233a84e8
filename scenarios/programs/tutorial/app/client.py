import socket
from wringer_client import serve

class Client:
    def __init__(self, server):
        self.stream = socket.create_connection((server, 7000), timeout=0.5).makefile("rw")

    def request(self, line):
        print(line, file=self.stream, flush=True)
        response = self.stream.readline()
        if not response:
            raise ConnectionError("the server closed the connection")
        return response.strip()

    def get(self, key):
        return self.request(f"GET {key}") or None

    def put(self, key, value):
        self.request(f"PUT {key} {value}")

serve(Client)
