#!/usr/bin/env python3
"""The node. Fill in its handlers.

A handler receives the sender's name and the body of the request, and returns the body of the reply. Handlers run
concurrently, each in its own thread: guard shared state with a threading.Lock. They can use

    node.id, node.ids       the name of this node, and of all nodes
    node.send(dest, body)   sends a message such as {"type": "news", "value": 7}
    node.call(dest, body)   sends a request and returns the reply

A handler for "init" runs before all others. It may call a service, or start a background thread with daemon=True.
"""

from maelstrom import Node

node = Node()


@node.on("echo")
def echo(src, body):
    return {"echo": body["echo"]}


# glomers: each call
@node.on("sample")
def sample(src, body):
    # DESCRIPTION
    # Request: REQUEST
    # Reply:   REPLY
    return {"result": 0}


# glomers: end
if __name__ == "__main__":
    node.run()
