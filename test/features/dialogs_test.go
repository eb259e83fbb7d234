package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A lookupCounter counts store lookups, regardless of how many rows each returns.
type lookupCounter struct {
	entity.Reader
	lookups int
}

func (r *lookupCounter) Get(key []byte) ([]byte, bool, error) {
	r.lookups++
	return r.Reader.Get(key)
}

func (r *lookupCounter) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	r.lookups++
	return r.Reader.Scan(lower, upper, reverse, yield)
}

// Dialogs.List needs up to four lookups per direct conversation: its dialog, its rows, the end of its log, and the other
// member if their key sorts before the viewer's. Sorting the dialogs and building the reply must share these lookups.
func TestDialogs_ListReadsDirectChatOnce(t *testing.T) {
	t.Parallel()
	const dialogs, looksEach = 40, 4
	s := newServer(t)
	ann := caller(1, "ann")
	for i := range dialogs {
		friend := caller(1, fmt.Sprint("friend", i))
		id := do[*pb.OpenDirectResponse](s, ann, "Directs.Open", &pb.OpenDirectRequest{UserId: friend.User}).ConversationId
		for range 3 {
			do[*pb.SendResponse](s, friend, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: pb.TextContent("hello")})
		}
	}
	call, refused := s.Registry.NewCall(s.Registry.ByName("Dialogs.List"), ann, &pb.ListDialogsRequest{Totals: true})
	if refused != nil {
		t.Fatal(refused)
	}
	pol, _ := policy.Profile("dev")
	rows := lookupCounter{Reader: s.Rows()}
	out := s.Registry.Query(&rows, call, entity.Env{Now: time.Now(), Policy: &pol})
	if list, ok := out.Reply.(*pb.ListDialogsResponse); !ok || len(list.Dialogs) != dialogs || list.Totals.Unread != 3*dialogs {
		t.Fatalf("the list is %v (%v), want %d dialogs with three unread messages each", out.Reply, out.Err, dialogs)
	}
	if most := looksEach*dialogs + 10; rows.lookups > most {
		t.Errorf("a list of %d dialogs looks for rows %d times, want %d at most", dialogs, rows.lookups, most)
	}
}

// Each page must load its users' profiles within the limit on asks per query. Together, the pages must include every
// user.
func TestDialogs_PagesIncludeAllProfilesWithinLimits(t *testing.T) {
	t.Parallel()
	const dialogs = 120
	s := newServer(t)
	s.SetLimit("max_requests_per_day", dialogs)
	ann := caller(1, "ann")
	for i := range dialogs {
		do[*pb.OpenDirectResponse](s, ann, "Directs.Open", &pb.OpenDirectRequest{UserId: fmt.Sprint("friend", i)})
	}
	pol, _ := policy.Profile("dev")
	policy.KeyOf("query_asks").Set(&pol, 200) // The minimum.
	ask := func(method string, req proto.Message) proto.Message {
		call, refused := s.Registry.NewCall(s.Registry.ByName(method), ann, req)
		if refused != nil {
			t.Fatal(refused)
		}
		out := s.Registry.Query(s.Rows(), call, entity.Env{Now: time.Now(), Policy: &pol})
		if out.Err != nil {
			t.Fatalf("%s: %v", method, out.Err)
		}
		return out.Reply
	}
	listed := map[string]bool{}
	synced := map[string]bool{}
	again := map[string]bool{}
	for list := (&pb.ListDialogsRequest{People: true}); ; {
		page := ask("Dialogs.List", list).(*pb.ListDialogsResponse)
		collectUserIDs(listed, page.People)
		list.Cursor = page.Cursor
		if list.Cursor == "" {
			break
		}
	}
	sync := &pb.SyncRequest{People: true}
	all := func(named map[string]bool) {
		for more := true; more; {
			page := ask("Dialogs.Sync", sync).(*pb.SyncResponse)
			collectUserIDs(named, page.People)
			sync.Token = page.Token
			more = page.More
		}
	}
	all(synced)
	for i := range dialogs { // Now each conversation is also asked whether it has changed.
		friend := caller(1, fmt.Sprint("friend", i))
		s.Send(friend, do[*pb.OpenDirectResponse](s, friend, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}).ConversationId, "hello")
	}
	all(again)
	if want := dialogs + 1; len(listed) != want || len(synced) != want || len(again) != want {
		t.Errorf("List names %d people, Sync %d and then %d, want %d", len(listed), len(synced), len(again), want)
	}
}

func collectUserIDs(all map[string]bool, people []*pb.PersonItem) {
	for _, p := range people {
		all[p.UserId] = true
	}
}

func TestDialogs_OrderSurvivesExpiryOfLastMessage(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	s.WaitAndSettle(time.Hour)
	s.Send(bob, ab, "stays")
	do[*pb.SetAutoDeleteResponse](s, alice, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: ab, Seconds: 60})
	s.Send(bob, ab, "goes")
	s.WaitAndSettle(time.Hour)
	if got := do[*pb.ListDialogsResponse](s, alice, "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs[0]; got.At < got.State.Last.At {
		t.Errorf("the dialog is at %d, want at least its last message's %d", got.At, got.State.Last.At)
	}
}

func TestDialogs_DraftHasMessageSizeLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	mark := []*pb.TextEntity{{Type: "link", Length: 1, Value: "https://" + strings.Repeat("x", 60<<10)}}
	if _, refused := s.Try(alice, "Dialogs.SetDraft", &pb.SetDraftRequest{ConversationId: s.CreateGroup(alice), Text: "a", Entities: mark}); refused == nil {
		t.Error("a draft of 60 KiB was stored, want a refusal")
	}
}

func TestDialogs_LastSkipsRevokedMessages(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	wantLast := func(want uint64) {
		t.Helper()
		list := p.run("bob", "Dialogs.List", "limit: 1").(*pb.ListDialogsResponse)
		if got := list.Dialogs[0].State.Last.GetSeq(); got != want {
			t.Errorf("the last message is %d, want %d", got, want)
		}
	}
	only := p.say("ann", p.group, "revoked")
	p.revoke(p.group, only)
	wantLast(only)

	kept := p.say("ann", p.group, "kept")
	for range 99 {
		p.revoke(p.group, p.say("ann", p.group, "revoked"))
	}
	wantLast(kept)
	beyondScan := p.say("ann", p.group, "revoked")
	p.revoke(p.group, beyondScan)
	wantLast(beyondScan)
}
