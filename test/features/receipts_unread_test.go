package features_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/test/featuretest"
)

// dropOnRevokeFeature can delete messages anywhere in a log when a message is revoked. Timers do this only
// where the retention time was changed.
var dropOnRevokeFeature = entity.Feature{Name: "droponrevoke", Parts: []entity.Part{
	entity.After(func(tx *entity.Tx, _ *pb.MessageRevoked) error {
		if head := tx.Head().Seq; head%3 == 0 {
			from := head / 3 * (head % 4)
			conversation.Expire(tx, from, min(head-1, from+head%50))
		}
		return nil
	}),
}}

func withDropOnRevoke() []entity.Feature {
	return append(feature.All[:len(feature.All):len(feature.All)], dropOnRevokeFeature)
}

// unreadFixture is a group with a reference model that counts unread messages one by one.
type unreadFixture struct {
	*server
	team    uint64
	members []entity.Caller
	read    []uint64        // read marker of each member
	gone    map[uint64]bool // revoked or expired
	hidden  []map[uint64]bool
	calls   []uint64 // seqs of messages
	whom    map[uint64]int
	author  map[uint64]int
}

func newUnreadFixture(t *testing.T, members int, features ...entity.Feature) *unreadFixture {
	reg, err := entity.New(features...)
	if err != nil {
		t.Fatal(err)
	}
	c := &unreadFixture{server: &server{featuretest.NewServer(t, reg)}, gone: map[uint64]bool{}, whom: map[uint64]int{}, author: map[uint64]int{}}
	for i := range members {
		who := caller(1, fmt.Sprint("member", i))
		if i == 0 {
			c.team = c.CreateGroup(who)
		} else {
			do[*pb.JoinResponse](c.server, who, "Groups.Join", &pb.JoinRequest{ConversationId: c.team})
		}
		c.members = append(c.members, who)
		c.read = append(c.read, 0)
		c.hidden = append(c.hidden, map[uint64]bool{})
	}
	return c
}

// say sends a message that mentions a member, from an author who has seen all earlier messages.
func (c *unreadFixture) say(who, whom int) {
	c.T.Helper()
	c.sayHavingSeen(who, whom, math.MaxUint64)
}

func (c *unreadFixture) sayHavingSeen(who, whom int, lastSeen uint64) {
	c.T.Helper()
	content := &pb.Content{Type: &pb.Content_Text{Text: &pb.Text{Text: "hello", Entities: []*pb.TextEntity{
		{Type: "mention", Length: 5, Value: c.members[whom].User},
	}}}}
	req := &pb.SendRequest{ConversationId: c.team, Content: content, LastSeenSeq: lastSeen}
	seq := do[*pb.SendResponse](c.server, c.members[who], "Messages.Send", req).Seq
	c.calls = append(c.calls, seq)
	c.read[who] = max(c.read[who], min(lastSeen, seq))
	c.author[seq] = who
	c.whom[seq] = whom
}

func (c *unreadFixture) markRead(who int, seq uint64) {
	c.T.Helper()
	do[*pb.MarkReadResponse](c.server, c.members[who], "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: c.team, Seq: seq})
	c.read[who] = max(c.read[who], seq)
}

// revoke revokes a message as the owner. Messages that dropOnRevokeFeature deletes with it are recorded,
// too.
func (c *unreadFixture) revoke(seq uint64) {
	c.T.Helper()
	if c.gone[seq] {
		return
	}
	call, refused := c.Registry.NewCall(c.Registry.ByName("Messages.Revoke"), c.members[0], &pb.RevokeRequest{ConversationId: c.team, Seq: seq})
	if refused != nil {
		c.T.Fatal(refused)
	}
	out, err := c.Call(call)
	if err != nil || out.Err != nil {
		c.T.Fatal(err, out.Err)
	}
	c.gone[seq] = true
	for _, e := range out.Events {
		if b, ok := e.Body.(*pb.MessagesExpired); ok {
			for _, seq := range c.calls {
				c.gone[seq] = c.gone[seq] || seq >= b.From && seq <= b.Through
			}
		}
	}
}

func (c *unreadFixture) hide(who int, seq uint64) {
	c.T.Helper()
	if c.gone[seq] {
		return
	}
	do[*pb.DeleteResponse](c.server, c.members[who], "Messages.Delete", &pb.DeleteRequest{ConversationId: c.team, Seqs: []uint64{seq}})
	c.hidden[who][seq] = true
}

// compare checks each member's unread counts against the reference model, and against a recount from the store.
func (c *unreadFixture) compare(when string) {
	c.T.Helper()
	for i, who := range c.members {
		unread, mentions := uint32(0), uint32(0)
		for _, seq := range c.calls {
			if seq > c.read[i] && c.author[seq] != i && !c.gone[seq] && !c.hidden[i][seq] {
				unread++
				if whom, ok := c.whom[seq]; ok && whom == i {
					mentions++
				}
			}
		}
		list := do[*pb.ListDialogsResponse](c.server, who, "Dialogs.List", &pb.ListDialogsRequest{})
		got := list.Dialogs[0].State
		if want := min(unread, conversation.MaxUnread); got.Unread != want || got.Mentions != min(mentions, want) {
			c.T.Errorf("%s: %s has %d unread messages and %d mentions, want %d and %d", when, who.User, got.Unread, got.Mentions, want, mentions)
		}
	}
	c.verify(when)
}

func TestReceipts_UnreadCountIsExact(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for seed := range uint64(2) {
		c := newUnreadFixture(t, 3, withDropOnRevoke()...)
		rng := rand.New(rand.NewPCG(seed, 0))
		for i := range 2400 {
			who := rng.IntN(len(c.members))
			if rng.IntN(40) > 0 {
				// One member writes alone for a long time, and the third one never writes.
				who = i / 700 % 2
			}
			switch p := rng.IntN(1000); {
			case p < 960 || len(c.calls) == 0:
				c.say(who, rng.IntN(len(c.members)))
			case p < 964:
				c.markRead(who, c.calls[rng.IntN(len(c.calls))])
			case p < 967:
				c.markRead(2, c.calls[rng.IntN(len(c.calls))])
			case p < 980:
				c.revoke(c.calls[rng.IntN(len(c.calls))])
			default:
				c.hide(2, c.calls[rng.IntN(len(c.calls))])
			}
			if i%500 == 499 {
				c.compare(fmt.Sprintf("seed %d after %d calls", seed, i))
			}
		}
		if c.verify("at the end") > 0 {
			t.Errorf("seed %d: the store counts differently", seed)
		}
	}
}

// bulkFeature treats a group's announcement as a command to send many messages or to delete a range of them.
var bulkFeature = entity.Feature{Name: "bulk", Parts: []entity.Part{
	entity.After(func(tx *entity.Tx, changed *pb.GroupChanged) error {
		var n, from, through uint64
		if _, err := fmt.Sscanf(changed.Announcement, "send %d", &n); err == nil {
			for range n {
				tx.Emit(&pb.MessageSent{Content: pb.TextContent("hello")})
			}
		}
		if _, err := fmt.Sscanf(changed.Announcement, "drop %d %d", &from, &through); err == nil {
			conversation.Expire(tx, from, through)
		}
		return nil
	}),
}}

func withBulkFeature() []entity.Feature {
	return append(feature.All[:len(feature.All):len(feature.All)], bulkFeature)
}

// announce has the owner send a command to bulkFeature.
func (c *unreadFixture) announce(format string, args ...any) {
	c.T.Helper()
	text := fmt.Sprintf(format, args...)
	do[*pb.ChangeGroupResponse](c.server, c.members[0], "Groups.Change", &pb.ChangeGroupRequest{ConversationId: c.team, Announcement: &text})
}

// sendMany sends many messages as the owner, a few hundred at once.
func (c *unreadFixture) sendMany(n int) {
	c.T.Helper()
	const atOnce = 500
	for ; n > 0; n -= atOnce {
		now := uint64(min(n, atOnce))
		c.announce("send %d (%d)", now, n)
		head := do[*pb.ListDialogsResponse](c.server, c.members[0], "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs[0].State.Head
		for seq := head - now + 1; seq <= head; seq++ {
			c.calls = append(c.calls, seq)
			c.author[seq] = 0
		}
	}
}

func (c *unreadFixture) drop(from, through uint64) {
	c.T.Helper()
	c.announce("drop %d %d", from, through)
	for _, seq := range c.calls {
		c.gone[seq] = c.gone[seq] || seq >= from && seq <= through
	}
}

func TestReceipts_UnreadCountIsCappedAtFourDigits(t *testing.T) {
	t.Parallel()
	c := newUnreadFixture(t, 2, withBulkFeature()...)
	c.sendMany(conversation.MaxUnread + 1)
	c.compare("at the most and one")
	c.revoke(c.calls[5])
	c.compare("at the most")
	c.markRead(1, c.calls[1])
	c.compare("below the most")
}

func TestReceipts_OwnMessageIsFoundOrRecorded(t *testing.T) {
	t.Parallel()
	for between := conversation.OwnMessageLookahead - 3; between < conversation.OwnMessageLookahead+3; between++ {
		c := newUnreadFixture(t, 2, withBulkFeature()...)
		c.sendMany(between)
		c.say(1, 0)
		c.say(0, 1)
		c.compare(fmt.Sprintf("one message after %d of another's", between))
	}
}

func TestReceipts_OwnMessageCountsAfterDeletion(t *testing.T) {
	t.Parallel()
	for _, drop := range [][2]uint64{{6, 6}, {5, 7}, {1, 6}, {1, 100}, {4, 4}} {
		c := newUnreadFixture(t, 2, withBulkFeature()...)
		c.sendMany(2) // Seqs 4 and 5.
		c.say(1, 0)
		c.say(0, 1)
		c.compare("before")
		c.drop(drop[0], drop[1])
		c.compare(fmt.Sprintf("after %v", drop))
		c.say(0, 1)
		c.drop(1, 6)
		c.compare("after all of it")
	}
}

func TestReceipts_LaterOwnMessageCountsAfterEarlierDeletion(t *testing.T) {
	t.Parallel()
	c := newUnreadFixture(t, 2, withBulkFeature()...)
	c.say(1, 0)
	c.sendMany(conversation.OwnMessageLookahead - 4)
	c.markRead(1, c.calls[len(c.calls)-1])
	c.sendMany(6)
	c.say(1, 0)
	mine := c.calls[len(c.calls)-1]
	c.say(0, 1)
	c.say(1, 0)
	c.say(0, 1)
	c.compare("before")
	c.drop(mine, mine)
	c.compare("after")
}

func TestReceipts_MarksStayUntilRead(t *testing.T) {
	t.Parallel()
	const block = 1024
	c := newUnreadFixture(t, 2, withBulkFeature()...)
	c.sendMany(3 * block)
	for _, i := range []int{block - 3, block - 2, block - 1, block, block + 1, 2*block - 2, 2*block - 1, 2 * block} {
		c.hide(1, c.calls[i-1])
		c.revoke(c.calls[i+10])
		c.compare("with marks")
	}
	for _, i := range []int{block - 4, block - 2, block - 1, block, block + 3, 2*block - 4, 2*block - 1, 2 * block} {
		c.markRead(1, c.calls[i])
		c.compare(fmt.Sprintf("read up to message %d", i+1))
	}
	c.drop(c.calls[0], c.calls[block+2])
	c.drop(c.calls[2*block+5], c.calls[2*block+20])
	c.compare("with some gone")
	c.drop(c.calls[0], c.calls[2*block+100])
	c.compare("with more gone")
}

func TestReceipts_SilentMemberIsCountedAfterWriting(t *testing.T) {
	t.Parallel()
	for between := conversation.OwnMessageLookahead - 2; between < conversation.OwnMessageLookahead+2; between++ {
		c := newUnreadFixture(t, 2, withBulkFeature()...)
		c.sendMany(2)
		c.say(1, 0)
		c.sendMany(between)
		for _, i := range []int{5, len(c.calls) - 1} {
			c.markRead(1, c.calls[i])
		}
		c.sendMany(3)
		c.say(1, 0)
		c.sendMany(2)
		c.compare(fmt.Sprintf("somebody wrote after they had read %d messages", between))
		c.markRead(1, c.calls[len(c.calls)-2])
		c.sendMany(4)
		c.compare("and read on")
	}
}

// TestReceipts_MessageCostsNoRowPerMember counts rows. A message is one event row, and a
// marker is written only occasionally, whether the other person marks each message as read
// before they answer, sends their position with the answer, or never reads.
func TestReceipts_MessageCostsNoRowPerMember(t *testing.T) {
	t.Parallel()
	for _, reading := range []string{"marks", "sends", "never"} {
		s := newServer(t)
		both := []entity.Caller{caller(1, "alice"), caller(1, "bob")}
		ab := do[*pb.OpenDirectResponse](s, both[0], "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
		send := s.Registry.ByName("Messages.Send")
		written := 0
		const messages = 10 * conversation.OwnMessageLookahead
		for i := range messages {
			req := &pb.SendRequest{ConversationId: ab, Content: pb.TextContent("hello")}
			if reading == "sends" {
				req.LastSeenSeq = uint64(i + 1)
			}
			call, refused := s.Registry.NewCall(send, both[i%2], req)
			if refused != nil {
				t.Fatal(refused)
			}
			out, err := s.Call(call)
			if err != nil || out.Err != nil {
				t.Fatal(err, out.Err)
			}
			written += len(out.Writes) - 1
			if reading == "marks" {
				seq := out.Reply.(*pb.SendResponse).Seq
				do[*pb.MarkReadResponse](s, both[1-i%2], "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: ab, Seq: seq})
			}
		}
		// For every OwnMessageLookahead messages, each user's read marker is written once, and one row records the
		// requests. A user who never reads also writes a bitmap.
		most := 3 * messages / conversation.OwnMessageLookahead
		if reading == "never" {
			most = 5 * messages / conversation.OwnMessageLookahead
		}
		if written > most {
			t.Errorf("reading %s: %d messages have written %d rows beside themselves, want %d at most", reading, messages, written, most)
		}
	}
}

func TestReceipts_VerifyReportsWrongCounts(t *testing.T) {
	t.Parallel()
	c := newUnreadFixture(t, 2, feature.All...)
	for range 5 {
		c.say(0, 1)
	}
	c.revoke(c.calls[3])
	if n := c.verify("as it is"); n != 0 {
		t.Fatalf("%d problems were found, want none", n)
	}
	const marked = 0x17
	const tableAt = 15 // A key starts with shard, tenant, kind and id.
	var forgotten []entity.Write
	err := c.Rows().Scan(nil, nil, false, func(key, _ []byte) bool {
		if len(key) > tableAt && key[tableAt] == marked && key[6] == byte(pb.Kind_CONVERSATION) {
			forgotten = append(forgotten, entity.Write{Key: append([]byte{}, key...)})
		}
		return true
	})
	if err != nil || len(forgotten) != 2 { // One row for deleted messages and one for mentions.
		t.Fatalf("marks are in %d rows, want 2 (%v)", len(forgotten), err)
	}
	c.Rows().Commit(forgotten[:1])
	if n := c.verify("without a mark"); n == 0 {
		t.Error("a deleted message is counted, but no problem was found")
	}
}

// TestReceipts_SettingReachesEveryConversation turns read receipts off and on again for a user with more conversations
// than one step can update.
func TestReceipts_SettingReachesEveryConversation(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := caller(1, "alice")
	all := s.createGroups(alice, 450)
	off := func() (n int) {
		for _, id := range all {
			_, refused := s.Try(alice, "Receipts.Readers", &pb.ReadersRequest{ConversationId: id, Seq: s.Send(alice, id, "who reads this?")})
			if refused != nil {
				n++
			}
		}
		return n
	}
	do[*pb.SetSharingResponse](s, alice, "Receipts.SetSharing", &pb.SetSharingRequest{})
	if n := off(); n != len(all) {
		t.Errorf("in %d conversations alice's read receipts are off, want %d", n, len(all))
	}
	do[*pb.SetSharingResponse](s, alice, "Receipts.SetSharing", &pb.SetSharingRequest{On: true})
	if n := off(); n != 0 {
		t.Errorf("in %d conversations alice's read receipts are still off", n)
	}
}
