// The node. Fill in its handlers.
//
// Handlers run concurrently, each in its own goroutine: guard shared state with a sync.Mutex. They can use
//
//	node.ID, node.IDs               the name of this node, and of all nodes
//	node.Send(dest, body)           sends a message such as Body{"type": "news", "value": 7}
//	node.Call(dest, body, timeout)  sends a request and returns the reply
//
// A handler for "init" runs before all others. It may call a service, or start a goroutine for background work.
package main

import (
	"io"
	"log"
	"os"
)

func newNode(output io.Writer) *Node {
	node := NewNode(output)

	node.Handle("echo", func(src string, body Body) (Body, error) {
		return Body{"echo": body["echo"]}, nil
	})

	// glomers: each call
	// DESCRIPTION
	// Request: REQUEST
	// Reply:   REPLY
	node.Handle("sample", func(src string, body Body) (Body, error) {
		return Body{"result": 0}, nil
	})

	// glomers: end
	return node
}

func main() {
	if err := newNode(os.Stdout).Run(os.Stdin); err != nil {
		log.Fatal(err)
	}
}
