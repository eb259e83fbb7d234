package features_test

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/sim"
)

// TestDirects_BlockLooksLikeSilence makes the same calls on two servers, where bob has blocked either ann or another
// user. Ann must get identical results in their direct conversation.
func TestDirects_BlockLooksLikeSilence(t *testing.T) {
	t.Parallel()
	quiet, blocked := observeAfterBlock(t, "cat"), observeAfterBlock(t, "ann")
	if len(quiet) != len(blocked) {
		t.Fatalf("ann gets %d answers, and %d if bob has blocked her", len(quiet), len(blocked))
	}
	for i := range quiet {
		if quiet[i] != blocked[i] {
			t.Errorf("ann notices the block:\n%s\nif bob is only quiet:\n%s", blocked[i], quiet[i])
		}
	}
}

// observeAfterBlock returns ann's replies and events after bob has blocked the given user.
func observeAfterBlock(t *testing.T, blocks string) (all []string) {
	s := newServer(t)
	s.SetLimits(clearingPolicy)
	ann, bob := caller(1, "ann"), caller(1, "bob")
	id := s.OpenDirect(ann, bob)
	s.Send(ann, id, "one")
	s.Send(bob, id, "two")
	s.Send(ann, id, "three")
	do[*pb.MarkReadResponse](s, bob, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: id, Seq: 4})
	device := do[*pb.SyncResponse](s, ann, "Dialogs.Sync", &pb.SyncRequest{})
	do[*pb.BlockResponse](s, bob, "Privacy.Block", &pb.BlockRequest{UserId: blocks})
	sync := &pb.SyncRequest{Token: device.Token}
	for _, c := range []struct {
		method string
		req    proto.Message
	}{
		{"Dialogs.Sync", sync},
		{"Dialogs.List", &pb.ListDialogsRequest{Totals: true}},
		{"Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}},
		{"Receipts.Readers", &pb.ReadersRequest{ConversationId: id, Seq: 4}},
		{"Messages.Send", &pb.SendRequest{ConversationId: id, Content: pb.TextContent("four")}},
		{"Messages.Send", &pb.SendRequest{ConversationId: id, Content: pb.TextContent("five"), Reply: &pb.Reply{Seq: 3}}},
		{"Messages.Edit", &pb.EditRequest{ConversationId: id, Seq: 4, Content: pb.TextContent("THREE")}},
		{"Messages.Revoke", &pb.RevokeRequest{ConversationId: id, Seq: 2}},
		{"Messages.Forward", &pb.ForwardRequest{ConversationId: id, ToConversationId: id, Seqs: []uint64{4}}},
		{"Reactions.React", &pb.ReactRequest{ConversationId: id, Seq: 3, Emoji: []string{"👎"}}},
		{"Reactions.List", &pb.ListReactionsRequest{ConversationId: id, Seqs: []uint64{3}}},
		{"Pins.Pin", &pb.PinRequest{ConversationId: id, Seq: 3}},
		{"Pins.List", &pb.ListPinsRequest{ConversationId: id}},
		{"Typing.Type", &pb.TypeRequest{ConversationId: id}},
		{"Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: id, Seq: 5}},
		{"Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: id, Seconds: 86400}},
		{"Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: id, On: true}},
		{"Modes.SetDiscreet", &pb.SetDiscreetRequest{ConversationId: id, On: true}},
		{"Typing.Type", &pb.TypeRequest{ConversationId: id}},
		{"Dialogs.List", &pb.ListDialogsRequest{}},
		{"Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: id}},
		{"Messages.Delete", &pb.DeleteRequest{ConversationId: id, Seqs: []uint64{3}}},
		{"Groups.InviteAll", &pb.InviteAllRequest{ConversationId: id, Via: id}},
		{"Messages.History", &pb.HistoryRequest{ConversationId: id}},
		{"Dialogs.Sync", sync},
		{"Directs.Clear", &pb.ClearDirectRequest{ConversationId: id}},
		{"Messages.History", &pb.HistoryRequest{ConversationId: id}},
		{"Dialogs.Sync", sync},
		{"Directs.Decline", &pb.DeclineDirectRequest{ConversationId: id}},
		{"Dialogs.List", &pb.ListDialogsRequest{}},
	} {
		all = append(all, s.observeCall(ann, c.method, c.req))
	}
	return all
}

// observeCall makes a call and returns the reply, events and signals that the caller receives.
func (s *server) observeCall(c entity.Caller, method string, req proto.Message) string {
	s.T.Helper()
	call, refused := s.Registry.NewCall(s.Registry.ByName(method), c, proto.Clone(req))
	if refused != nil {
		s.T.Fatalf("%s: %v", method, refused)
	}
	out, err := s.Call(call)
	if err != nil {
		s.T.Fatalf("%s: %v", method, err)
	}
	if synced, ok := out.Reply.(*pb.SyncResponse); ok {
		synced.Token = "" // The token contains the revision, which depends on all users' commits.
	}
	received := entity.Outcome{Reply: out.Reply, Err: out.Err}
	for _, e := range out.Events {
		received.Events = append(received.Events, receivedBy(c, e)...)
	}
	for _, e := range out.Signals {
		received.Signals = append(received.Signals, receivedBy(c, e)...)
	}
	return fmt.Sprint(method, ": ", sim.Format(received))
}

// receivedBy returns an event without its other recipients, or nothing if the user does not receive it.
func receivedBy(c entity.Caller, e *entity.Event) []*entity.Event {
	if !slices.Contains(e.Audience.Users, c.Number) {
		return nil
	}
	own := *e
	own.Audience = &entity.Audience{Users: []uint64{c.Number}}
	return []*entity.Event{&own}
}

func TestDirects_UserCreatedLaterHasDialog(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("create_users", false)
	alice := s.SignUp("alice")
	s.Try(alice, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"})
	bob := s.SignUp("bob")
	s.Send(alice, do[*pb.OpenDirectResponse](s, alice, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId, "welcome")
	if got := do[*pb.SyncResponse](s, bob, "Dialogs.Sync", &pb.SyncRequest{}).Dialogs; len(got) != 1 {
		t.Errorf("bob has %d dialogs, want 1", len(got))
	}
}
