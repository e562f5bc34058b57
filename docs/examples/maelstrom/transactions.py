"""A node for Maelstrom's workloads txn-list-append and txn-rw-register: the first node runs all transactions, and the
others forward theirs to it."""

import json
import sys

node, nodes, held, passed = None, [], {}, {}  # this node; all nodes; key: value; msg_id: how to answer
sent = 0


def send(dest, body):
    print(json.dumps({"src": node, "dest": dest, "body": body}), flush=True)


def transact(txn):
    """Executes a transaction's operations, and returns them with the values read."""
    done = []
    for op, key, value in txn:
        if op == "r":
            done.append([op, key, held.get(key)])
            continue
        held[key] = held.get(key, []) + [value] if op == "append" else value
        for peer in nodes[1:]:
            send(peer, {"type": "copy", "key": key, "value": held[key]})
        done.append([op, key, value])
    return done


for line in sys.stdin:
    message = json.loads(line)
    source, body = message["src"], message["body"]

    def reply(answer, source=source, to=body.get("msg_id")):
        send(source, {**answer, "in_reply_to": to})

    if body["type"] == "init":
        node, nodes = body["node_id"], body["node_ids"]
        reply({"type": "init_ok"})
    elif body["type"] == "copy":
        held[body["key"]] = body["value"]
    elif body["type"] == "txn":
        only_reads = all(op == "r" for op, _, _ in body["txn"])
        if node == nodes[0] or only_reads and "--reads=local" in sys.argv:  # the latter is a bug
            reply({"type": "txn_ok", "txn": transact(body["txn"])})
        else:
            sent += 1
            passed[sent] = reply
            send(nodes[0], {"type": "txn", "msg_id": sent, "txn": body["txn"]})
    elif "in_reply_to" in body:
        passed.pop(body["in_reply_to"])({"type": body["type"], "txn": body["txn"]})
    else:
        reply({"type": "error", "code": 10, "text": "not supported"})
