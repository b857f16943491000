"""Starts the node as `glomers test` does, and talks to it."""

import json
import subprocess
import sys
import unittest


def talk(*bodies):
    """Sends requests to a new node n1 and returns its replies by msg_id."""
    init = {"type": "init", "node_id": "n1", "node_ids": ["n1", "n2"]}
    requests = [
        json.dumps({"src": "c1", "dest": "n1", "body": {**body, "msg_id": msg_id}})
        for msg_id, body in enumerate([init, *bodies])
    ]
    ended = subprocess.run([sys.executable, "node.py"], input="\n".join(requests), capture_output=True, text=True)
    replies = [json.loads(line)["body"] for line in ended.stdout.splitlines()]
    return {reply["in_reply_to"]: reply for reply in replies}


class NodeTest(unittest.TestCase):
    def test_echoes(self):
        self.assertEqual(talk({"type": "echo", "echo": "hello"})[1]["echo"], "hello")


if __name__ == "__main__":
    unittest.main()
