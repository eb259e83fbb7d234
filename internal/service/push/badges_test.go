package push

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
)

func (fx *fixture) badge(user string) uint64 {
	fx.t.Helper()
	unread, counted := fx.worker.badgeOf(deviceKey{tenant: fx.tenant, user: user, device: "phone"})
	if !counted {
		fx.t.Fatalf("the badge of %s is not known", user)
	}
	return unread
}

// listed returns the user's unread total from Dialogs.List, which an app shows as its badge.
func (fx *fixture) listed(user string) (unread uint64) {
	for _, archived := range []bool{false, true} {
		unread += fx.call(user, &pb.ListDialogsRequest{Totals: true, Archived: archived}).(*pb.ListDialogsResponse).Totals.GetUnread()
	}
	return unread
}

func TestBadge_MatchesApp(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, Config{}, nil)
	rng := rand.New(rand.NewPCG(1, 2))
	ids := []uint64{fx.direct("bob"), fx.group("bob"), fx.group("bob"), fx.group("bob")}
	text := pb.TextContent("hello")
	request := fx.call("stranger", &pb.OpenDirectRequest{UserId: "bob"}).(*pb.OpenDirectResponse).ConversationId
	fx.call("stranger", &pb.SendRequest{ConversationId: request, Content: text})
	last := map[uint64]uint64{}
	seen := map[uint64]bool{}
	for step := range 600 {
		id := ids[rng.IntN(len(ids))]
		who := "bob/tablet"
		on := rng.IntN(3) == 0
		var req proto.Message
		switch rng.IntN(16) {
		case 0:
			req = &pb.MarkReadRequest{ConversationId: id, Seq: last[id]}
		case 1:
			who = "ann"
			req = &pb.RevokeRequest{ConversationId: id, Seq: last[id]}
		case 2:
			req = &pb.DeleteRequest{ConversationId: id, Seqs: []uint64{last[id]}}
		case 3: // A mute expires without a write to the store.
			req = &pb.SetMutedRequest{
				ConversationId: id,
				Until: fx.host.Now().Add(map[bool]time.Duration{
					true:  time.Hour,
					false: 5 * time.Millisecond,
				}[on]).UnixMilli(),
			}
		case 4:
			req = &pb.SetArchivedRequest{ConversationId: id, Archived: on}
		case 5:
			req = &pb.SetHiddenRequest{ConversationId: id, Hidden: on}
		case 6:
			req = &pb.LeaveRequest{ConversationId: id}
		case 7, 8:
			who = "ann"
			req = &pb.InviteRequest{ConversationId: id, UserIds: []string{"bob"}}
		case 9:
			who = "bob"
			req = &pb.SendRequest{ConversationId: id, Content: text}
		default:
			last[id] = fx.say(id, "hello")
		}
		if req != nil {
			caller := entity.UserCaller(fx.tenant, who[:3], "tablet")
			<-invoke.Start(fx.host, fx.reg, caller, req) // A rejected call changes nothing, so ignore the result.
		}
		fx.until("all tells have arrived", fx.host.Settled)
		// A mute may expire between these reads.
		least := fx.listed("bob")
		got := fx.badge("bob")
		most := fx.listed("bob")
		seen[got] = true
		if got < least || got > most {
			t.Fatalf("after step %d, %T %v, the badge is %d, want %d", step, req, req, got, most)
		}
	}
	if len(seen) < 5 {
		t.Errorf("the badge had only the values %v", seen)
	}
}

func TestBadge_QueriesOnlyChangedConversations(t *testing.T) {
	t.Parallel()
	const dialogs = 30
	fx := newFixture(t, Config{}, nil)
	for i := range dialogs - 1 {
		fx.call("bob", &pb.OpenDirectRequest{UserId: fmt.Sprint("other", i)})
	}
	id := fx.direct("bob")
	fx.badge("bob")
	fx.say(id, "hello")
	if got, asked := fx.badge("bob"), valueOf(fx.worker.metrics.summaries)-dialogs; got != 1 || asked != 1 {
		t.Errorf("the badge is %d after asking %v conversations, want 1 and 1", got, asked)
	}
}
