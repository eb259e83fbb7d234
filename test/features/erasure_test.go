package features_test

import (
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// fakeApprover approves every ask that goes to an external service.
type fakeApprover struct{}

func (fakeApprover) Answer(q *entity.PendingAsk, done func()) {
	q.Answer(q.Method.NewReply(), nil)
	go done()
}

// settle waits until every call and every tell has had its effect.
func (c *hostFixture) settle() {
	c.Helper()
	for !c.host.Settled() {
		select {
		case <-time.After(time.Millisecond):
		case <-c.ctx.Done():
			c.Fatal("the server does not come to rest")
		}
	}
}

// erase erases a user and waits until all entities have processed the erasure.
func (c *hostFixture) erase(i int) {
	began := time.Now()
	must[*pb.DeleteAccountResponse](c, c.person(i), "Accounts.Delete", &pb.DeleteAccountRequest{UserId: c.person(i).User})
	c.settle()
	c.Logf("the erasure took %v", time.Since(began))
}

// When the owner of a large group is erased, the other members stay and the earliest one becomes the owner.
func TestErasure_OwnerOfLargeGroup(t *testing.T) {
	t.Parallel()
	c := newHostFixture(t)
	club := c.createGroup("club", *members)
	must[*pb.SendResponse](c, c.person(0), "Messages.Send", &pb.SendRequest{ConversationId: club, Content: pb.TextContent("welcome")})
	c.erase(0)
	group := must[*pb.GetGroupResponse](c, c.person(1), "Groups.Get", &pb.GetGroupRequest{ConversationId: club})
	if group.Role != pb.Role_OWNER || int(group.Members) != *members-1 {
		t.Errorf("the first who joined is %s of %d members, want the owner of %d", group.Role, group.Members, *members-1)
	}
	c.verify()
}

var dialogs = flag.Int("dialogs", 700, "how many people know the person who is erased")

// Erasure pages through all of a user's conversations, even if there are thousands.
func TestErasure_ReachesEveryConversation(t *testing.T) {
	t.Parallel()
	c := newHostFixture(t)
	for i := 1; i <= *dialogs; i++ {
		must[*pb.OpenDirectResponse](c, c.person(i), "Directs.Open", &pb.OpenDirectRequest{UserId: "person0"})
	}
	c.settle()
	c.erase(0)
	c.verify() // Reports any leftover row about an erased user.
	view := c.db.Snapshot()
	defer view.Close() //nolint:errcheck // The store is in memory.
	rows := 0
	who := fmt.Sprint(c.person(0).Ref())
	if err := view.Scan(nil, nil, false, func(key, _ []byte) bool {
		if fmt.Sprint(entity.RefOfKey(key)) == who {
			rows++
		}
		return true
	}); err != nil {
		t.Fatal(err)
	}
	const left = 4 // The account, its timer, the last tell number, and the time from which tokens are valid.
	if rows > left {
		t.Errorf("%d rows are left of an erased person, want %d", rows, left)
	}
}

func TestErasure_GroupStaysProtectedWithoutFormerAdmin(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, all := s.createGroupOfSize(3)
	do[*pb.SetRoleResponse](s, all[0], "Groups.SetRole", &pb.SetRoleRequest{ConversationId: team, UserId: all[1].User, Role: pb.Role_ADMIN})
	for _, admin := range []entity.Caller{all[1], all[0]} {
		do[*pb.SetProtectedResponse](s, admin, "Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: team, On: true})
	}
	do[*pb.RemoveResponse](s, all[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: team, UserId: all[1].User})
	seq := s.Send(all[0], team, "secret")
	s.DeleteAccount(all[1])
	_, refused := s.Try(all[2], "Messages.Forward", &pb.ForwardRequest{
		ConversationId:   team,
		ToConversationId: s.CreateGroup(all[2]),
		Seqs:             []uint64{seq},
	})
	if refused == nil {
		t.Error("a message of a protected group was forwarded, want a refusal")
	}
}

func TestErasure_GroupOutlivesOwnerAndFirstMembers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	team := s.CreateGroup(alice)
	for i := range 500 {
		guest := caller(1, fmt.Sprint("guest", i))
		s.Join(guest, team)
		do[*pb.LeaveResponse](s, guest, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	}
	s.Join(bob, team)
	s.DeleteAccount(alice)
	if _, refused := s.Try(bob, "Messages.Send", &pb.SendRequest{ConversationId: team, Content: pb.TextContent("hello")}); refused != nil {
		t.Errorf("bob gets %v, want to be the owner", refused)
	}
}

func TestErasure_DeletesCopiesOfDeletedOriginal(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := s.SignUp("alice"), s.SignUp("bob")
	ab := s.OpenDirect(alice, bob)
	seq := s.Send(alice, ab, "tulips")
	s.forwardTo(bob, ab, s.CreateGroup(bob), seq)
	for _, who := range []entity.Caller{alice, bob} {
		do[*pb.DeleteResponse](s, who, "Messages.Delete", &pb.DeleteRequest{ConversationId: ab, Seqs: []uint64{seq}})
	}
	s.DeleteAccount(alice)
	if n := s.CountRowsWith("tulips"); n != 0 {
		t.Errorf("the text is in %d rows, want 0", n)
	}
}

func TestErasure_KeptCopiesAreAnonymous(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("account_delete_messages", false)
	alice, bob := s.SignUp("alice"), s.SignUp("bob")
	ab := s.OpenDirect(alice, bob)
	team := s.CreateGroup(bob)
	s.forwardTo(bob, ab, team, s.Send(alice, ab, "tulips"))
	s.DeleteAccount(alice)
	if page := do[*pb.HistoryResponse](s, bob, "Messages.History", &pb.HistoryRequest{ConversationId: team}); strings.Contains(page.String(), "alice") {
		t.Errorf("history = %v, want no name", page)
	}
}

// A guardian and a minor are erased at the same time, and each sends the other Accounts.ForgetRelation. The exchange of
// tells must end.
func TestErasure_MutualErasureTerminates(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	mum, mia := s.SignUp("mum"), s.SignUp("mia")
	s.DeleteAccount(mum)
	s.DeleteAccount(mia)
	pol, _ := policy.Profile("dev")
	tells := []*entity.Tell{{From: mum.Ref(), Number: 100, Call: entity.Call{
		Method: s.Registry.ByName("Accounts.ForgetRelation"), To: mia.Ref(), Caller: mum, Req: &pb.ForgetRelationRequest{User: mum.Number},
	}}}
	for n := 0; len(tells) > 0; n++ {
		if n == 1000 {
			t.Fatalf("there were %d tells, want an end", n)
		}
		m := entity.NewMemory(tells[0].Call.To, func() (entity.Reader, func()) { return s.Rows(), func() {} })
		tells = m.Receive(s.Registry, tells[0], entity.Env{Now: s.Now(), Policy: &pol}).Tells
	}
}

func TestErasure_DeletesChannelPostsWithLastAdmin(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := s.SignUp("alice")
	news := do[*pb.CreateChannelResponse](s, alice, "Channels.Create", &pb.CreateChannelRequest{Name: "news"}).ConversationId
	bob := s.SignUp("bob")
	s.invite(alice, news, "bob")
	s.Join(bob, news)
	s.Send(alice, news, "tulips")
	s.DeleteAccount(alice)
	if n := s.CountRowsWith("tulips"); n != 0 {
		t.Errorf("the text is in %d rows, want 0", n)
	}
}

func TestErasure_ReachesConversationUnknownToUser(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := s.SignUp("alice")
	do[*pb.SetPrivacyResponse](s, alice, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_NOBODY})
	id := do[*pb.OpenDirectResponse](s, s.SignUp("eve"), "Directs.Open", &pb.OpenDirectRequest{UserId: "alice"}).ConversationId
	const members = 0x10
	key := rowKey(entity.Conversation(1, id), members, pb.MemberKey{User: alice.Number}.AppendTo(nil))
	_, before, _ := s.Rows().Get(key)
	s.DeleteAccount(alice)
	if _, after, _ := s.Rows().Get(key); !before || after {
		t.Errorf("the member's row exists: before %v, afterwards %v; want only before", before, after)
	}
}

// User entities and name entities are swept at different times, so a name's row can outlive the user's row that points
// to it. Erasure must still delete the name's row.
func TestErasure_FindsOrphanedUsernameRow(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		own, other string
		life       time.Duration
		begin      func(p *pushFixture, who string)
	}{
		{"FormerName", "FormerHolder", 7 * 24 * time.Hour, func(p *pushFixture, who string) {
			p.run(who, "Logins.SignInDevice", `first {id: 1 credential {method: MAIL name: "+mail"}} create: true`)
			p.run(who, "Logins.StoreCredential", `proved {id: 2 credential {method: MAIL name: "+other"}}`)
		}},
		{"PushToken", "PushHolder", 270 * 24 * time.Hour, func(p *pushFixture, who string) {
			p.register(who, `provider: FCM token: "the-token-of-bob"`)
		}},
	} {
		outlived := false
		for n := 0; n < 20 && !outlived; n++ { // The time of a sweep depends on the user id.
			p := newPushFixture(t)
			who := fmt.Sprint("canary", n)
			c.begin(p, who)
			for p.moveTime(c.life - time.Hour); p.CountRows(c.own) > 0; {
				p.moveTime(time.Minute)
			}
			outlived = p.CountRows(c.other) > 0
			p.correctClock(c.life) // Setting the clock back postpones the next sweep.
			if c.own == "FormerName" {
				p.run(who, "Logins.Confirm", `proved {id: 3 credential {method: MAIL name: "+other"}}`)
			}
			p.DeleteAccount(caller(1, who))
			p.WaitAndSettle(time.Minute)
			if p.CountRows(c.other) > 0 {
				t.Errorf("the %s of %s is left", c.other, who)
			}
		}
		if !outlived {
			t.Errorf("no %s has outlived its %s", c.other, c.own)
		}
	}
}

func TestErasure_DeletesUnreadablePostsEvenIfMessagesAreKept(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("account_delete_messages", false)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	tribe := s.createPublicTribe(bob)
	s.Join(ann, tribe)
	for kind := pb.Readers_MEMBERS; kind <= pb.Readers_ONLY_ME; kind++ {
		readers := &pb.Readers{Kind: kind}
		if kind == pb.Readers_CHOSEN {
			readers.UserIds = []string{"bob"}
		}
		do[*pb.SendResponse](s, ann, "Messages.Send", &pb.SendRequest{
			ConversationId: tribe,
			Content:        pb.TextContent("diary for " + kind.String()),
			Readers:        readers,
		})
	}
	s.DeleteAccount(ann)
	s.WaitAndSettle(time.Hour)
	if s.CountRowsWith("diary for ") != 1 || s.CountRowsWith("diary for MEMBERS") != 1 {
		t.Errorf("%d posts stay, want only that for all members", s.CountRowsWith("diary for "))
	}
}
