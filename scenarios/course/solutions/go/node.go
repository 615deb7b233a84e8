// Maelstrom's protocol for Go: one JSON message on each line.
//
//	go build -o broadcast node.go broadcast.go
package main

import (
	"bufio"
	"encoding/json"
	"log"
	"os"
	"sync"
)

// Body has the fields of all messages that these programs read.
type Body struct {
	Type     string
	MsgID    int      `json:"msg_id"`
	NodeID   string   `json:"node_id"`
	NodeIDs  []string `json:"node_ids"`
	Topology map[string][]string
	Message  int
	Values   []int
	Key      int
	From, To int
	Value    *int
	Ballot   int
	Accepted int
}

type Message struct {
	Src  string
	Body Body
}

// Fields is a body that is sent.
type Fields map[string]any

var (
	// Handlers and timers hold this lock.
	lock sync.Mutex
	id   string
	ids  []string
	out  = json.NewEncoder(os.Stdout)
)

func send(dest string, body Fields) {
	if err := out.Encode(Fields{"src": id, "dest": dest, "body": body}); err != nil {
		log.Fatal(err)
	}
}

func reply(request Message, body Fields) {
	body["in_reply_to"] = request.Body.MsgID
	send(request.Src, body)
}

func run(handle func(Message)) {
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var message Message
		if err := json.Unmarshal(lines.Bytes(), &message); err != nil {
			log.Fatal(err)
		}
		lock.Lock()
		if message.Body.Type == "init" {
			id, ids = message.Body.NodeID, message.Body.NodeIDs
			reply(message, Fields{"type": "init_ok"})
		} else {
			handle(message)
		}
		lock.Unlock()
	}
}
