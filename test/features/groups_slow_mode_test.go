package features_test

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

func TestGroups_SlowModeSpacesScheduledMessages(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, members := s.createGroupOfSize(2)
	owner, member := members[0], members[1]
	do[*pb.ChangeGroupResponse](s, owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: team, SlowModeSeconds: proto.Uint32(600)})
	texts := []string{"now", "one", "two", "three"}
	at := do[*pb.SendResponse](s, member, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: pb.TextContent(texts[0])}).At
	for _, text := range texts[1:] {
		do[*pb.ScheduleResponse](s, member, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: team, Content: pb.TextContent(text), At: at + 30_000})
	}
	s.WaitAndSettle(time.Minute)
	for i := range texts {
		if got := s.texts(owner, team); !slices.Equal(got, texts[:i+1]) {
			t.Fatalf("after %d intervals, got %q, want %q", i, got, texts[:i+1])
		}
		s.WaitAndSettle(10 * time.Minute)
	}
}
