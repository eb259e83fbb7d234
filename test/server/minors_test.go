package server_test

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

func TestMinors_RemovalFromALargeGroupIsLive(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.ask_age=true", "tenants.demo.policy.large_above=2", "tenants.demo.policy.small_below=1")
	for user, age := range map[string]int{"ann": 30, "eve": 30, "mia": 17} {
		s.clientFor(t, user).call("Ages.Declare", `{"birth_date":%q,"country":"US"}`, time.Now().AddDate(-age, 0, 0).Format(time.DateOnly))
	}
	id := s.clientFor(t, "ann").call("Groups.Create", `{"request_id":"g","name":"Crowd","join_rule":"OPEN"}`).Field("conversation_id")
	for _, user := range []string{"eve", "mia"} {
		s.clientFor(t, user).call("Groups.Join", `{"conversation_id":%s}`, id)
	}
	s.AwaitSettled()
	owner, stranger, minor := s.connect(t, "ann", "phone"), s.connect(t, "eve", "phone"), s.connect(t, "mia", "phone")
	for _, device := range []*tcpDevice{owner, stranger, minor} {
		must(t, device.Subscribe(t.Context(), "c:"+id))
	}
	s.clientFor(t, "ann").call("Groups.Remove", `{"conversation_id":%s,"user_id":"mia"}`, id)
	for _, device := range []*tcpDevice{minor, owner} {
		if got := nextEvent[pb.MemberRemoved](t, s, device.events).UserId; got != "mia" {
			t.Errorf("removed %q, want mia", got)
		}
	}
	hole := s.Host.Registry.Signal(entity.Ref{}, time.Time{}, &pb.Hole{}).Type
	if got := servertest.Receive(t, stranger.events).Type; got != hole.Number {
		t.Errorf("an ordinary member got an event of type %#x, want a hole", got)
	}
}
