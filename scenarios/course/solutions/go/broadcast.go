// The workload broadcast: tell the neighbours each value until they acknowledge it.
package main

import "time"

type set map[int]bool

var (
	values = set{}
	owed   = map[string]set{} // for each neighbour, the values that it has not acknowledged
)

func (s set) list() []int {
	all := make([]int, 0, len(s))
	for value := range s {
		all = append(all, value)
	}
	return all
}

func learn(value int, source string) {
	if values[value] {
		return
	}
	values[value] = true
	for neighbour, missing := range owed {
		if neighbour != source {
			missing[value] = true
		}
	}
}

func gossip() {
	for range time.Tick(100 * time.Millisecond) {
		lock.Lock()
		for neighbour, missing := range owed {
			if len(missing) > 0 {
				send(neighbour, Fields{"type": "gossip", "values": missing.list()})
			}
		}
		lock.Unlock()
	}
}

func main() {
	go gossip()
	run(func(message Message) {
		switch body := message.Body; body.Type {
		case "topology":
			for _, neighbour := range body.Topology[id] {
				owed[neighbour] = set{}
			}
			reply(message, Fields{"type": "topology_ok"})
		case "broadcast":
			learn(body.Message, message.Src)
			reply(message, Fields{"type": "broadcast_ok"})
		case "read":
			reply(message, Fields{"type": "read_ok", "messages": values.list()})
		case "gossip":
			for _, value := range body.Values {
				learn(value, message.Src)
			}
			send(message.Src, Fields{"type": "gossip_ok", "values": body.Values})
		case "gossip_ok":
			for _, value := range body.Values {
				delete(owed[message.Src], value)
			}
		}
	})
}
