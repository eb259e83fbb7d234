package features_test

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A Step revokes as many messages as its limits allow, so batches end at different places under each policy.
func TestErasure_RevokesEachMessageOnce(t *testing.T) {
	t.Parallel()
	for _, limits := range []map[string]any{nil, minimumLimits} {
		s := newServer(t)
		s.SetLimits(limits)
		group, all := s.createGroupOfSize(2)
		owner, author := all[0], all[1]
		other := s.CreateGroup(owner)
		var want []uint64
		for i := range 600 {
			seq := s.Send(author, group, "canary")
			want = append(want, seq)
			switch i % 97 {
			case 0, 1:
				do[proto.Message](s, owner, "Reactions.React", &pb.ReactRequest{ConversationId: group, Seq: seq, Emoji: []string{"👍"}})
			case 20:
				do[proto.Message](s, owner, "Pins.Pin", &pb.PinRequest{ConversationId: group, Seq: seq})
			case 40:
				s.forwardTo(owner, group, other, seq)
			case 60:
				s.Send(owner, group, "survivor")
			}
		}
		s.DeleteAccount(author)

		var got []uint64
		var err *entity.Error
		for after, more := uint64(0), true; more && err == nil; {
			page := s.Registry.Replay(s.Rows(), entity.Conversation(1, group), owner, s.Policy(), after, 200)
			for _, e := range page.Events {
				if revoked, ok := e.Body.(*pb.MessageRevoked); ok {
					got = append(got, revoked.Seq)
				}
			}
			after = page.Through
			more = page.More
			err = page.Err
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("limits %v: an offline device is told of %d deletions (%v), want %d in order", limits, len(got), err, len(want))
		}
		if n := s.CountRowsWith("canary") + s.CountRows("Reaction") + s.CountRows("PinnedMessage") + s.verify("after the erasure"); n != 0 {
			t.Errorf("limits %v: %d rows of the messages remain", limits, n)
		}
		if got := s.CountRowsWith("survivor"); got != 6 {
			t.Errorf("limits %v: %d of the owner's messages remain, want 6", limits, got)
		}
	}
}
