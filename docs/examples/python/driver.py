"""A client of store.py, for sunder: it reads one call per line, and writes one reply per line.

Only the driver can know which errors prove that a call had no effect: a refused connection does, and a broken one
does not.
"""

import http.client
import json
import sys
import urllib.parse

connection = http.client.HTTPConnection(sys.argv[1])


def answer(call):
    method, body = ("GET", None) if call["op"] == "read" else ("PUT", json.dumps({"value": call["value"]}))
    connection.timeout = call["timeout_ms"] / 1000
    try:
        if connection.sock is None:
            connection.connect()
    except OSError as refused:
        return {"type": "fail", "error": str(refused)}
    try:
        connection.sock.settimeout(call["timeout_ms"] / 1000)
        connection.request(method, "/" + urllib.parse.quote(call["key"], safe=""), body)
        response = connection.getresponse()
        content = json.loads(response.read())
    except (OSError, http.client.HTTPException, ValueError) as broken:
        connection.close()  # the next call reconnects
        return {"type": "info", "error": repr(broken)}
    if response.status in (200, 404):
        return {"type": "ok", "value": content.get("value")}
    return {"type": "fail" if response.status == 503 else "info", "error": f"status {response.status}"}


print(json.dumps({"type": "ready"}), flush=True)
for line in sys.stdin:
    asked = json.loads(line)
    print(json.dumps({"id": asked["id"], **answer(asked)}), flush=True)
