package features_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/test/featuretest"
	"kith.example/test/sim"
)

// A partnerChat is a conversation with another member who can write to it.
type partnerChat struct {
	id      uint64
	partner entity.Caller
}

// createMixedChats gives c equal numbers of direct chats, groups and tribes' groups, each with a message.
// Every partner shows their bio only to acquaintances, which the members of an open tribe are not.
func (s *server) createMixedChats(c entity.Caller, n int) (all []partnerChat) {
	s.T.Helper()
	s.SetLimit("max_requests_per_day", n)
	var tribe uint64
	var owner entity.Caller
	for i := range n {
		chat := partnerChat{partner: caller(1, fmt.Sprint("partner", i))}
		do[*pb.ChangeProfileResponse](s, chat.partner, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: new("Pat"), Bio: new("hello")})
		do[*pb.SetPrivacyResponse](s, chat.partner, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_BIO, Audience: pb.Audience_ACQUAINTED})
		switch i % 3 {
		case 0:
			chat.id = s.OpenDirect(chat.partner, c)
		case 1:
			chat.id = s.CreateGroup(chat.partner)
			s.Join(c, chat.id)
		default:
			if i%30 == 2 {
				owner = chat.partner
				tribe = do[*pb.CreateTribeResponse](s, owner, "Tribes.Create", &pb.CreateTribeRequest{
					Name:       fmt.Sprint("choir ", i),
					Visibility: pb.Conversation_PUBLIC,
				}).ConversationId
				s.Join(c, tribe)
			}
			chat.id = do[*pb.CreateTribeGroupResponse](s, owner, "Tribes.CreateGroup",
				&pb.CreateTribeGroupRequest{TribeId: tribe, Name: "altos"}).ConversationId
			s.Join(chat.partner, tribe)
			s.Join(chat.partner, chat.id)
			s.Join(c, chat.id)
		}
		s.Send(chat.partner, chat.id, "hello")
		all = append(all, chat)
	}
	return all
}

// loopback presents the rows of s as the given number of stores.
func (s *server) loopback(stores int) *featuretest.Loopback {
	pol, _ := policy.Profile("dev")
	return &featuretest.Loopback{Stores: stores, Rows: s.Rows(), Env: entity.Env{Now: s.Now(), Policy: &pol, Incarnation: 1}}
}

// wantSameOnOneStore checks that a single store with the rows of s answers req with got.
func (s *server) wantSameOnOneStore(c entity.Caller, req proto.Message, got proto.Message) {
	s.T.Helper()
	call, _ := s.Registry.NewInternalCall(c, req)
	one := s.loopback(1)
	if want := s.Registry.Query(one.Rows, call, one.Env).Reply; !proto.Equal(got, want) {
		s.T.Errorf("%T on four stores = %v, want %v", req, got, want)
	}
}

func TestDialogs_ListAndSyncTakeFourRoundTrips(t *testing.T) {
	t.Parallel()
	for _, n := range []int{50, 500} {
		s := newShardedServer(t)
		alice := caller(1, "alice")
		chats := s.createMixedChats(alice, n)
		listed := 0
		for req, more := (&pb.ListDialogsRequest{People: true, Totals: true}), true; more; more = req.Cursor != "" {
			page := do[*pb.ListDialogsResponse](s, alice, "Dialogs.List", req)
			if got := s.Traffic().RoundTrips; got > 4 {
				t.Errorf("%d dialogs: List takes %d round trips, want at most 4", n, got)
			}
			s.wantSameOnOneStore(alice, req, page)
			listed = listed + len(page.Dialogs)
			req.Cursor = page.Cursor
		}
		req := &pb.SyncRequest{People: true}
		sync := func() (dialogs int) {
			for more := true; more; {
				page := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", req)
				if got := s.Traffic(); got.RoundTrips > 4 || len(page.Dialogs) == 0 && got.Batches > sim.Stores {
					t.Errorf("%d dialogs: syncing %d takes %+v, want at most 4 round trips, and one batch per store for none", n, len(page.Dialogs), got)
				}
				dialogs = dialogs + len(page.Dialogs)
				req.Token = page.Token
				more = page.More
			}
			return dialogs
		}
		full := sync()
		for _, c := range chats {
			s.Send(c.partner, c.id, "again")
		}
		if changed, empty := sync(), sync(); listed < n || full != listed || changed != n || empty != 0 {
			t.Errorf("%d dialogs: List returns %d, and the syncs %d, %d and %d", n, listed, full, changed, empty)
		}
	}
}

// The stores' revisions are a million apart. With one revision for all, a sync would miss or repeat the
// messages on the other stores.
func TestDialogs_SyncIsExactAcrossStores(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	alice := caller(1, "alice")
	rng := rand.New(rand.NewPCG(1, 2))
	chats := s.createMixedChats(alice, 35)
	_, token, _ := s.syncAll(alice, "", &pb.SyncRequest{})
	got := map[uint64][]uint64{}
	want := map[uint64][]uint64{}
	unread := uint64(len(chats))
	s.WithView(alice, func(v *entity.View) { user.Badge(v) })
	for i := range 100 {
		written := map[uint64]bool{}
		for j := 0; j < 3 && i < 60; j++ { // Messages also arrive between the pages of a sync.
			c := chats[rng.IntN(len(chats))]
			want[c.id] = append(want[c.id], s.Send(c.partner, c.id, "news"))
			written[c.id] = true
			unread = unread + 1
		}
		page := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: token, Limit: 2})
		for _, d := range page.Dialogs {
			if d.Reset_ || len(d.Events) == 0 {
				t.Errorf("page %d has %v, want new events", i, d)
			}
			for _, e := range d.Events {
				got[d.Dialog.ConversationId] = append(got[d.Dialog.ConversationId], e.Seq)
			}
		}
		token = page.Token
		asked := 0
		badge := uint64(0)
		s.WithView(alice, func(v *entity.View) { badge, asked = user.Badge(v) })
		if badge != unread || asked != len(written) || s.Traffic().RoundTrips != 1 {
			t.Errorf("badge = %d after %d queries and %+v, want %d after %d in one round trip", badge, asked, s.Traffic(), unread, len(written))
		}
	}
	if !maps.EqualFunc(got, want, slices.Equal) {
		t.Errorf("synced the messages of %d dialogs, want %d:\n%v\n%v", len(got), len(want), got, want)
	}
}

func TestDialogs_SyncTokenSurvivesSplits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	chats := s.createMixedChats(alice, 6)
	_, token, _ := s.syncAll(alice, "", &pb.SyncRequest{})
	if len(token) > 48 {
		t.Errorf("a single store's token has %d characters, want at most 48", len(token))
	}
	for _, pages := range [][]int{{2, 4}, {4, 64}, {64, 64}} { // The number of stores at each page.
		missed := map[uint64]uint64{}
		for _, c := range chats {
			missed[c.id] = s.Send(c.partner, c.id, "news")
		}
		for _, stores := range pages {
			page := s.loopback(stores).Query(t, s.Registry, s.Rows(), alice, &pb.SyncRequest{Token: token, Limit: 4}).(*pb.SyncResponse)
			for _, d := range page.Dialogs {
				if id := d.Dialog.ConversationId; len(d.Events) != 1 || d.Events[0].Seq != missed[id] {
					t.Errorf("%d stores: events = %v, want only seq %d", stores, d.Events, missed[id])
				}
				delete(missed, d.Dialog.ConversationId)
			}
			token = page.Token
		}
		if len(missed) > 0 {
			t.Errorf("%v stores: the sync missed %v", pages, missed)
		}
	}
}

// The user's own store answers the batch from a newer snapshot than the one that has the user's dialogs.
func TestDialogs_SyncKeepsChangesBetweenSnapshots(t *testing.T) {
	t.Parallel()
	older := newServer(t)
	newer := newServer(t)
	alice := caller(1, "alice")
	older.createGroups(alice, 1)
	added := newer.createGroups(alice, 2)[1]
	first := newer.loopback(4).Query(t, newer.Registry, older.Rows(), alice, &pb.SyncRequest{}).(*pb.SyncResponse)
	if got, _, _ := newer.syncAll(alice, first.Token, &pb.SyncRequest{}); len(got) != 1 || got[0].Dialog.ConversationId != added {
		t.Errorf("the next sync returns %v, want the group %d", got, added)
	}
}

func TestDialogs_SyncResetsForeignTokens(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ahead := newServer(t)
	alice := caller(1, "alice")
	s.createGroups(alice, 3)
	ahead.createGroups(alice, 4)
	restored := s.loopback(4)
	restored.Env.Incarnation++
	for _, limit := range []uint32{0, 1} { // After the last page, and between pages.
		tokenOf := func(stores *featuretest.Loopback, reg *entity.Registry) string {
			return stores.Query(t, reg, stores.Rows, alice, &pb.SyncRequest{Limit: limit}).(*pb.SyncResponse).Token
		}
		for origin, token := range map[string]string{
			"another server":      tokenOf(s.loopback(4), s.Registry.WithSecret(entity.Secret{1})),
			"another incarnation": tokenOf(restored, s.Registry),
			"a newer copy":        tokenOf(ahead.loopback(4), s.Registry),
		} {
			req := &pb.SyncRequest{Token: token}
			for _, got := range []*pb.SyncResponse{
				do[*pb.SyncResponse](s, alice, "Dialogs.Sync", req),
				s.loopback(4).Query(t, s.Registry, s.Rows(), alice, req).(*pb.SyncResponse),
			} {
				if !got.Reset_ || len(got.Dialogs) != 3 {
					t.Errorf("a token from %s: reset = %v with %d dialogs, want a reset with 3", origin, got.Reset_, len(got.Dialogs))
				}
			}
		}
	}
	for _, token := range []string{"AAAA", strings.Repeat("A", 3000)} {
		if _, err := s.Try(alice, "Dialogs.Sync", &pb.SyncRequest{Token: token}); err == nil || err.Code != entity.Invalid {
			t.Errorf("a token of %d characters: error = %v, want invalid", len(token), err)
		}
	}
}

// Feature scripts have too few users to expose every unbatched ask. The sharded server fails the test if a query asks
// in a loop or takes too many round trips.
func TestDialogs_QueriesBatchManyAuthors(t *testing.T) {
	t.Parallel()
	s := newShardedServer(t)
	alice := caller(1, "alice")
	tribe := s.createPublicTribe(caller(1, "owner"))
	group := do[*pb.CreateTribeGroupResponse](s, caller(1, "owner"), "Tribes.CreateGroup",
		&pb.CreateTribeGroupRequest{TribeId: tribe, Name: "altos"}).ConversationId
	s.Join(alice, tribe)
	s.Join(alice, group)
	var posts, threads []uint64
	for i := range 60 {
		author := caller(1, fmt.Sprint("author", i))
		do[*pb.ChangeProfileResponse](s, author, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: new("Singer")})
		s.Join(author, tribe)
		s.Join(author, group)
		s.Send(author, group, "rehearsal tonight")
		posts = append(posts, s.Send(author, tribe, "rehearsal tonight"))
		threads = append(threads, do[*pb.OpenThreadResponse](s, author, "Comments.Open", &pb.OpenThreadRequest{
			ConversationId: tribe,
			Seq:            posts[i],
		}).ConversationId)
		comment := s.Send(author, threads[i/4], "which rehearsal?")
		if i%7 == 0 {
			do[*pb.SetReminderResponse](s, alice, "Reminders.Set", &pb.SetReminderRequest{
				ConversationId: threads[i/4],
				Seq:            comment,
				At:             s.Now().AddDate(0, 0, 1).UnixMilli(),
			})
		}
	}
	s.Block(alice, caller(1, "author1"))
	s.Block(caller(1, "author58"), alice)
	for _, req := range []proto.Message{
		&pb.MissedOverviewRequest{},
		&pb.MissedRequest{ConversationId: threads[0], From: 1},
		&pb.ListRemindersRequest{},
		&pb.PushPeekRequest{ConversationId: tribe, Through: posts[59], Shown: posts[:5]},
		&pb.PushPeekRequest{ConversationId: threads[0], Shown: []uint64{2, 3, 4, 5}},
		&pb.ReadPassagesRequest{ConversationId: group},
		&pb.ReadPassagesRequest{ConversationId: tribe},
		&pb.ReadPassagesRequest{ConversationId: tribe, Seqs: posts},
		&pb.ReadPassagesRequest{ConversationId: tribe, Comments: true},
		&pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: "whihc rehearsal"}}, //nolint:misspell // A deliberate typo.
		&pb.SearchWithinRequest{ConversationId: tribe, Filter: &pb.SearchFilter{Words: "which"}},
		&pb.SearchMembersRequest{ConversationId: group, Words: "singer"},
		&pb.SearchNamesRequest{Words: "altos"},
	} {
		call, _ := s.Registry.NewInternalCall(alice, req)
		out, err := s.Call(call)
		if err != nil || out.Err != nil || proto.Size(out.Reply) == 0 {
			t.Fatalf("%T = %v, %v, %v; want results", req, out.Reply, out.Err, err)
		}
		t.Logf("%s: %+v, %d bytes", call.Method.Name, s.Traffic(), proto.Size(out.Reply))
		s.wantSameOnOneStore(alice, req, out.Reply)
	}
}
