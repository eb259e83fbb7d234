package conversation

import (
	"fmt"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Check verifies that a conversation's member rows, their indexes and the hidden-message counts are
// consistent. It calls report for each problem.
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
	numbers map[uint32]string // user IDs of current and former members, by member number
	present uint32
}

func (c *verifier) report(format string, args ...any) { c.say(fmt.Sprintf(format, args...)) }

// members verifies the row of each member.
func (c *verifier) members() {
	head := c.Head().Seq
	for key, m := range Members.Scan(c, nil) {
		if m.UserId != "" && key.User != entity.UserNumber(c.Self().Tenant, m.UserId) {
			c.report("member %d is stored under the wrong user number %d", m.Number, key.User)
		}
		if other, taken := c.numbers[m.Number]; taken {
			c.report("members %q and %q share member number %d", other, m.UserId, m.Number)
		}
		c.numbers[m.Number] = m.UserId
		if m.Number == 0 || m.Number >= c.info.GetNextNumber() {
			c.report("member %d is out of range (next number is %d)", m.Number, c.info.GetNextNumber())
		}
		if name, ok := Numbers.Get(c, pb.MemberNumberKey{Member: m.Number}); !ok || name.UserNumber != key.User || name.UserId != m.UserId {
			c.report("member %d is missing or wrong in the member number index", m.Number)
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
			c.report("member %d does not match the current member index", m.Number)
		}
		if Admins.Has(c, pb.AdminKey(key)) != (m.Role >= pb.Role_ADMIN) {
			c.report("member %d does not match the admin index", m.Number)
		}
		if last.From > c.info.GetLatestFrom() || m.Since > head {
			c.report("member %d has a join position out of range (since %d, readable from %d, latest_from %d)",
				m.Number, m.Since, last.From, c.info.GetLatestFrom())
		}
	}
	if c.present != c.info.GetMembers() {
		c.report("found %d current members, but the stored count is %d", c.present, c.info.GetMembers())
	}
	if at := c.info.GetDissolvedAt(); at > head {
		c.report("dissolved at seq %d, but the log ends at %d", at, head)
	}
	if c.info == nil && len(c.numbers) > 0 {
		c.report("members exist, but the conversation row is missing")
	}
}

// readable checks that m's intervals are sorted and non-adjacent, that only a current member's last
// interval is open, and that none extends past the log's end or the conversation's dissolution.
func (c *verifier) readable(m *pb.Member, head uint64) {
	next := uint64(1)
	for i, in := range m.Readable {
		last := i == len(m.Readable)-1
		open := in.Through == 0
		if at := c.info.GetDissolvedAt(); at != 0 && max(in.From, in.Through) > at {
			c.report("member %d has readable ranges past the dissolution: %v", m.Number, m.Readable)
		}
		if in.From < next || in.From > head+1 || in.Through > head || !open && in.Through < in.From || open != (last && isCurrent(m)) {
			c.report("member %d has unsorted, overlapping or out-of-range readable ranges: %v", m.Number, m.Readable)
			return
		}
		next = in.Through + 2
	}
	if len(m.Readable) == 0 && (isCurrent(m) || c.info.GetType() != pb.Conversation_DIRECT) { // A direct conversation's side can start out closed.
		c.report("member %d has no readable range", m.Number)
	}
}

// names finds numbers that belong to no member.
func (c *verifier) names() {
	for key := range Numbers.Scan(c, nil) {
		if _, ok := c.numbers[key.Member]; !ok {
			c.report("member number %d has no member row", key.Member)
		}
	}
}

// presence finds current members without a member row.
func (c *verifier) presence() {
	for key := range CurrentMembers.Scan(c, nil) {
		if !Members.Has(c, pb.MemberKey(key)) {
			c.report("user %d is in the current member index, but has no member row", key.User)
		}
	}
}

// admins finds admins without a member row.
func (c *verifier) admins() {
	for key := range Admins.Scan(c, nil) {
		if !Members.Has(c, pb.MemberKey(key)) {
			c.report("user %d is in the admin index, but has no member row", key.User)
		}
	}
}

// hidden verifies the counts of messages that members deleted for themselves.
func (c *verifier) hidden() {
	head := c.Head().Seq
	counts := map[uint64]uint32{}
	gone, _ := lastExpired.Get(c)
	for key := range Hidden.Scan(c, nil) {
		if key.Member >= c.info.GetNextNumber() || key.Seq == 0 || key.Seq > head {
			c.report("member %d hid message %d, but the member or the message does not exist", key.Member, key.Seq)
		}
		if key.Member != ordinaryMembers && key.Seq > gone.GetSeq() { // Expiry deletes counts immediately, but Hidden rows only when the marker advances.
			counts[key.Seq]++
		}
	}
	for key, row := range HiddenCounts.Scan(c, nil) {
		if row.Members != counts[key.Seq] {
			c.report("message %d is hidden by %d members, but the stored count is %d", key.Seq, counts[key.Seq], row.Members)
		}
		delete(counts, key.Seq)
	}
	var uncounted []uint64
	for seq := range counts {
		uncounted = append(uncounted, seq)
	}
	slices.Sort(uncounted)
	for _, seq := range uncounted {
		c.report("message %d is hidden by %d members, but has no stored count", seq, counts[seq])
	}
}
