import socketserver, threading
import storage

data = storage.load()
lock = threading.Lock()

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            command, key, *value = line.decode().split()
            with lock:
                if command == "PUT":
                    storage.save({**data, key: value[0]})
                    data[key] = value[0]
                response = data.get(key, "")
            self.wfile.write(response.encode() + b"\n")

socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("0.0.0.0", 7000), Handler).serve_forever()
