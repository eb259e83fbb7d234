package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// A sync page always has at least one dialog, which contains the last message twice, each time with its quote. The page
// must fit in a frame even with the largest message.
func TestFrames_LargestSyncFits(t *testing.T) {
	t.Parallel()
	for _, filler := range []string{"\x01", `"`, "\u2028"} {
		s := newServer(t)
		alice := caller(1, "alice")
		eve := caller(1, "eve")
		req := &pb.SendRequest{ConversationId: s.OpenDirect(alice, eve)}
		_, token, _ := s.syncAll(alice, "", &pb.SyncRequest{})
		for n := 24_500; req.Reply == nil; n -= 250 { // Find the longest message that is accepted.
			req.Content = customContent("x", strings.Repeat(filler, n))
			if sent, refused := s.Try(eve, "Messages.Send", req); refused == nil {
				req.Reply = &pb.Reply{Seq: sent.(*pb.SendResponse).Seq}
			}
		}
		do[*pb.SendResponse](s, eve, "Messages.Send", req)
		page, err := wire.AppendJSON(nil, do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: token}))
		if err != nil || len(page) > 160<<10 {
			t.Errorf("with %q a page has %d KiB (%v), want room for a draft and people, too", filler, len(page)>>10, err)
		}
	}
}

func TestFrames_JSONPageFits(t *testing.T) {
	t.Parallel()
	marked := pb.TextContent(strings.Repeat(`"`, 700))
	marked.GetText().Entities = slices.Repeat([]*pb.TextEntity{{Type: "b", Offset: 100, Length: 100}}, 100)
	for name, content := range map[string]*pb.Content{"control characters": pb.TextContent(strings.Repeat("\x01", 4096)), "entities": marked} {
		s := newServer(t)
		alice := caller(1, "alice")
		team := s.CreateGroup(alice)
		for range 60 {
			s.Try(alice, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: content})
		}
		page, err := wire.AppendJSON(nil, do[*pb.HistoryResponse](s, alice, "Messages.History", &pb.HistoryRequest{ConversationId: team, Limit: 60}))
		if err != nil || len(page) > 256<<10 {
			t.Errorf("with %s a page has %d KiB (%v), want at most 256", name, len(page)>>10, err)
		}
	}
}

func TestFrames_FriendsPageWithTagsFits(t *testing.T) {
	t.Parallel()
	const friends = 200
	s := newServer(t)
	alice := caller(1, "alice")
	do[*pb.SetFriendRulesResponse](s, alice, "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
	var tags []string
	for i := range 10 {
		tags = append(tags, strings.Repeat(string(rune('😀'+i)), 32))
	}
	for i := range friends {
		id := fmt.Sprint("friend", i)
		do[*pb.SendFriendResponse](s, caller(1, id), "Friends.SendRequest", &pb.SendFriendRequest{UserId: "alice"})
		do[*pb.TagFriendResponse](s, alice, "Friends.Tag", &pb.TagFriendRequest{UserId: id, Tags: tags})
	}
	listed := 0
	for req := (&pb.ListFriendsRequest{}); listed == 0 || req.Cursor != ""; {
		resp := do[*pb.ListFriendsResponse](s, alice, "Friends.List", req)
		if page, err := wire.AppendJSON(nil, resp); err != nil || len(page) > 256<<10 {
			t.Fatalf("a page has %d KiB (%v), want at most 256", len(page)>>10, err)
		}
		listed = listed + len(resp.Friends)
		req.Cursor = resp.Cursor
	}
	if listed != friends {
		t.Errorf("%d friends are listed, want %d", listed, friends)
	}
}
