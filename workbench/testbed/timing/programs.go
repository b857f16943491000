// Nodes with a bug that needs bad luck, as in programs.mjs. Built together with maelstrom.go of `glomers init`.
package main

import (
	"fmt"
	"log"
	"os"
	"sync"
	"time"
)

var (
	node  = NewNode(os.Stdout)
	mutex sync.Mutex
)

// Logs a cause that took until now. Without a beginning, it took no time.
func cause(about any, began ...time.Time) {
	now := time.Now()
	took := int64(0)
	for _, from := range began {
		took = now.Sub(from).Milliseconds()
	}
	fmt.Fprintf(os.Stderr, "cause %v %d %d\n", about, now.UnixMilli(), took)
}

func every(pause time.Duration, do func()) {
	node.Handle("init", func(string, Body) (Body, error) {
		go func() {
			for {
				time.Sleep(pause)
				do()
			}
		}()
		return nil, nil
	})
}

// The reply to a list also takes those values off it that came meanwhile.
func broadcastReply() {
	known := map[any]time.Time{}
	pending := map[string][]any{}
	learn := func(values []any, from string) {
		mutex.Lock()
		defer mutex.Unlock()
		for _, value := range values {
			if _, isKnown := known[value]; isKnown {
				continue
			}
			known[value] = time.Now()
			for _, to := range node.IDs {
				if to != node.ID && to != from {
					pending[to] = append(pending[to], value)
				}
			}
		}
	}
	node.Handle("topology", func(string, Body) (Body, error) { return nil, nil })
	node.Handle("broadcast", func(_ string, body Body) (Body, error) {
		learn([]any{body["message"]}, "")
		return nil, nil
	})
	node.Handle("share", func(src string, body Body) (Body, error) {
		learn(body["values"].([]any), src)
		return nil, nil
	})
	node.Handle("read", func(string, Body) (Body, error) {
		mutex.Lock()
		defer mutex.Unlock()
		messages := []any{}
		for value := range known {
			messages = append(messages, value)
		}
		return Body{"messages": messages}, nil
	})
	every(500*time.Millisecond, func() {
		for _, to := range node.IDs {
			mutex.Lock()
			values := pending[to]
			mutex.Unlock()
			if len(values) == 0 {
				continue
			}
			if _, err := node.Call(to, Body{"type": "share", "values": values}, time.Second); err != nil {
				continue
			}
			mutex.Lock()
			for _, value := range pending[to][len(values):] {
				cause(value, known[value])
			}
			pending[to] = nil
			mutex.Unlock()
		}
	})
}

// What was added while the total is being stored is lost.
func counterTimer() {
	fresh, total, storing := 0.0, 0.0, false
	node.Handle("add", func(_ string, body Body) (Body, error) {
		mutex.Lock()
		defer mutex.Unlock()
		fresh += body["delta"].(float64)
		if storing && body["delta"] != 0.0 {
			cause(`"*"`)
		}
		return nil, nil
	})
	node.Handle("read", func(string, Body) (Body, error) {
		mutex.Lock()
		defer mutex.Unlock()
		return Body{"value": total + fresh}, nil
	})
	every(700*time.Millisecond, func() {
		mutex.Lock()
		stored := fresh
		storing = true
		mutex.Unlock()
		time.Sleep(4 * time.Millisecond)
		mutex.Lock()
		defer mutex.Unlock()
		storing = false
		total += stored
		fresh = 0
	})
}

// The offset is chosen before the record is stored.
func logOffset() {
	logs := map[string][]any{}
	chosen := map[string]int{}
	node.Handle("send", func(_ string, body Body) (Body, error) {
		key := body["key"].(string)
		mutex.Lock()
		offset := len(logs[key])
		if chosen[key] == offset+1 {
			cause(`"*"`)
		}
		chosen[key] = offset + 1
		mutex.Unlock()
		time.Sleep(time.Millisecond)
		mutex.Lock()
		defer mutex.Unlock()
		logs[key] = append(logs[key][:offset:offset], body["msg"])
		return Body{"offset": offset}, nil
	})
	node.Handle("poll", func(_ string, body Body) (Body, error) {
		mutex.Lock()
		defer mutex.Unlock()
		all := Body{}
		for key, from := range body["offsets"].(map[string]any) {
			found := []any{}
			for offset := int(from.(float64)); offset < len(logs[key]); offset++ {
				found = append(found, []any{offset, logs[key][offset]})
			}
			all[key] = found
		}
		return Body{"msgs": all}, nil
	})
	node.Handle("commit_offsets", func(string, Body) (Body, error) { return nil, nil })
	node.Handle("list_committed_offsets", func(string, Body) (Body, error) { return Body{"offsets": Body{}}, nil })
}

// A compare-and-set reads, waits and writes. The first node has the store.
func kvCas() {
	store := map[any]any{}
	busy := map[any]bool{}
	write := func(key, value any) {
		if busy[key] {
			cause(`"*"`)
		}
		store[key] = value
	}
	serve := func(name string, answer Handler) {
		node.Handle(name, func(src string, body Body) (Body, error) {
			if node.ID != node.IDs[0] {
				return node.Call(node.IDs[0], body, time.Second)
			}
			mutex.Lock()
			defer mutex.Unlock()
			return answer(src, body)
		})
	}
	serve("read", func(_ string, body Body) (Body, error) {
		if store[body["key"]] == nil {
			return nil, Error{20, "no such key"}
		}
		return Body{"value": store[body["key"]]}, nil
	})
	serve("write", func(_ string, body Body) (Body, error) {
		write(body["key"], body["value"])
		return nil, nil
	})
	serve("cas", func(_ string, body Body) (Body, error) {
		key := body["key"]
		if store[key] == nil {
			return nil, Error{20, "no such key"}
		}
		if store[key] != body["from"] {
			return nil, Error{22, "another value"}
		}
		if busy[key] {
			cause(`"*"`)
		}
		busy[key] = true
		mutex.Unlock()
		time.Sleep(2 * time.Millisecond)
		mutex.Lock()
		busy[key] = false
		write(key, body["to"])
		return nil, nil
	})
}

func main() {
	bugs := map[string]func(){
		"broadcast-reply": broadcastReply, "counter-timer": counterTimer, "log-offset": logOffset, "kv-cas": kvCas,
	}
	bugs[os.Args[1]]()
	if err := node.Run(os.Stdin); err != nil {
		log.Fatal(err)
	}
}
