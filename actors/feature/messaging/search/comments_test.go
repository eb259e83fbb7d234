package search_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// discuss writes a post, and returns its thread.
func (n *node) discuss(user string, in uint64, post string, readers pb.Readers_Kind) uint64 {
	n.Helper()
	seq := do[*pb.SendResponse](n, user, &pb.SendRequest{ConversationId: in, Content: text(post), Readers: &pb.Readers{Kind: readers}}).Seq
	return do[*pb.OpenThreadResponse](n, user, &pb.OpenThreadRequest{ConversationId: in, Seq: seq}).ConversationId
}

func (n *node) excerpts(user string, in uint64, sought *pb.SearchFilter, limit uint32) (all []string) {
	n.Helper()
	n.settle()
	found, _, _ := n.findAll(user, in, sought, limit)
	for _, m := range found {
		all = append(all, m.Excerpt)
	}
	return all
}

func TestComments_FoundOnceAtPostPosition(t *testing.T) {
	n := newNode(t)
	in := n.tribe("ann", "bob")
	group := n.group("ann", "bob")
	var want []string
	var threads []uint64
	for i := range 3 {
		threads = append(threads, n.discuss("ann", in, fmt.Sprint("needle post ", i), pb.Readers_MEMBERS))
	}
	for i, thread := range threads {
		want = append(want, fmt.Sprint("needle post ", i))
		for j := range 1 + 20*i { // The last thread is long enough to be indexed.
			want = append(want, fmt.Sprint("needle ", i, j))
			n.say("bob", thread, 1, want[len(want)-1])
		}
	}
	slices.Reverse(want)
	n.say("ann", group, 1, "needle in the group")
	n.catchUp()
	if got := n.excerpts("ann", in, &pb.SearchFilter{Words: "needle", WithoutComments: true}, 0); len(got) != len(threads) {
		t.Errorf("without comments %q is found", got)
	}
	for _, limit := range []uint32{1, 7, 50} {
		if got := n.excerpts("ann", in, &pb.SearchFilter{Words: "needle"}, limit); !slices.Equal(got, want) {
			t.Errorf("pages of %d in the tribe have %q, want %q", limit, got, want)
		}
		got := slices.DeleteFunc(n.excerpts("ann", 0, &pb.SearchFilter{Words: "needle"}, limit), func(s string) bool { return s == "needle in the group" })
		if !slices.Equal(got, want) {
			t.Errorf("pages of %d in all dialogs have %q, want %q", limit, got, want)
		}
	}
}

func TestComments_FoundOnlyByReaders(t *testing.T) {
	n := newNode(t)
	in := n.tribe("ann", "bob")
	for _, who := range []string{"cat", "dan", "eve"} {
		do[*pb.JoinResponse](n, who, &pb.JoinRequest{ConversationId: in})
	}
	open := n.discuss("ann", in, "for all", pb.Readers_PUBLIC)
	n.say("bob", open, 1, "needle of bob")
	do[*pb.RevokeResponse](n, "bob", &pb.RevokeRequest{RequestId: "r", ConversationId: open, Seq: n.say("bob", open, 1, "needle that is gone")})
	n.say("bob", n.discuss("bob", in, "for me", pb.Readers_ONLY_ME), 1, "needle in private")
	do[*pb.BlockResponse](n, "cat", &pb.BlockRequest{RequestId: "b", UserId: "bob"})
	do[*pb.RemoveResponse](n, "ann", &pb.RemoveRequest{RequestId: "x", ConversationId: in, UserId: "eve"})
	for who, want := range map[string]int{"ann": 1, "bob": 2, "cat": 0, "dan": 1, "eve": 0} {
		for _, where := range []uint64{0, in} {
			if got := n.excerpts(who, where, &pb.SearchFilter{Words: "needle"}, 0); len(got) != want {
				t.Errorf("%s finds %q in %d, want %d", who, got, where, want)
			}
		}
	}
}

// The comments are hidden because their author blocked the reader, or because their post is hidden. There are more of
// them than one page scans.
func TestComments_HiddenDoNotAffectPaging(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	n := newNode(t)
	in := n.tribe("ann", "eve")
	do[*pb.JoinResponse](n, "bob", &pb.JoinRequest{ConversationId: in})
	do[*pb.BlockResponse](n, "bob", &pb.BlockRequest{RequestId: "b", UserId: "eve"})
	n.say("ann", n.discuss("ann", in, "first", pb.Readers_MEMBERS), 1, "needle")
	for range 90 {
		n.say("bob", n.discuss("ann", in, "news", pb.Readers_MEMBERS), 160, "pregnant")
		n.say("ann", n.discuss("ann", in, "diary", pb.Readers_ONLY_ME), 1, "pregnant")
	}
	n.settle()
	n.catchUp()
	page := func(word string) *pb.SearchMessagesResponse {
		return do[*pb.SearchMessagesResponse](n, "eve", &pb.SearchWithinRequest{ConversationId: in, Filter: &pb.SearchFilter{Words: word}})
	}
	if hidden, absent := page("pregnant"), page("divorced"); !proto.Equal(hidden, absent) || absent.Cursor == "" {
		t.Errorf("a hidden word gets %v, and one that nobody has written %v; want the same cursor", hidden, absent)
	}
	everywhere := func(word string) *pb.SearchMessagesResponse {
		return do[*pb.SearchMessagesResponse](n, "eve", &pb.SearchMessagesRequest{Filter: &pb.SearchFilter{Words: word}})
	}
	if hidden, absent := everywhere("pregnant"), everywhere("divorced"); !proto.Equal(hidden, absent) {
		t.Errorf("in all dialogs a hidden word gets %v, and one that nobody has written %v", hidden, absent)
	}
	if got := n.excerpts("eve", in, &pb.SearchFilter{Words: "needle"}, 0); len(got) != 1 {
		t.Errorf("behind them %q is found, want one comment", got)
	}
	n.wantFound("eve", "pregnant", 0)
}

func TestComments_OldThreadsFoundWithinTribeByCommentTime(t *testing.T) {
	n := newNode(t)
	in := n.tribe("ann", "bob")
	old := n.discuss("ann", in, "first", pb.Readers_MEMBERS)
	n.say("bob", old, 1, "needle early")
	var opened []uint64
	for range 200 {
		opened = append(opened, n.discuss("ann", in, "news", pb.Readers_MEMBERS))
	}
	n.settle()
	if found, last, _ := n.findAll("ann", 0, &pb.SearchFilter{Words: "needle"}, 0); len(found) != 1 || last.OlderComments {
		t.Errorf("behind posts that were only opened, all dialogs have %v and say %v; want the comment, and no sign of those", found, last)
	}
	for _, thread := range opened {
		n.say("ann", thread, 1, "nice")
	}
	n.skip(time.Hour)
	between := n.host.Now().Add(-time.Minute).UnixMilli()
	n.say("bob", old, 1, "needle late")
	n.settle()
	if found, last, _ := n.findAll("ann", 0, &pb.SearchFilter{Words: "needle"}, 0); len(found) != 0 || !last.OlderComments {
		t.Errorf("all dialogs have %v and say %v; want nothing, and that older comments were left out", found, last)
	}
	for want, sought := range map[string]*pb.SearchFilter{"needle late": {Words: "needle", Since: between}, "needle early": {From: "bob", Before: between}} {
		if got := n.excerpts("ann", in, sought, 0); !slices.Equal(got, []string{want}) {
			t.Errorf("%v finds %q, want %q", sought, got, want)
		}
	}
}

func TestComments_PageCanEndInsideThread(t *testing.T) {
	n := newNode(t)
	in := n.tribe("ann", "bob")
	thread := n.discuss("ann", in, "needle above", pb.Readers_MEMBERS)
	n.say("bob", thread, 1, "needle below")
	n.say("bob", thread, 300, "hay")
	n.settle()
	n.catchUp()
	ask := &pb.SearchPartRequest{
		ConversationId: in,
		Filter:         &pb.SearchFilter{Words: "needle"},
		Limit:          9,
		Max:            &pb.SearchCost{Rows: 9, Misses: 9, Fresh: 64, Bytes: 1 << 20, Comments: 64},
	}
	first := do[*pb.SearchPartResponse](n, "ann", ask)
	ask.BeforeSeq = first.Stopped.GetSeq() + 1
	ask.BeforeComment = first.Stopped.GetComment()
	if second := do[*pb.SearchPartResponse](n, "ann", ask); ask.BeforeComment == 0 || len(first.Found) != 1 || len(second.Found) != 2 || second.Stopped != nil {
		t.Errorf("the first part is %v, and the second %v; want the comment only in the second", first, second)
	}
}

func TestComments_TribesSharePageBudget(t *testing.T) {
	n := newNode(t)
	n.say("bob", n.group("bob"), 1, "needle in an old chat")
	for i := range 20 {
		owner := fmt.Sprint("owner", i)
		in := do[*pb.CreateTribeResponse](n, owner, &pb.CreateTribeRequest{
			RequestId:  "1",
			Name:       fmt.Sprint("Walks ", i),
			Visibility: pb.Conversation_PUBLIC,
		}).ConversationId
		do[*pb.JoinResponse](n, "bob", &pb.JoinRequest{ConversationId: in})
		for left := 1 + i%2*119; left > 0; left-- { // Small tribes leave their unused budget to the large ones.
			n.say(owner, n.discuss(owner, in, "news", pb.Readers_MEMBERS), 1, map[bool]string{true: "needle", false: "hay"}[left == 1 || left == 55])
		}
	}
	n.settle()
	n.catchUp()
	if found, last, pages := n.findAll("bob", 0, &pb.SearchFilter{Words: "needle"}, 50); len(found) != 31 || pages != 1 || !last.OlderComments {
		t.Errorf("%d are found on %d pages (older comments: %v), want 31 on one", len(found), pages, last.OlderComments)
	}
}

func TestComments_LongThreadDoesNotStarveSmallTribe(t *testing.T) {
	n := newNode(t)
	small := n.tribe("ann", "bob")
	busy := do[*pb.CreateTribeResponse](n, "bob", &pb.CreateTribeRequest{RequestId: "1", Name: "Busy"}).ConversationId
	for range 200 {
		n.say("bob", n.discuss("bob", busy, "news", pb.Readers_MEMBERS), 1, "hay")
	}
	n.say("ann", n.discuss("ann", small, "first", pb.Readers_MEMBERS), 1, "needle")
	n.say("ann", n.discuss("ann", small, "second", pb.Readers_MEMBERS), 200, "hay")
	n.settle()
	n.catchUp()
	n.wantFound("bob", "needle", 1)
}
