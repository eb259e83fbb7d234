package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// createGroups creates groups that alice owns.
func (s *server) createGroups(alice entity.Caller, n int) []uint64 {
	s.T.Helper()
	var all []uint64
	for range n {
		all = append(all, s.CreateGroup(alice))
	}
	return all
}

// listAllDialogs reads a list of dialogs page by page.
func (s *server) listAllDialogs(who entity.Caller, req *pb.ListDialogsRequest) (all []*pb.DialogItem, pages int) {
	s.T.Helper()
	for {
		resp := do[*pb.ListDialogsResponse](s, who, "Dialogs.List", req)
		all = append(all, resp.Dialogs...)
		pages = pages + 1
		req.Cursor = resp.Cursor
		if req.Cursor == "" {
			return all, pages
		}
	}
}

// syncAll reads a sync page by page, and returns the token for the next one.
func (s *server) syncAll(who entity.Caller, token string, req *pb.SyncRequest) (all []*pb.SyncedDialog, next string, pages int) {
	s.T.Helper()
	req.Token = token
	for {
		resp := do[*pb.SyncResponse](s, who, "Dialogs.Sync", req)
		all = append(all, resp.Dialogs...)
		pages = pages + 1
		req.Token = resp.Token
		if !resp.More {
			return all, resp.Token, pages
		}
	}
}

func TestDialogs_LongListIsCompleteAndOrdered(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	all := s.createGroups(alice, 450)
	for i, id := range all {
		if i%3 == 0 {
			s.Send(alice, id, "hello")
		}
	}
	check := func(name string, req *pb.ListDialogsRequest) {
		t.Helper()
		got, _ := s.listAllDialogs(alice, req)
		seen := map[uint64]bool{}
		turns := 0
		for i, item := range got {
			if seen[item.ConversationId] {
				t.Errorf("%s: %d is listed twice", name, item.ConversationId)
			}
			seen[item.ConversationId] = true
			if i > 0 && item.At > got[i-1].At {
				turns++
			}
		}
		if len(got) != len(all) || turns != 0 {
			t.Errorf("%s: %d dialogs in %d parts, want %d in one", name, len(got), turns+1, len(all))
		}
	}
	check("default limits", &pb.ListDialogsRequest{Limit: 70})
	pol, _ := policy.Profile("dev")
	entity.QueryAsks.Set(&pol, 200)
	s.SetPolicy(pol)
	check("few questions", &pb.ListDialogsRequest{Limit: 70, Totals: true})
	entity.PageItems.Set(&pol, 1000)
	s.SetPolicy(pol)
	check("pages larger than the questions", &pb.ListDialogsRequest{})
	pol, _ = policy.Profile("dev")
	entity.StepReads.Set(&pol, 2000)
	s.SetPolicy(pol)
	check("few reads", &pb.ListDialogsRequest{})
}

func TestDialogs_SyncResetsOnlyIfExpiredLastChangeWasMissed(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	group := s.CreateGroup(alice)
	seq := s.Send(alice, group, "oops")
	_, behind, _ := s.syncAll(alice, "", &pb.SyncRequest{})
	do[*pb.RevokeResponse](s, alice, "Messages.Revoke", &pb.RevokeRequest{ConversationId: group, Seq: seq})
	_, current, _ := s.syncAll(alice, "", &pb.SyncRequest{})
	s.Wait(2 * entity.RecoveryWindow.Of(s))
	if got := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: behind}).Dialogs; len(got) != 1 || !got[0].Reset_ {
		t.Errorf("a device that missed the change got %v, want a reset", got)
	}
	s.Send(alice, group, "news")
	if got := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: current}).Dialogs; len(got) != 1 || len(got[0].Events) != 1 {
		t.Errorf("a device that has the change got %v, want the new message", got)
	}
}

func TestDialogs_SyncReturnsEachOnce(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	all := s.createGroups(alice, 1100)
	pol, _ := policy.Profile("dev")
	entity.QueryAsks.Set(&pol, 200)
	entity.StepReads.Set(&pol, 2000)
	s.SetPolicy(pol)
	got, token, pages := s.syncAll(alice, "", &pb.SyncRequest{})
	if len(got) != len(all) || pages < 11 {
		t.Errorf("the first sync has %d dialogs in %d pages, want %d in 11", len(got), pages, len(all))
	}
	for _, i := range []int{3, 700, 1099} {
		s.Send(alice, all[i], "hello")
	}
	got, token, _ = s.syncAll(alice, token, &pb.SyncRequest{})
	if len(got) != 3 || len(got[0].Events) != 1 || got[0].Reset_ {
		t.Errorf("after three messages: %v", got)
	}
	got, _, _ = s.syncAll(alice, token, &pb.SyncRequest{})
	if len(got) != 0 {
		t.Errorf("nothing has changed, and the sync has %v", got)
	}
}

// TestDialogs_SyncPageFitsFrame fills every dialog with as much data as possible.
func TestDialogs_SyncPageFitsFrame(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	all := s.createGroups(alice, 4)
	_, token, _ := s.syncAll(alice, "", &pb.SyncRequest{})
	text := strings.Repeat("x", 4000)
	for _, id := range all {
		for range 30 {
			s.Send(alice, id, text)
		}
		do[*pb.SetDraftResponse](s, alice, "Dialogs.SetDraft", &pb.SetDraftRequest{ConversationId: id, Text: text})
	}
	req := &pb.SyncRequest{Token: token, Events: 100}
	seen := 0
	for more := true; more; {
		resp := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", req)
		if size := resp.SizeVT(); size > 100<<10 {
			t.Errorf("a page has %d bytes", size)
		}
		for _, item := range resp.Dialogs {
			seen++
			if !item.More || len(item.Events) < 5 || item.Through != item.Events[len(item.Events)-1].Seq {
				t.Errorf("a dialog with %d events up to %d, more: %v", len(item.Events), item.Through, item.More)
			}
		}
		req.Token = resp.Token
		more = resp.More
	}
	if seen != len(all) {
		t.Errorf("%d dialogs, want %d", seen, len(all))
	}
}

// TestDialogs_SyncReportsDeletionsOnOtherDevices makes more deletions than the server tracks individually.
func TestDialogs_SyncReportsDeletionsOnOtherDevices(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	id := s.CreateGroup(alice)
	var seqs []uint64
	for i := range 100 {
		seqs = append(seqs, s.Send(alice, id, fmt.Sprint(i)))
	}
	hide := func(n int) {
		for _, seq := range seqs[:n] {
			do[*pb.DeleteResponse](s, alice, "Messages.Delete", &pb.DeleteRequest{ConversationId: id, Seqs: []uint64{seq}})
		}
		seqs = seqs[n:]
	}
	_, token, _ := s.syncAll(alice, "", &pb.SyncRequest{})
	hide(5)
	got, next, _ := s.syncAll(alice, token, &pb.SyncRequest{})
	if len(got) != 1 || len(got[0].Hidden) != 5 || got[0].Reset_ {
		t.Fatalf("after five: %v", got)
	}
	hide(63)
	got, _, _ = s.syncAll(alice, next, &pb.SyncRequest{})
	if len(got) != 1 || len(got[0].Hidden) != 63 || got[0].Reset_ {
		t.Errorf("after 63 more: %v", got)
	}
	got, _, _ = s.syncAll(alice, token, &pb.SyncRequest{})
	if len(got) != 1 || !got[0].Reset_ {
		t.Errorf("from before all of them, of which some are forgotten: %v", got)
	}
}

func TestDialogs_SyncReportsRequestAcceptedAfterExpiry(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, dan := caller(1, "ann"), caller(1, "dan")
	id := do[*pb.OpenDirectResponse](s, ann, "Directs.Open", &pb.OpenDirectRequest{UserId: "dan"}).ConversationId
	do[*pb.SetAutoDeleteResponse](s, ann, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: id, Seconds: 24 * 3600})
	seq := s.Send(ann, id, "hello")
	if err := s.Advance(48 * time.Hour); err != nil {
		t.Fatal(err)
	}
	_, token, _ := s.syncAll(ann, "", &pb.SyncRequest{})
	do[*pb.AcceptDirectResponse](s, dan, "Directs.Accept", &pb.AcceptDirectRequest{ConversationId: id})
	if got, _, _ := s.syncAll(ann, token, &pb.SyncRequest{}); len(got) != 1 || got[0].Dialog.State.PeerRead != seq {
		t.Errorf("the sync has %v, want peer_read %d, as in the list", got, seq)
	}
}

func TestDialogs_SyncReportsListPosition(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	team := s.CreateGroup(alice)
	for range 2 {
		if got, _, _ := s.syncAll(alice, "", &pb.SyncRequest{}); got[0].Dialog.At != s.dialogs(alice)[0].At {
			t.Errorf("at = %d, want %d as in the list", got[0].Dialog.At, s.dialogs(alice)[0].At)
		}
		s.WaitAndSettle(time.Hour)
		s.Send(alice, team, "hello")
	}
}

func TestDialogs_SyncSkipsNothingAfterReadError(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	token := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{}).Token
	s.Send(bob, ab, "hello")
	pol, _ := policy.Profile("dev")
	call, _ := s.Registry.NewCall(s.Registry.ByName("Dialogs.Sync"), alice, &pb.SyncRequest{Token: token})
	out := s.Registry.Query(failingReader{s.Rows(), entity.Conversation(1, ab)}, call, entity.Env{Now: s.Now(), Policy: &pol, Incarnation: 1})
	first, _ := out.Reply.(*pb.SyncResponse)
	next := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: first.GetToken()})
	if len(first.GetDialogs())+len(next.Dialogs) == 0 {
		t.Error("neither sync has the dialog, want its message, a reset or an error")
	}
}

// Sync tokens must hide the commit count. On an idle server, the count would reveal whether the recipient of a request
// has blocked the caller.
func TestDialogs_SyncTokenHidesCommitCount(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	s.OpenDirect(alice, caller(1, "bob"))
	sync := func(who entity.Caller, token string) *pb.SyncResponse {
		return do[*pb.SyncResponse](s, who, "Dialogs.Sync", &pb.SyncRequest{Token: token})
	}
	first := sync(alice, "").Token
	second := sync(alice, first)
	if second.Reset_ || similar(first, second.Token) {
		t.Errorf("without a commit between them the tokens are %s and %s, with reset %v", first, second.Token, second.Reset_)
	}
	if !sync(caller(1, "bob"), first).Reset_ {
		t.Error("her token works for him")
	}
	pol, _ := policy.Profile("dev")
	epoch := func() string {
		return s.Registry.Position(s.Rows(), entity.Conversation(1, s.CreateGroup(alice)), alice, &pol, 1<<60).Epoch
	}
	if a, b := epoch(), epoch(); similar(a, b) {
		t.Errorf("two groups, one made after the other, have the epochs %s and %s", a, b)
	}
	s.WithView(alice, func(v *entity.View) {
		v.Export(alice.Ref(), nil, func(row entity.ExportedRow) {
			if strings.Contains(fmt.Sprint(row.Row), "revision") {
				t.Errorf("her copy has %v", row.Row)
			}
		})
	})
}

// similar reports whether a third of the characters of two texts are the same.
func similar(a, b string) bool {
	same := 0
	for i := range min(len(a), len(b)) {
		if a[i] == b[i] {
			same++
		}
	}
	return 3*same >= len(a)
}

// A device must learn that a conversation has become large, because it then has to subscribe to receive events.
func TestDialogs_SyncReportsLargeConversation(t *testing.T) {
	t.Parallel()
	for _, create := range []func(*server, entity.Caller) uint64{
		(*server).CreateGroup,
		func(s *server, c entity.Caller) uint64 {
			return do[*pb.CreateChannelResponse](s, c, "Channels.Create", &pb.CreateChannelRequest{Name: "news", Public: true}).ConversationId
		},
	} {
		s := newServer(t)
		alice := caller(1, "alice")
		join := &pb.JoinRequest{ConversationId: create(s, alice)}
		for i := range 499 {
			do[*pb.JoinResponse](s, caller(1, fmt.Sprint("member", i)), "Groups.Join", join)
		}
		_, token, _ := s.syncAll(alice, "", &pb.SyncRequest{})
		do[*pb.JoinResponse](s, caller(1, "last"), "Groups.Join", join)
		if got, _, _ := s.syncAll(alice, token, &pb.SyncRequest{}); len(got) != 1 || !got[0].Dialog.Info.Large {
			t.Errorf("the sync has %v, want a large conversation", got)
		}
	}
}
