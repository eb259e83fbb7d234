package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
)

// Typing signals are limited in frequency, but the end of typing must always be shown.
func TestTyping_OnlyIdleEndsActivity(t *testing.T) {
	t.Parallel()
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	for number, name := range pb.Activity_name {
		activity := pb.Activity(number)
		if got := reg.ByName("Typing.Type").Ends(&pb.TypeRequest{Activity: activity}); got != (activity == pb.Activity_IDLE) {
			t.Errorf("%s ends a state: %v", name, got)
		}
	}
}

func TestTyping_HiddenFromBlockedUserInGroup(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	cid := s.SignUp("cid")
	group := s.CreateGroup(ann)
	s.Join(bob, group)
	s.Join(cid, group)
	s.Block(ann, bob)
	var heard []uint64
	s.OnEvent = func(e *entity.Event) { heard = append(heard, e.Audience.Users...) }
	do[*pb.TypeResponse](s, ann, "Typing.Type", &pb.TypeRequest{ConversationId: group})
	if slices.Contains(heard, bob.Number) || !slices.Contains(heard, cid.Number) {
		t.Errorf("%v see it, want %d and not %d", heard, cid.Number, bob.Number)
	}
}

func TestTyping_WorksInLargerGroupAfterClockIsSetBack(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	group := s.CreateGroup(ann)
	for i := range 20 {
		s.Join(s.SignUp(fmt.Sprint("user", i)), group)
	}
	s.Wait(-10 * time.Second)
	do[*pb.TypeResponse](s, ann, "Typing.Type", &pb.TypeRequest{ConversationId: group})
}
