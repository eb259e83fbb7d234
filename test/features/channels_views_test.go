package features_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/test/sim"
)

// A channelFixture is a channel of alice with some subscribers.
type channelFixture struct {
	*server
	id          uint64
	subscribers []entity.Caller
}

func newChannelFixture(t *testing.T) *channelFixture {
	r := &channelFixture{server: newServer(t)}
	req := &pb.CreateChannelRequest{Name: "news", Public: true}
	r.id = do[*pb.CreateChannelResponse](r.server, caller(1, "alice"), "Channels.Create", req).ConversationId
	for i := range 5 {
		who := caller(1, fmt.Sprint("subscriber", i))
		do[*pb.JoinResponse](r.server, who, "Groups.Join", &pb.JoinRequest{ConversationId: r.id})
		r.subscribers = append(r.subscribers, who)
	}
	return r
}

// views requests the number of views of posts.
func (r *channelFixture) views(seqs ...uint64) map[uint64]uint32 {
	r.T.Helper()
	reply := do[*pb.ViewsResponse](r.server, caller(1, "alice"), "Channels.Views", &pb.ViewsRequest{ConversationId: r.id, Seqs: seqs})
	got := map[uint64]uint32{}
	for _, p := range reply.Posts {
		got[p.Seq] = p.Views
	}
	return got
}

// viewRandomly has random subscribers view the channel up to random posts, and checks the view counts against each
// subscriber's position.
func (r *channelFixture) viewRandomly(posts []uint64, rounds int) {
	r.T.Helper()
	rng := rand.New(rand.NewPCG(1, 1))
	seen := make([]uint64, len(r.subscribers))
	for round := range rounds {
		who := rng.IntN(len(seen))
		seq := posts[rng.IntN(len(posts))]
		do[*pb.ViewResponse](r.server, r.subscribers[who], "Channels.View", &pb.ViewRequest{ConversationId: r.id, Seq: seq})
		seen[who] = max(seen[who], seq)
		first := rng.IntN(len(posts))
		asked := posts[first:min(first+1+rng.IntN(100), len(posts))]
		if asked[len(asked)-1]-asked[0] > 1024 {
			asked = asked[:1]
		}
		got := r.views(asked...)
		for _, seq := range asked {
			want := uint32(0)
			for _, far := range seen {
				if far >= seq {
					want++
				}
			}
			if got[seq] != want {
				r.T.Fatalf("round %d: post %d has %d views, want %d; they have viewed up to %v", round, seq, got[seq], want, seen)
			}
		}
	}
}

func TestChannels_CountsOneViewPerSubscriber(t *testing.T) {
	t.Parallel()
	r := newChannelFixture(t)
	var posts []uint64
	for i := range 700 { // More than two ranges of 256.
		posts = append(posts, r.Send(caller(1, "alice"), r.id, fmt.Sprint(i)))
	}
	r.viewRandomly(posts, 60)
	if found := r.verifyDamaged(nil); found != "" {
		t.Errorf("the recount says\n%s", found)
	}
}

// TestChannels_CountsViewsInLongLog puts posts on both sides of the range boundaries at every level of the view counts.
// The log's other events have been deleted.
func TestChannels_CountsViewsInLongLog(t *testing.T) {
	t.Parallel()
	young := newChannelFixture(t)
	post := young.Send(caller(1, "alice"), young.id, "hello")
	ref := entity.Conversation(1, young.id)
	val, ok, err := young.Rows().Get(rowKey(ref, logTable, entity.Key{}.U64(post)))
	if err != nil || !ok {
		t.Fatal("there is no post", err)
	}
	old := &channelFixture{server: newServer(t), id: young.id, subscribers: young.subscribers}
	var posts []uint64
	for _, border := range []uint64{256, 512, 1 << 16, 1<<16 + 256, 1 << 17, 1<<24 + 1<<16} {
		posts = append(posts, border-1, border, border+1)
	}
	var writes []entity.Write
	err = young.Rows().Scan(nil, nil, false, func(key, val []byte) bool {
		writes = append(writes, entity.Write{Key: bytes.Clone(key), Val: bytes.Clone(val)})
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, seq := range posts {
		writes = append(writes, entity.Write{Key: rowKey(ref, logTable, entity.Key{}.U64(seq)), Val: val})
	}
	old.Rows().Commit(writes)
	old.Requests = young.Requests
	old.viewRandomly(posts, 200)
}

const (
	logTable    = 0x01
	adminTable  = 0x1C
	viewedTable = 0x88
	viewTable   = 0x89
)

// wideKey is like rowKey, for a table with a two-byte number.
func wideKey(ref entity.Ref, table byte, k entity.Key) []byte {
	key := rowKey(ref, 0x80, nil)
	return append(append(key, table), k...)
}

// verifyDamaged corrupts a copy of the rows and returns the problems that Verify reports.
func (r *channelFixture) verifyDamaged(damage func(rows *sim.Model, ref entity.Ref)) string {
	r.T.Helper()
	rows := r.Rows().Clone()
	rows.Commit([]entity.Write{entity.TenantRow("acme", 1, 0), entity.RevisionRow(1_000_000, entity.CommitMeta{At: time.Now()})})
	if damage != nil {
		damage(rows, entity.Conversation(1, r.id))
	}
	var found []string
	if _, err := r.Registry.Verify(rows, func(p entity.Problem) { found = append(found, p.String()) }, nil); err != nil {
		r.T.Fatal(err)
	}
	return strings.Join(found, "\n")
}

func TestChannels_VerifyReportsWrongCounts(t *testing.T) {
	t.Parallel()
	r := newChannelFixture(t)
	var posts []uint64
	for i := range 300 {
		posts = append(posts, r.Send(caller(1, "alice"), r.id, fmt.Sprint(i)))
	}
	first, last := posts[0], posts[len(posts)-1]
	do[*pb.ViewResponse](r.server, r.subscribers[0], "Channels.View", &pb.ViewRequest{ConversationId: r.id, Seq: last})
	place := func(level uint32, at uint64) entity.Key { return entity.Key{}.U32(level).U64(at) }
	put := func(rows *sim.Model, key []byte, row proto.Message) {
		val, err := entity.Marshal(row)
		if err != nil {
			t.Fatal(err)
		}
		rows.Commit([]entity.Write{{Key: key, Val: append([]byte{}, val...)}})
	}
	for _, c := range []struct {
		name   string
		damage func(rows *sim.Model, ref entity.Ref)
		want   string
	}{
		{"more views than viewers", func(rows *sim.Model, ref entity.Ref) {
			put(rows, wideKey(ref, viewTable, place(0, last)), &pb.ViewChange{By: 2})
		}, fmt.Sprintf("event %d has 2 views by 1 viewers", last)},
		{"fewer than none", func(rows *sim.Model, ref entity.Ref) {
			put(rows, wideKey(ref, viewTable, place(0, last)), &pb.ViewChange{By: -1})
		}, "has -1 views by 1 viewers"},
		{"views of nothing", func(rows *sim.Model, ref entity.Ref) {
			rows.Commit([]entity.Write{{Key: wideKey(ref, viewTable, place(0, first-2)), End: wideKey(ref, viewTable, place(0, first))}})
		}, "view deltas sum to 1 instead of 0"},
		{"a range that does not add up", func(rows *sim.Model, ref entity.Ref) {
			put(rows, wideKey(ref, viewTable, place(1, last>>8)), &pb.ViewChange{By: 3})
		}, "the views of level 0 do not add up to those of level 1"},
		{"a view of what is not there", func(rows *sim.Model, ref entity.Ref) {
			put(rows, wideKey(ref, viewedTable, entity.Key{}.U32(2)), &pb.ViewPosition{Seq: last + 1})
		}, fmt.Sprintf("member 2 has viewed up to %d, but the last event is %d", last+1, last)},
		{"an admin who is none", func(rows *sim.Model, ref entity.Ref) {
			put(rows, rowKey(ref, adminTable, entity.Key{}.U64(r.subscribers[0].Number)), &pb.Admin{})
		}, "does not match the admin index"},
		{"an admin who was never there", func(rows *sim.Model, ref entity.Ref) {
			put(rows, rowKey(ref, adminTable, entity.Key{}.U64(7)), &pb.Admin{})
		}, "user 7 is in the admin index, but has no member row"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if found := r.verifyDamaged(c.damage); !strings.Contains(found, c.want) {
				t.Errorf("found\n%s\nwant %q", found, c.want)
			}
		})
	}
	if found := r.verifyDamaged(nil); found != "" {
		t.Errorf("before any damage:\n%s", found)
	}
}

// If every view counted, a channel with one subscriber would act as a read receipt that the subscriber cannot turn off.
func TestChannels_ViewerWithoutReceiptsIsNotCounted(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"nothing", "receipts off", "discreet", "a block"} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		s.Send(ann, s.OpenDirect(ann, bob), "hello")
		id := do[*pb.CreateChannelResponse](s, bob, "Channels.Create", &pb.CreateChannelRequest{Name: "news"}).ConversationId
		do[*pb.InviteResponse](s, bob, "Groups.Invite", &pb.InviteRequest{ConversationId: id, UserIds: []string{"ann"}})
		switch how {
		case "receipts off":
			do[*pb.SetSharingResponse](s, ann, "Receipts.SetSharing", &pb.SetSharingRequest{})
		case "discreet":
			do[*pb.SetDiscreetResponse](s, ann, "Modes.SetDiscreet", &pb.SetDiscreetRequest{ConversationId: id, On: true})
		case "a block":
			s.Block(ann, bob)
		}
		seq := s.Send(bob, id, "are you there?")
		do[*pb.ViewResponse](s, ann, "Channels.View", &pb.ViewRequest{ConversationId: id, Seq: seq})
		got := do[*pb.ViewsResponse](s, bob, "Channels.Views", &pb.ViewsRequest{ConversationId: id, Seqs: []uint64{seq}}).Posts[0].Views
		if (got == 1) != (how == "nothing") {
			t.Errorf("with %s the post has %d views", how, got)
		}
	}
}
