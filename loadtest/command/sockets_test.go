package command

import (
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
