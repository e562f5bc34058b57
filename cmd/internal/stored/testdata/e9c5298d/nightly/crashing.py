"""A correct store of one node. Its first process prints a panic of Go at the 50th request, and exits."""

import http.server
import json
import os
import sys
import threading

PANIC = """panic: runtime error: invalid memory address or nil pointer dereference
[signal SIGSEGV: segmentation violation code=0x1 addr=0x10 pc=0x6a2e89]

goroutine 41 [running]:
example.com/store/kv.(*Store).Get(0xc00002907b, 0x29)
\texample.com/store/kv/store.go:40 +0x55
example.com/store/server.(*Server).serve(0xc00002907c, 0x2a)
\texample.com/store/server/server.go:57 +0x56
"""

address, data = sys.argv[1:3]
os.makedirs(data, exist_ok=True)
log = open(os.path.join(data, "log"), "a+")
log.seek(0)
values = dict(json.loads(line) for line in log)
restarted, requests, lock = bool(values), 0, threading.Lock()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self):
        global requests
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        with lock:
            requests += 1
            if requests == 50 and not restarted:
                print(PANIC, end="", file=sys.stderr, flush=True)
                os._exit(2)
            if self.command == "PUT":
                values[self.path] = body
                print(json.dumps([self.path, body]), file=log, flush=True)
            answer = values.get(self.path, "").encode()
        self.send_response(200 if answer else 404)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_PUT = do_GET

    def log_message(self, *_):
        pass


host, port = address.rsplit(":", 1)
http.server.ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
