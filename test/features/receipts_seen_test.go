package features_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// TestReceipts_SendMarksOnlyWhatWasSeen mixes senders who have seen everything, something and nothing, in runs that
// cross the lookahead window and a bitmap block.
func TestReceipts_SendMarksOnlyWhatWasSeen(t *testing.T) {
	t.Parallel()
	c := newUnreadFixture(t, 3, withDropOnRevoke()...)
	rng := rand.New(rand.NewPCG(1, 0))
	c.say(0, 1)
	for i := range 1300 {
		who := rng.IntN(len(c.members))
		recent := c.calls[max(0, len(c.calls)-1-rng.IntN(2*conversation.OwnMessageLookahead))]
		switch p := rng.IntN(100); {
		case p < 90 || who == 2: // The third member never reads.
			c.sayHavingSeen(who, rng.IntN(len(c.members)), 0)
		case p < 93:
			c.sayHavingSeen(who, 0, recent)
		case p < 96:
			c.sayHavingSeen(who, 0, math.MaxUint64)
		case p < 98:
			c.markRead(who, recent)
		default:
			c.revoke(recent)
		}
		if i%20 == 0 {
			c.compare(fmt.Sprintf("after %d calls", i))
		}
	}
}

func TestReceipts_OwnUnsignedPostIsNotUnreadOrPushed(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	channel := p.run("ann", "Channels.Create", `request_id: "news" name: "News" public: true`).(*pb.CreateChannelResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", channel)
	p.run("ann", "Groups.SetRole", `conversation_id: %d user_id: "bob" role: ADMIN`, channel)
	p.say("ann", channel, "from ann")
	p.want("another admin's post", "News|from ann")
	p.say("bob", channel, "from bob")
	p.want("bob's own post")
	if got := p.run("bob", "Receipts.MarkRead", "conversation_id: %d", channel).(*pb.MarkReadResponse).Unread; got != 1 {
		t.Errorf("bob has %d unread posts, want 1", got)
	}
}
