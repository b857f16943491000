package main

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

// talk sends requests to a new node n1 and returns its replies by msg_id.
func talk(t *testing.T, bodies ...Body) map[float64]Body {
	t.Helper()
	init := Body{"type": "init", "node_id": "n1", "node_ids": []string{"n1", "n2"}}
	var input strings.Builder
	for id, body := range append([]Body{init}, bodies...) {
		if err := json.NewEncoder(&input).Encode(message{"c1", "n1", with(body, Body{"msg_id": id})}); err != nil {
			t.Fatal(err)
		}
	}
	var output bytes.Buffer
	if err := newNode(&output).Run(strings.NewReader(input.String())); err != nil {
		t.Fatal(err)
	}
	replies := map[float64]Body{}
	for decoder := json.NewDecoder(&output); decoder.More(); {
		var reply message
		if err := decoder.Decode(&reply); err != nil {
			t.Fatal(err)
		}
		replies[reply.Body["in_reply_to"].(float64)] = reply.Body
	}
	return replies
}

func TestEchoes(t *testing.T) {
	if reply := talk(t, Body{"type": "echo", "echo": "hello"})[1]; reply["echo"] != "hello" {
		t.Errorf("expected hello, got %v", reply)
	}
}
