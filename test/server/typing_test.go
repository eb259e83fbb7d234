package server_test

import (
	"fmt"
	"testing"
	"time"

	"kith/actors/pb"
)

func TestTyping_IsSampledInLargerGroups(t *testing.T) {
	t.Parallel()
	const typists, burst = 20, 6
	s := startServer(t, t.TempDir())
	var group struct {
		ID uint64 `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Groups.Create", `{"name":"Club","join_rule":"OPEN"}`, &group)
	callAll := func(method string) {
		for i := range typists {
			s.MustCall(t, fmt.Sprint("user", i), method, fmt.Sprintf(`{"conversation_id":%d}`, group.ID), &struct{}{})
		}
	}
	callAll("Groups.Join")
	ann, began := s.connect(t, "ann", "phone"), time.Now()
	callAll("Typing.Type")
	limit := burst + int(time.Since(began)/time.Second)
	s.MustCall(t, "user0", "Typing.Type", fmt.Sprintf(`{"conversation_id":%d,"activity":"IDLE"}`, group.ID), &struct{}{})
	got := 0
	for nextEvent[pb.Typed](t, s, ann.signals).Activity != pb.Activity_IDLE {
		got++
	}
	if got < burst || got > limit {
		t.Errorf("got %d indicators, want %d to %d", got, burst, limit)
	}
}
