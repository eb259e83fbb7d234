package feature_test

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// agreeable answers all questions that go outside of the server.
type agreeable struct{}

func (agreeable) Answer(q *entity.Question, done func()) {
	q.Answer(q.Method.NewReply(), nil)
	go done() // It ends when done returns.
}

// settle waits until every call and every tell has had its effect.
func (c *multitude) settle() {
	c.Helper()
	for !c.host.Settled() {
		select {
		case <-time.After(time.Millisecond):
		case <-c.ctx.Done():
			c.Fatal("the server does not come to rest")
		}
	}
}

// erase erases a person and waits until all have forgotten them.
func (c *multitude) erase(i int) {
	began := time.Now()
	must[*pb.DeleteAccountResponse](c, c.person(i), "Accounts.Delete", &pb.DeleteAccountRequest{UserId: c.person(i).User})
	c.settle()
	c.Logf("the erasure took %v", time.Since(began))
}

// Others go on as before in the group of an erased owner, however many they are.
func TestTheOwnerOfManyThousandsIsErased(t *testing.T) {
	c := newMultitude(t)
	club := c.open("club", *members)
	must[*pb.SendResponse](c, c.person(0), "Messages.Send", &pb.SendRequest{ConversationId: club, Content: say("welcome")})
	c.erase(0)
	group := must[*pb.GetGroupResponse](c, c.person(1), "Groups.Get", &pb.GetGroupRequest{ConversationId: club})
	if group.Role != pb.Role_OWNER || int(group.Members) != *members-1 {
		t.Errorf("the first who joined is %s of %d members, want the owner of %d", group.Role, group.Members, *members-1)
	}
	c.recount()
}

var dialogs = flag.Int("dialogs", 700, "how many people know the person who is erased")

// Somebody who knows thousands of people is forgotten by all of them, in pages.
func TestEveryPlaceForgetsAnErasedPerson(t *testing.T) {
	c := newMultitude(t)
	for i := 1; i <= *dialogs; i++ {
		must[*pb.OpenDirectResponse](c, c.person(i), "Directs.Open", &pb.OpenDirectRequest{UserId: "person0"})
	}
	c.settle()
	c.erase(0)
	c.recount() // It finds every row about an erased person.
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
	const left = 4 // Of the account, its timer, the number of the last tell, and since when tokens are valid.
	if rows > left {
		t.Errorf("%d rows are left of an erased person, want %d", rows, left)
	}
}
