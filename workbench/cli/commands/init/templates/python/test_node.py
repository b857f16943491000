"""Starts the node, and talks to it without a cluster."""

import json
import subprocess
import sys
import unittest


def talk(*bodies):
    """Sends requests to a new node n0 and returns its replies by msg_id. Its calls succeed, and every key holds 0."""
    init = {"type": "init", "node_id": "n0", "node_ids": ["n0"]}
    replies = {}
    node = subprocess.Popen([sys.executable, "node.py"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def send(src, body):
        print(json.dumps({"src": src, "dest": "n0", "body": body}), file=node.stdin, flush=True)

    try:
        for msg_id, request in enumerate([init, *bodies]):
            send("c1", {**request, "msg_id": msg_id})
            while msg_id not in replies:
                message = json.loads(node.stdout.readline())
                body = message["body"]
                if "in_reply_to" in body:
                    replies[body["in_reply_to"]] = body
                elif "msg_id" in body:
                    send(message["dest"], {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "value": 0})
    finally:
        node.kill()
        node.communicate()
    return replies


class NodeTest(unittest.TestCase):
    def test_echoes(self):
        self.assertEqual(talk({"type": "echo", "echo": "hello"})[1]["echo"], "hello")


if __name__ == "__main__":
    unittest.main()
