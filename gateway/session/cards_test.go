package session

import (
	"fmt"
	"slices"
	"testing"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// cardFixture is a fixture whose users have cards. By default, all users can see each other's presence.
type cardFixture struct {
	*fixture
	cards   map[string]*pb.PersonItem // nil: the person does not exist
	blocked map[[2]string]bool        // person, viewer
	refuse  *entity.Error
	asked   []int // the number of people in each query
}

func newCardFixture(t testing.TB, configure ...func(*Config)) *cardFixture {
	n := &cardFixture{fixture: newFixture(t, configure...), cards: map[string]*pb.PersonItem{}, blocked: map[[2]string]bool{}}
	for _, name := range []string{"ann", "bob", "cat"} {
		n.cards[name] = &pb.PersonItem{UserId: name, FirstName: name}
	}
	n.reply = func(c *entity.Call) entity.Result {
		req, ok := c.Req.(*pb.GetPeopleRequest)
		if !ok {
			return entity.Result{Reply: &pb.PresenceChangedResponse{}}
		}
		n.asked = append(n.asked, len(req.UserIds))
		resp := &pb.GetPeopleResponse{}
		for _, id := range req.UserIds {
			if n.cards[id] == nil {
				continue
			}
			card := n.cards[id].CloneVT()
			switch {
			case n.blocked[[2]string{id, c.Caller.User}]:
				card.Presence = &pb.PersonPresence{Roughly: pb.Roughly_LONG_AGO}
			case card.Presence == nil:
				card.Presence = &pb.PersonPresence{Online: n.hub.Online(entity.User(1, id))}
			}
			resp.People = append(resp.People, card)
		}
		return entity.Result{Reply: resp, Err: n.refuse}
	}
	return n
}

// round advances the clock by roundInterval, so that the hub refreshes changed cards.
func (n *cardFixture) round() {
	n.now = n.now.Add(roundInterval)
	n.hub.Tick(n.now)
	n.settle()
}

// own emits an event in the log of a user.
func (n *cardFixture) own(user string, body proto.Message) {
	n.emit(entity.User(1, user), user, body)
}

func (n *cardFixture) signedIn(user string) *fakeConn {
	fc := n.open(wire.JSON)
	fc.connect(user)
	return fc
}

func TestCards_Updates(t *testing.T) {
	t.Run("the reply has the card, and later ones come when it changes", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		expect(t, ann.watch("p:bob"), "following p:bob bob false")
		bob := n.signedIn("bob")
		expect(t, ann.got())
		n.round()
		expect(t, ann.got(), "card p:bob bob true")
		n.cards["bob"].FirstName = "Bobby"
		n.own("bob", &pb.ProfileChanged{})
		n.round()
		expect(t, ann.got(), "card p:bob Bobby true")
		n.own("bob", &pb.PrivacyChanged{}) // This changes nothing for ann.
		n.round()
		expect(t, ann.got())
		bob.session.Closed()
		n.later(9)
		n.round()
		expect(t, ann.got())
		n.later(1)
		n.settle()
		n.round()
		expect(t, ann.got(), "card p:bob Bobby false")
		delete(n.cards, "bob")
		n.own("bob", &pb.ProfileChanged{})
		n.round()
		expect(t, ann.got(), "card p:bob gone")
		expect(t, ann.unwatch("p:bob"), "unsubscribed")
		if n.hub.cards.count.Load() != 0 || len(n.hub.cards.of)+len(n.hub.cards.viewers) != 0 {
			t.Error("a subscription that has ended is still stored")
		}
	})
	t.Run("both encodings are supported", func(t *testing.T) {
		n := newCardFixture(t)
		fc := n.open(wire.Protobuf)
		c := fc.connectCommand("ann")
		c.Connect.Data = []byte(`{"payload":"proto"}`)
		fc.send(c)
		n.settle()
		fc.got()
		expect(t, fc.watch("p:bob"), "following p:bob bob false")
		n.signedIn("bob")
		n.round()
		expect(t, fc.got(), "card p:bob bob true")
	})
}

// The hub can read a card after the user connects but before their last-seen time is committed. The later change of
// that time must not announce the user as online again.
func TestCards_AnnounceOnlineOnce(t *testing.T) {
	n := newCardFixture(t)
	ann := n.signedIn("ann")
	expect(t, ann.watch("p:bob"), "following p:bob bob false")
	for lastSeen, want := range [][]string{{"card p:bob bob true"}, nil} {
		n.cards["bob"].Presence = &pb.PersonPresence{Online: true, LastSeen: int64(lastSeen)}
		n.own("bob", &pb.ProfileChanged{})
		n.round()
		expect(t, ann.got(), want...)
	}
}

func TestCards_Refresh(t *testing.T) {
	t.Run("a change in the log of the viewer is asked for, too", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		ann.watch("p:bob")
		n.blocked[[2]string{"bob", "ann"}] = true // Ann leaves the group that she shared with bob.
		n.own("ann", &pb.DialogLeft{ConversationId: 7})
		n.round()
		expect(t, ann.got(), "u:ann #2 DialogLeft", "card p:bob bob LONG_AGO")
	})
	t.Run("all devices of a user get the card, and the question is asked once", func(t *testing.T) {
		n := newCardFixture(t)
		first, second := n.signedIn("ann"), n.signedIn("ann")
		first.watch("p:bob")
		expect(t, second.watch("p:bob"), "following p:bob bob false")
		expect(t, first.got())
		n.asked = nil
		n.signedIn("bob")
		n.round()
		expect(t, first.got(), "card p:bob bob true")
		expect(t, second.got(), "card p:bob bob true")
		if !slices.Equal(n.asked, []int{1}) {
			t.Errorf("questions for %v people", n.asked)
		}
		first.session.Closed()
		n.blocked[[2]string{"bob", "ann"}] = true
		n.own("bob", &pb.PersonBlocked{UserId: "ann"})
		n.round()
		expect(t, second.got(), "card p:bob bob LONG_AGO")
	})
}

func TestCards_RespectPrivacy(t *testing.T) {
	t.Run("somebody who was blocked gets the answer of a quiet person, and no sign when they come", func(t *testing.T) {
		n := newCardFixture(t)
		n.blocked[[2]string{"bob", "ann"}] = true
		n.cards["cat"].Presence = &pb.PersonPresence{Roughly: pb.Roughly_LONG_AGO}
		ann := n.signedIn("ann")
		expect(t, ann.watch("p:bob"), "following p:bob bob LONG_AGO")
		expect(t, ann.watch("p:cat"), "following p:cat cat LONG_AGO")
		n.signedIn("bob")
		n.signedIn("cat")
		n.cards["cat"].Presence = &pb.PersonPresence{Roughly: pb.Roughly_RECENTLY}
		n.round()
		expect(t, ann.got())
	})
	t.Run("a person who does not exist can be followed until they do", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		expect(t, ann.watch("p:dan"), "following p:dan gone")
		n.cards["dan"] = &pb.PersonItem{UserId: "dan", FirstName: "dan"}
		n.signedIn("dan")
		n.round()
		expect(t, ann.got(), "card p:dan dan true")
	})
	t.Run("tenants do not meet", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		ann.watch("p:bob")
		n.asked = nil
		n.emit(entity.User(2, "bob"), "bob", &pb.ProfileChanged{})
		n.round()
		if len(n.asked) != 0 {
			t.Error("a change in another tenant was asked for")
		}
	})
}

func TestCards_Subscribe(t *testing.T) {
	t.Run("after a reconnect the latest card comes, whatever the client asks to recover", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		ann.watch("p:bob")
		ann.session.Closed()
		n.signedIn("bob")
		ann = n.open(wire.JSON)
		ann.connect("ann", "p:bob@7")
		ann.got()
		expect(t, ann.watch("p:bob@7/zz"), "following p:bob bob true")
	})
	t.Run("people are asked for together, which counts as one request", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		var all []*protocol.Command
		for i := range 250 { // This exceeds the burst of the request rate limit.
			all = append(all, ann.watchCommand(fmt.Sprint("p:user", i)))
		}
		ann.send(all...)
		n.settle()
		if got := ann.got(); len(got) != len(all) || slices.ContainsFunc(got, func(s string) bool { return s[:9] != "following" }) {
			t.Errorf("%d replies: %v", len(got), got)
		}
		if want := []int{1, 100, 100, 49}; !slices.Equal(n.asked, want) {
			t.Errorf("questions for %v people, want %v", n.asked, want)
		}
	})
	t.Run("refusals", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		expect(t, ann.watch("p:"), "refused p: 107")
		expect(t, ann.watch("p:a b"), "refused p:a b 107")
		c := ann.watchCommand("p:bob")
		c.Subscribe.Data = []byte(`{"conversation_id":"x"}`)
		ann.send(c)
		expect(t, ann.got(), "refused p:bob 107")
		ann.watch("p:bob")
		expect(t, ann.watch("p:bob"), "refused p:bob 409")
		n.refuse = &entity.Error{Code: entity.Overloaded, Msg: "too many wait"}
		expect(t, ann.watch("p:cat"), "refused p:cat 503")
		n.refuse = nil
		expect(t, ann.watch("p:cat"), "following p:cat cat false")
		ann.send(ann.watchCommand("p:dan"), ann.unwatchCommand("p:dan"))
		expect(t, ann.got(), "refused p:dan 409", "unsubscribed")
		n.settle()
		expect(t, ann.got())
	})
	t.Run("a user follows a limited number of people, and a person has a limited number of viewers", func(t *testing.T) {
		n := newCardFixture(t)
		MaxFollowed.Set(&n.policy, 1)
		ann := n.signedIn("ann")
		ann.watch("p:bob")
		expect(t, ann.watch("p:cat"), "refused p:cat 111")
		for i := range maxViewers - 1 {
			n.signedIn(fmt.Sprint("user", i)).watch("p:bob")
		}
		late := n.signedIn("late")
		expect(t, late.watch("p:bob"), "refused p:bob 413")
		ann.session.Closed()
		expect(t, late.watch("p:bob"), "following p:bob bob false")
	})
}

func TestCards_UnderLoad(t *testing.T) {
	t.Run("who subscribes endlessly is disconnected", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		MaxFollowed.Set(&n.policy, 100)
		for i := range 100_000 {
			ann.send(ann.watchCommand(fmt.Sprint("p:user", i)))
			if ann.session.gone() {
				break
			}
		}
		n.settle()
		if count := n.hub.cards.count.Load(); !ann.session.gone() || count != 0 || len(n.asked) > 3 {
			t.Errorf("the session is open: %v; %d subscriptions are stored; questions for %v people", !ann.session.gone(), count, n.asked)
		}
	})
	t.Run("a storm of changes costs one question in each round, and a block is not lost in it", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		ann.watch("p:bob")
		ann.watch("p:cat")
		n.asked = nil
		for range 1000 {
			n.own("bob", &pb.PrivacyChanged{})
			n.own("cat", &pb.ProfileChanged{})
			n.hub.Tick(n.now)
		}
		n.blocked[[2]string{"bob", "ann"}] = true
		n.own("bob", &pb.PersonBlocked{UserId: "ann"})
		n.round()
		expect(t, ann.got(), "card p:bob bob LONG_AGO")
		if len(n.asked) > 2 {
			t.Errorf("questions for %v people", n.asked)
		}
	})
	t.Run("after an overload the next round asks again", func(t *testing.T) {
		n := newCardFixture(t)
		ann, cat := n.signedIn("ann"), n.signedIn("cat")
		ann.watch("p:bob")
		cat.watch("p:bob")
		n.signedIn("bob")
		n.refuse = &entity.Error{Code: entity.Overloaded, Msg: "too many wait"}
		n.round()
		expect(t, ann.got())
		n.refuse = nil
		n.round()
		expect(t, ann.got(), "card p:bob bob true")
		expect(t, cat.got(), "card p:bob bob true")
		if n.hub.cards.inFlight != 0 {
			t.Errorf("%d questions are in progress", n.hub.cards.inFlight)
		}
	})
	t.Run("a card for which there is no room comes later", func(t *testing.T) {
		n := newCardFixture(t)
		ann := n.signedIn("ann")
		ann.watch("p:bob")
		ann.window = 0
		n.signedIn("bob")
		ann.session.mu.Lock()
		ann.session.out.unsent = ann.session.out.budget
		ann.session.mu.Unlock()
		n.round()
		ann.session.mu.Lock()
		ann.session.out.unsent = 0
		ann.session.mu.Unlock()
		ann.window = -1
		n.round()
		expect(t, ann.got(), "card p:bob bob true")
	})
}

func TestCards_SharedQueryIsStillCharged(t *testing.T) {
	n := newCardFixture(t)
	ratelimit.RequestsPerMinute.Set(&n.policy, 60)
	policy.KeyOf("request_burst").Set(&n.policy, 5)
	MaxFollowed.Set(&n.policy, 3000)
	ann := n.signedIn("ann")
	for i := range 900 {
		ann.send(ann.watchCommand(fmt.Sprint("p:user", i)))
	}
	if count := n.hub.cards.count.Load(); count < 300 || count > 600 {
		t.Errorf("five requests have paid for %d subscriptions, want about %d for each", count, entity.MaxPeople)
	}
}

// BenchmarkLeavingWhileWaiting measures how long a disconnecting user holds the lock shared by all card viewers, per
// subscription.
func BenchmarkLeavingWhileWaiting(b *testing.B) {
	const follows = 3000
	for range b.N/follows + 1 {
		b.StopTimer()
		n := newCardFixture(b)
		MaxFollowed.Set(&n.policy, follows)
		ann := n.signedIn("ann")
		for i := range follows {
			ann.send(ann.watchCommand(fmt.Sprint("p:user", i)))
		}
		b.StartTimer()
		ann.session.Closed()
	}
}

func TestConnect_IsRateLimited(t *testing.T) {
	n := newCardFixture(t)
	ratelimit.RequestsPerMinute.Set(&n.policy, 60)
	policy.KeyOf("request_burst").Set(&n.policy, 20)
	for i := range 21 {
		fc := n.signedIn("ann")
		if admitted := fc.session.state == connected; admitted != (i < 20) {
			t.Fatalf("connection %d is admitted: %v", i+1, admitted)
		}
		fc.session.Closed()
	}
}

func TestCards_ViewersTakeTurns(t *testing.T) {
	n := newCardFixture(t)
	for i := range maxCardQueries {
		fc := n.signedIn(fmt.Sprint("hog", i))
		for group := range 50 { // Each group needs a query of its own.
			c := fc.watchCommand(fmt.Sprint("p:user", group))
			c.Subscribe.Data = fmt.Appendf(nil, `{"conversation_id":%d}`, 1+group)
			fc.send(c)
		}
		n.settle()
	}
	ann := n.signedIn("ann")
	ann.watch("p:bob")
	for i := range maxCardQueries {
		n.own(fmt.Sprint("hog", i), &pb.ProfileChanged{})
	}
	n.now = n.now.Add(roundInterval)
	n.hub.Tick(n.now)
	n.cards["bob"].FirstName = "Robert"
	n.own("bob", &pb.ProfileChanged{})
	n.now = n.now.Add(roundInterval)
	n.hub.Tick(n.now)
	for range 4 * maxCardQueries {
		n.do()
	}
	expect(t, ann.got(), "card p:bob Robert false")
}

func TestCards_QueriesPerRoundAreLimited(t *testing.T) {
	n := newCardFixture(t)
	eve := n.signedIn("eve")
	const groups = 2*maxQueriesPerRound + 1 // Each group needs its own query.
	for group := range groups {
		c := eve.watchCommand(fmt.Sprint("p:user", group))
		c.Subscribe.Data = fmt.Appendf(nil, `{"conversation_id":%d}`, 1+group)
		eve.send(c)
		n.settle()
	}
	n.own("eve", &pb.ProfileChanged{})
	for i, want := range []int{groups - maxQueriesPerRound, 1, 0} {
		n.round()
		// A new subscription is answered immediately, without refreshing any stale cards.
		eve.watch(fmt.Sprint("p:late", i))
		if got := len(n.hub.cards.viewers[userKey{1, entity.UserNumber(1, "eve")}].stale); got != want {
			t.Errorf("after a round %d cards are left, want %d", got, want)
		}
	}
}

func TestCards_HeavyViewersLeaveCapacity(t *testing.T) {
	n := newCardFixture(t)
	n.hub.cards.pool.SetCapacity(16)
	eve := n.signedIn("eve")
	for i := range 16 {
		eve.watch(fmt.Sprint("p:user", i))
	}
	expect(t, eve.watch("p:bob"), "refused p:bob 111")
	expect(t, n.signedIn("ann").watch("p:bob"), "following p:bob bob false")
}
