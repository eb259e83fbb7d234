package features_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/test/sim"
)

// The sharded server caches results, and the single store computes them from the same rows.
func TestDialogs_CachedResultsEqualComputed(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	alice := caller(1, "alice")
	rng := rand.New(rand.NewPCG(1, 2))
	chats := s.createMixedChats(alice, 9)
	queries := []proto.Message{
		&pb.ListDialogsRequest{Totals: true, PinnedFirst: true, Limit: 5},
		&pb.ListDialogsRequest{Totals: true, Archived: true},
		&pb.ListDialogsRequest{Hidden: true},
		&pb.ListDialogsRequest{Requests: true},
		&pb.MissedOverviewRequest{},
		&pb.FrequentRequest{},
		&pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: "word1"}},
		&pb.SearchNamesRequest{Words: "word1"},
	}
	for range 300 {
		s.changeRandomChat(rng, alice, chats)
		req := queries[rng.IntN(len(queries))]
		call, _ := s.Registry.NewInternalCall(alice, req)
		out, err := s.Call(call)
		if err != nil || out.Err != nil {
			t.Fatalf("%T: %v, %v", req, err, out.Err)
		}
		s.wantSameOnOneStore(alice, req, out.Reply)
	}
}

// changeRandomChat makes a call that changes one of me's chats, unless it is rejected, or lets time pass.
func (s *server) changeRandomChat(rng *rand.Rand, me entity.Caller, chats []partnerChat) {
	chat := chats[rng.IntN(len(chats))]
	id := chat.id
	seq := 1 + rng.Uint64N(12)
	on := rng.IntN(3) == 0
	text := pb.TextContent(fmt.Sprint("word", rng.IntN(3)))
	changes := []struct {
		by     entity.Caller
		method string
		req    proto.Message
	}{
		{chat.partner, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: text}},
		{chat.partner, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: text}},
		{me, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: text}},
		{chat.partner, "Messages.Edit", &pb.EditRequest{ConversationId: id, Seq: seq, Content: text}},
		{chat.partner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: id, Seq: seq}},
		{me, "Messages.Delete", &pb.DeleteRequest{ConversationId: id, Seqs: []uint64{seq}}},
		{me, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: id, Seq: seq}},
		{me, "Dialogs.SetMuted", &pb.SetMutedRequest{ConversationId: id, Until: s.Now().Add(time.Minute).UnixMilli()}},
		{me, "Dialogs.SetArchived", &pb.SetArchivedRequest{ConversationId: id, Archived: on}},
		{me, "Dialogs.SetHidden", &pb.SetHiddenRequest{ConversationId: id, Hidden: on}},
		{me, "Dialogs.SetPinned", &pb.SetPinnedRequest{ConversationId: id, Place: rng.Uint32N(3)}},
		{chat.partner, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: new(text.GetText().Text)}},
		{chat.partner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, Name: new(text.GetText().Text)}},
		{me, "Groups.Leave", &pb.LeaveRequest{ConversationId: id}},
		{me, "Groups.Join", &pb.JoinRequest{ConversationId: id}},
		{me, "Groups.Join", &pb.JoinRequest{ConversationId: id}},
		{me, "Search.ForgetFrequent", &pb.ForgetFrequentRequest{ConversationId: id}},
	}
	i := rng.IntN(len(changes) + 1)
	if i == len(changes) {
		s.Wait(time.Duration(rng.IntN(3)) * time.Duration(rng.IntN(400)) * time.Hour)
		return
	}
	_, _ = s.Try(changes[i].by, changes[i].method, changes[i].req) // A rejected call changes nothing.
}

func TestBadge_KeepsCountOfUnavailableChats(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	alice := caller(1, "alice")
	chats := s.createMixedChats(alice, 20)
	wantBadge := func(when string, want int) {
		t.Helper()
		got := uint64(0)
		if out := s.WithView(alice, func(v *entity.View) { got, _ = user.Badge(v) }); out.Err != nil || got != uint64(want) {
			t.Errorf("%s: badge = %d (%v), want %d", when, got, out.Err, want)
		}
	}
	wantBadge("at first", len(chats))
	own := sim.StoreOf(alice.Ref().Shard())
	local := 0
	for _, c := range chats {
		s.Send(c.partner, c.id, "again")
		if storeOfChat(c.id) == own {
			local++
		}
	}
	s.Down = func(store int) bool { return store != own }
	wantBadge("while the other stores are down", len(chats)+local)
	s.Down = nil
	wantBadge("afterward", 2*len(chats))
}

// Dialogs that the user has left fill the first partition, and the only current one follows them.
func TestDialogs_ListBeyondLimitIsPartialAndComplete(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	left := s.CreateGroup(caller(1, "bob"))
	s.Join(alice, left)
	var tombstones []entity.Write
	s.Tamper = func(method string, out *entity.Outcome) {
		for _, w := range out.Writes {
			prefix, isDialog := bytes.CutSuffix(w.Key, pb.DialogKey{Conversation: left}.AppendTo(nil))
			for id := uint64(1); method == "Dialogs.Left" && isDialog && id <= user.MaxListedDialogs; id++ {
				tombstones = append(tombstones, entity.Write{Key: pb.DialogKey{Conversation: id}.AppendTo(bytes.Clone(prefix)), Val: w.Val})
			}
		}
	}
	do[*pb.LeaveResponse](s, alice, "Groups.Leave", &pb.LeaveRequest{ConversationId: left})
	s.Tamper = nil
	current := s.CreateGroup(alice)
	s.Send(alice, current, "hello")
	s.Rows().Commit(tombstones)

	if first := do[*pb.ListDialogsResponse](s, alice, "Dialogs.List", &pb.ListDialogsRequest{Totals: true}); !first.Partial {
		t.Errorf("the first page is %v, want it partial", first)
	}
	if got, pages := s.listAllDialogs(alice, &pb.ListDialogsRequest{}); len(got) != 1 || got[0].ConversationId != current || pages != 2 {
		t.Errorf("the list is %v in %d pages, want only %d in 2", got, pages, current)
	}
	if got, _, pages := s.syncAll(alice, "", &pb.SyncRequest{}); len(got) != 1 || got[0].Dialog.ConversationId != current || pages != 2 {
		t.Errorf("the sync has %v in %d pages, want only %d in 2", got, pages, current)
	}
}
