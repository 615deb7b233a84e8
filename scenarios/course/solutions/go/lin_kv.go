// The workload lin-kv with CASPaxos (Rystsov 2018): each request is one round of
// Paxos that changes the value of its key. There is no leader and no log. The
// state is in memory, so this survives all faults of the network, but no crash.
package main

import (
	"strconv"
	"time"
)

type acceptor struct {
	promised, accepted int
	value              *int // nil: the key does not exist
}

type round struct {
	request  Message
	promises map[string]Body
	accepts  map[string]bool
	reply    Fields // set when `accept` has been sent
}

var (
	acceptors = map[int]acceptor{} // by key
	rounds    = map[int]*round{}   // by ballot
	newest    int                  // the highest ballot seen
)

func execute(value *int, body Body) (*int, Fields) {
	switch {
	case body.Type == "write":
		return body.Value, Fields{"type": "write_ok"}
	case value == nil:
		return nil, Fields{"type": "error", "code": 20}
	case body.Type == "read":
		return value, Fields{"type": "read_ok", "value": value}
	case *value != body.From:
		return value, Fields{"type": "error", "code": 22}
	}
	return &body.To, Fields{"type": "cas_ok"}
}

func sendToAll(body Fields) {
	for _, dest := range ids {
		send(dest, body)
	}
}

func begin(request Message) {
	number, _ := strconv.Atoi(id[1:])
	newest = (newest/1000+1)*1000 + number // no two nodes use the same ballot
	ballot := newest
	rounds[ballot] = &round{request, map[string]Body{}, map[string]bool{}, nil}
	sendToAll(Fields{"type": "prepare", "key": request.Body.Key, "ballot": ballot})
	time.AfterFunc(300*time.Millisecond, func() {
		lock.Lock()
		defer lock.Unlock()
		if r := rounds[ballot]; r != nil {
			code := 11
			if r.reply != nil {
				code = 0 // the request may still take effect
			}
			delete(rounds, ballot)
			reply(request, Fields{"type": "error", "code": code})
		}
	})
}

func vote(src string, body Body) {
	own := acceptors[body.Key]
	switch {
	case body.Ballot < own.promised:
		send(src, Fields{"type": "too_low", "ballot": own.promised})
	case body.Type == "prepare":
		acceptors[body.Key] = acceptor{body.Ballot, own.accepted, own.value}
		send(src, Fields{"type": "promise", "ballot": body.Ballot, "accepted": own.accepted, "value": own.value})
	default:
		acceptors[body.Key] = acceptor{body.Ballot, body.Ballot, body.Value}
		send(src, Fields{"type": "accepted", "ballot": body.Ballot})
	}
}

func (r *round) promised(src string, body Body) {
	r.promises[src] = body
	if r.reply != nil || 2*len(r.promises) <= len(ids) {
		return
	}
	last := body
	for _, promise := range r.promises {
		if promise.Accepted > last.Accepted {
			last = promise
		}
	}
	var value *int
	value, r.reply = execute(last.Value, r.request.Body)
	sendToAll(Fields{"type": "accept", "key": r.request.Body.Key, "ballot": body.Ballot, "value": value})
}

func main() {
	run(func(message Message) {
		body := message.Body
		if body.Ballot > newest {
			newest = body.Ballot
		}
		switch r := rounds[body.Ballot]; {
		case body.Type == "read" || body.Type == "write" || body.Type == "cas":
			begin(message)
		case body.Type == "prepare" || body.Type == "accept":
			vote(message.Src, body)
		case body.Type == "promise" && r != nil:
			r.promised(message.Src, body)
		case body.Type == "accepted" && r != nil:
			if r.accepts[message.Src] = true; 2*len(r.accepts) > len(ids) {
				delete(rounds, body.Ballot)
				reply(r.request, r.reply)
			}
		}
	})
}
