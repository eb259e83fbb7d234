package conversation

import (
	"fmt"
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Check verifies the rows of a conversation: its members, by user and by number, who is a
// current member or an admin, and what members have deleted for themselves.
func Check(v *entity.View, report func(sentence string)) {
	c := verifier{View: v, say: report, info: Of(v), numbers: map[uint32]string{}}
	c.members()
	c.names()
	c.presence()
	c.admins()
	c.hidden()
}

// verifier holds the state of one call of Check.
type verifier struct {
	*entity.View
	say func(sentence string)

	info    *pb.Conversation
	numbers map[uint32]string // the user ids of members, present or past, by number
	present uint32
}

func (c *verifier) report(format string, args ...any) { c.say(fmt.Sprintf(format, args...)) }

// members verifies the row of each member.
func (c *verifier) members() {
	head := c.Head().Seq
	for key, m := range Members.Scan(c, nil) {
		if m.UserId != "" && key.User != entity.UserNumber(c.Self().Tenant, m.UserId) {
			c.report("member %d is under the number %d, which is another user's", m.Number, key.User)
		}
		if other, taken := c.numbers[m.Number]; taken {
			c.report("members %q and %q have the number %d", other, m.UserId, m.Number)
		}
		c.numbers[m.Number] = m.UserId
		if m.Number == 0 || m.Number >= c.info.GetNextNumber() {
			c.report("member %d is beyond the next number, which is %d", m.Number, c.info.GetNextNumber())
		}
		if name, ok := Numbers.Get(c, pb.MemberNumberKey{Member: m.Number}); !ok || name.UserNumber != key.User || name.UserId != m.UserId {
			c.report("member %d is not found by their number", m.Number)
		}
		c.readable(m, head)
		if isCurrent(m) {
			c.present++
		}
		last := &pb.Interval{}
		if n := len(m.Readable); n > 0 {
			last = m.Readable[n-1]
		}
		if here, ok := CurrentMembers.Get(c, pb.CurrentMemberKey(key)); ok != isCurrent(m) || ok && here.From != last.From {
			c.report("member %d is present in one table and not, or otherwise, in another", m.Number)
		}
		if Admins.Has(c, pb.StaffKey(key)) != (m.Role >= pb.Role_ADMIN) {
			c.report("member %d is an admin in one table and not in another", m.Number)
		}
		if last.From > c.info.GetLatestFrom() || m.Since > head {
			c.report("member %d came after event %d and reads from %d, and nobody is to read from later than %d", m.Number, m.Since, last.From, c.info.GetLatestFrom())
		}
	}
	if c.present != c.info.GetMembers() {
		c.report("%d members are present, and its row says %d", c.present, c.info.GetMembers())
	}
	if at := c.info.GetDissolvedAt(); at > head {
		c.report("it was dissolved by event %d, and its log has %d", at, head)
	}
	if c.info == nil && len(c.numbers) > 0 {
		c.report("it has members and no row that says what it is")
	}
}

// readable verifies what a member may read: the intervals are sorted and do not touch, the
// last one is open if the member has not left, and none goes beyond the log or beyond the
// dissolution of the conversation.
func (c *verifier) readable(m *pb.Member, head uint64) {
	next := uint64(1)
	for i, in := range m.Readable {
		last := i == len(m.Readable)-1
		open := in.Through == 0
		if at := c.info.GetDissolvedAt(); at != 0 && max(in.From, in.Through) > at {
			c.report("member %d may read what was said after the conversation was dissolved: %v", m.Number, m.Readable)
		}
		if in.From < next || in.From > head+1 || in.Through > head || !open && in.Through < in.From || open != (last && isCurrent(m)) {
			c.report("what member %d may read is not rising, apart and within the log: %v", m.Number, m.Readable)
			return
		}
		next = in.Through + 2
	}
	if len(m.Readable) == 0 && (isCurrent(m) || c.info.GetType() != pb.Conversation_DIRECT) { // A side may be closed from the beginning.
		c.report("member %d may read nothing", m.Number)
	}
}

// names finds numbers that belong to no member.
func (c *verifier) names() {
	for key := range Numbers.Scan(c, nil) {
		if _, ok := c.numbers[key.Member]; !ok {
			c.report("the number %d is no member's", key.Member)
		}
	}
}

// presence finds current members without a member row.
func (c *verifier) presence() {
	for key := range CurrentMembers.Scan(c, nil) {
		if !Members.Has(c, pb.MemberKey(key)) {
			c.report("the user %d is present and was never a member", key.User)
		}
	}
}

// admins finds admins without a member row.
func (c *verifier) admins() {
	for key := range Admins.Scan(c, nil) {
		if !Members.Has(c, pb.MemberKey(key)) {
			c.report("the user %d is an admin and was never a member", key.User)
		}
	}
}

// hidden verifies the counts of messages that members deleted for themselves.
func (c *verifier) hidden() {
	head := c.Head().Seq
	counts := map[uint64]uint32{}
	gone, _ := lastExpired.Get(c)
	for key := range Hidden.Scan(c, nil) {
		if key.Member == 0 || key.Member >= c.info.GetNextNumber() || key.Seq == 0 || key.Seq > head {
			c.report("member %d has deleted the message %d, and one of them does not exist", key.Member, key.Seq)
		}
		if key.Seq > gone.GetSeq() { // Counts of expired messages are deleted at once, but these rows only when the member reads on.
			counts[key.Seq]++
		}
	}
	for key, row := range HiddenCounts.Scan(c, nil) {
		if row.Members != counts[key.Seq] {
			c.report("message %d was deleted by %d members for themselves, and its count says %d", key.Seq, counts[key.Seq], row.Members)
		}
		delete(counts, key.Seq)
	}
	var uncounted []uint64
	for seq := range counts {
		uncounted = append(uncounted, seq)
	}
	slices.Sort(uncounted)
	for _, seq := range uncounted {
		c.report("message %d was deleted by %d members for themselves, and nobody counted", seq, counts[seq])
	}
}
