package cluster

import (
	"fmt"
	"strconv"
	"strings"
)

// CheckSets returns an error that names the replica sets whose users and chats the gateway cannot serve.
func (g *Gateway) CheckSets() error {
	var down []string
	for _, c := range g.clients() {
		if c.state.Load() != clientConnected {
			down = append(down, "set "+strconv.Itoa(int(c.set)))
		}
	}
	if down != nil {
		return fmt.Errorf("the gateway cannot reach the leader of %s", strings.Join(down, ", "))
	}
	return nil
}
