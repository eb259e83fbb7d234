package command

import (
	"strings"
	"testing"

	"kith.example/loadtest/exit"
)

func TestLoadSockets_LimitsUsersPerNode(t *testing.T) {
	t.Parallel()
	flags := loadFlags{together: true, nodes: 3}
	room, err := flags.capacity()
	must(t, err)
	if got, err := flags.perNode(3 * room); err != nil || got != room {
		t.Errorf("each node takes %d, %v; want %d", got, err, room)
	}
	if _, err := flags.perNode(3*room + 1); exit.Of(err) != exit.Machine {
		t.Errorf("one more gives %v, want the code %d", err, exit.Machine)
	}
}

func TestLoadSockets_RefusesMachineWithTooLittleMemory(t *testing.T) {
	t.Parallel()
	c := LoadSocketsCmd{Nodes: 1}
	c.Gateways = 58
	c.Processes = 53
	must(t, c.checkMemory(1_000_000, 23<<30))
	secure := c
	secure.TLS = true
	if err := secure.checkMemory(1_000_000, 23<<30); exit.Of(err) != exit.Machine {
		t.Errorf("with TLS, the error is %v", err)
	}
	err := c.checkMemory(1_000_000, 8<<30)
	if exit.Of(err) != exit.Machine || !strings.Contains(err.Error(), "use --connections 273408 or fewer") {
		t.Errorf("with 8 GiB, the error is %v", err)
	}
}
