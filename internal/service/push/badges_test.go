package push

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/invoke"
	"kith/actors/pb"
)

func (w *world) badge(user string) uint64 {
	w.t.Helper()
	unread, counted := w.worker.badgeOf(errand{w.tenant, user, "phone"})
	if !counted {
		w.t.Fatalf("the badge of %s is not known", user)
	}
	return unread
}

// listed returns what an app shows as its badge.
func (w *world) listed(user string) (unread uint64) {
	for _, archived := range []bool{false, true} {
		unread += w.call(user, &pb.ListDialogsRequest{Totals: true, Archived: archived}).(*pb.ListDialogsResponse).Totals.GetUnread()
	}
	return unread
}

func TestTheBadgeIsAlwaysThatOfTheApp(t *testing.T) {
	w, rng := newWorld(t, Config{}, nil), rand.New(rand.NewPCG(1, 2))
	ids := []uint64{w.direct("bob"), w.group("bob"), w.group("bob"), w.group("bob")}
	text := pb.TextContent("hello")
	request := w.call("stranger", &pb.OpenDirectRequest{UserId: "bob"}).(*pb.OpenDirectResponse).ConversationId
	w.call("stranger", &pb.SendRequest{ConversationId: request, Content: text})
	last, seen := map[uint64]uint64{}, map[uint64]bool{}
	for step := range 600 {
		id, who, on := ids[rng.IntN(len(ids))], "bob/tablet", rng.IntN(3) == 0
		var req proto.Message
		switch rng.IntN(16) {
		case 0:
			req = &pb.MarkReadRequest{ConversationId: id, Seq: last[id]}
		case 1:
			who, req = "ann", &pb.RevokeRequest{ConversationId: id, Seq: last[id]}
		case 2:
			req = &pb.DeleteRequest{ConversationId: id, Seqs: []uint64{last[id]}}
		case 3: // A mute ends without a write.
			req = &pb.SetMutedRequest{ConversationId: id, Until: w.host.Now().Add(map[bool]time.Duration{true: time.Hour, false: 5 * time.Millisecond}[on]).UnixMilli()}
		case 4:
			req = &pb.SetArchivedRequest{ConversationId: id, Archived: on}
		case 5:
			req = &pb.SetHiddenRequest{ConversationId: id, Hidden: on}
		case 6:
			req = &pb.LeaveRequest{ConversationId: id}
		case 7, 8:
			who, req = "ann", &pb.InviteRequest{ConversationId: id, UserIds: []string{"bob"}}
		case 9:
			who, req = "bob", &pb.SendRequest{ConversationId: id, Content: text}
		default:
			last[id] = w.say(id, "hello")
		}
		if req != nil {
			caller := entity.UserCaller(w.tenant, who[:3], "tablet")
			<-invoke.Start(w.host, w.reg, caller, req) // A refusal changes nothing.
		}
		w.until("all tells have arrived", w.host.Settled)
		least, got, most := w.listed("bob"), w.badge("bob"), w.listed("bob") // A mute may end in between.
		if seen[got] = true; got < least || got > most {
			t.Fatalf("after step %d, %T %v, the badge is %d, want %d", step, req, req, got, most)
		}
	}
	if len(seen) < 5 {
		t.Errorf("the badge had only the values %v", seen)
	}
}

func TestABadgeAsksOnlyTheConversationsThatHaveChanged(t *testing.T) {
	const dialogs = 30
	w := newWorld(t, Config{}, nil)
	for i := range dialogs - 1 {
		w.call("bob", &pb.OpenDirectRequest{UserId: fmt.Sprint("other", i)})
	}
	id := w.direct("bob")
	w.badge("bob")
	w.say(id, "hello")
	// Entities share the slots that say when they were written, so rarely another one is asked, too.
	if got, asked := w.badge("bob"), valueOf(w.worker.metrics.glances)-dialogs; got != 1 || asked < 1 || asked > 3 {
		t.Errorf("the badge is %d after asking %v conversations, want 1 and 1", got, asked)
	}
}

func TestBadgesThatAreNotUsedAreForgotten(t *testing.T) {
	var all badges
	ann, bob := entity.User(1, "ann"), entity.User(1, "bob")
	hers, _ := all.of(ann)
	his, _ := all.of(bob)
	for range 2 {
		all.grow(maxTallied + 1)
		if b, _ := all.of(ann); b != hers {
			t.Error("a badge that is used was forgotten")
		}
	}
	if b, _ := all.of(bob); b == his {
		t.Error("a badge has lasted for three generations")
	}
}
