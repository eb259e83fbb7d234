package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/actors/pb"
)

// The oracle learns from events who is a member of a conversation. Large conversations and
// channels have no events for joins, so it learns those from the rows of the members. It
// decides by itself when a conversation is large. So it can check that each event reaches the
// right users: the members, or only the subscribers.

// A membership is the content of one member's row.
type membership struct {
	user string
	role pb.Role
}

// rows returns a function that learns from the rows of a Step. It runs after those for the
// events, or with grows before the one that says that the conversation has become large.
func (o *oracle) rows(ref entity.Ref, writes []entity.Write, grows bool) func() {
	var written []membership
	for _, w := range writes {
		m := &pb.Member{}
		if w.End != nil || w.Val == nil || !isMember(w.Key) {
			continue
		}
		if err := proto.Unmarshal(w.Val, m); err != nil {
			o.w.fail("%s: the row of a member cannot be read: %w", ref, err)
			continue
		}
		written = append(written, membership{m.UserId, m.Role})
	}
	return func() {
		if len(written) > 0 {
			o.placed(o.talk(ref), written, grows)
		}
	}
}

// placed compares the rows of members with the events so far.
func (o *oracle) placed(t *talk, written []membership, grows bool) {
	unseen, large := "", t.large
	for _, m := range written {
		in := m.role != pb.Role_ROLE_UNSPECIFIED
		switch {
		case in && t.dissolved != 0 && t.roles[m.user] == m.role: // The row has changed before the page with it was closed.
		case in && t.dissolved != 0:
			o.w.fail("%s: %s is a member, although it was dissolved", t.ref, m.user)
		case in && !t.present(m.user):
			delete(t.banned, m.user) // The rows do not say who has let them in.
			t.join(m.user, o.logs[t.ref]+1)
			t.since[m.user] = o.logs[t.ref]
			unseen = m.user
		case !in && t.present(m.user):
			o.w.fail("%s: %s is no longer a member, but there is no event for it", t.ref, m.user)
		}
		t.roles[m.user] = m.role
	}
	if o.resize(t); unseen != "" && !t.large && !t.channel {
		o.w.fail("%s: %s has joined, but there is no event for it", t.ref, unseen)
	}
	if grew := t.large && !large; grew != grows {
		o.w.fail("%s: it has become large: %v; an event says so: %v", t.ref, grew, grows)
	}
}

func becameLarge(e *entity.Event) bool {
	_, is := e.Body.(*pb.BecameLarge)
	return is
}

// returned checks that users who join are not banned. An invitation by an admin lifts the ban.
func (o *oracle) returned(t *talk, byAdmin bool, users ...string) {
	for _, user := range users {
		if t.banned[user] && !byAdmin {
			o.w.fail("%s: %s has joined again, although they are banned", t.ref, user)
		}
		delete(t.banned, user)
	}
}

// pardoned ends the bans of people to whom an admin has sent an invitation.
func (o *oracle) pardoned(t *talk, by string, invited []string) {
	for _, user := range invited {
		if t.mayBan(by) {
			delete(t.banned, user)
		}
	}
}

// resize decides whether a conversation is large, after a change of its members.
func (o *oracle) resize(t *talk) {
	members := 0
	for user := range t.members {
		if t.present(user) {
			members++
		}
	}
	policy := o.w.core.Policy(t.ref.Tenant)
	switch {
	case members > policyCount(policy, "large_above"):
		t.large = true
	case members < policyCount(policy, "small_below"):
		t.large = false
	}
}

// empty reports whether a conversation has no members.
func (t *talk) empty() bool {
	for user := range t.members {
		if t.present(user) {
			return false
		}
	}
	return true
}

// heard checks the recipients of an event of a conversation. They must be all users who may
// read it, either listed as members or as subscribers. For those who leave with the event, it
// must be the last one. large says whether the conversation was large before the event.
func (o *oracle) heard(t *talk, e *entity.Event, large bool) {
	gone := t.dissolved != 0 && e.Seq > t.dissolved
	var want []uint64
	if !large && !gone {
		want = t.audience(e.Seq)
	}
	if e.Audience.Subscribers != (large && !gone) || !slices.Equal(e.Audience.Users, want) {
		o.w.fail("%s: event %d (%s) has the wrong recipients: users %v, subscribers: %v; the conversation is large: %v, its members are %v",
			t.ref, e.Seq, e.Type.Name, e.Audience.Users, e.Audience.Subscribers, large, t.audience(e.Seq))
	}
	for _, user := range people {
		if t.forum.post != 0 { // Nobody hears a thread.
			break
		}
		number, may := entity.UserNumber(t.ref.Tenant, user), t.within(user, e.Seq)
		if may && e.IsLastFor(number) == t.within(user, e.Seq+1) {
			o.w.fail("%s: event %d (%s) is marked as the last one for %s: %v, which is wrong", t.ref, e.Seq, e.Type.Name, user, e.IsLastFor(number))
		}
		if !t.watching[user] {
			continue
		}
		hears := e.Audience.Subscribers || slices.Contains(e.Audience.Users, number)
		if hears != may {
			o.w.fail("%s: subscriber %s, event %d (%s): received = %v, but may read = %v", t.ref, user, e.Seq, e.Type.Name, hears, may)
		}
		if e.IsLastFor(number) {
			delete(t.watching, user)
		}
	}
	if t.channel && e.By != "" && t.roles[e.By] < pb.Role_ADMIN {
		o.w.fail("%s: event %d (%s) of a channel names %s, who is not an admin", t.ref, e.Seq, e.Type.Name, e.By)
	}
}

// disconnect ends all subscriptions.
func (o *oracle) disconnect() {
	for _, t := range o.conversations {
		clear(t.watching)
	}
}

// leaver returns the user for whom an event is the last one.
func (o *oracle) leaver(t *talk, e *entity.Event) string {
	for user := range t.members {
		if entity.UserNumber(t.ref.Tenant, user) == e.LastFor && t.present(user) {
			return user
		}
	}
	o.w.fail("%s: event %d (%s) is marked as the last one for somebody who is not a member", t.ref, e.Seq, e.Type.Name)
	return ""
}

// dissolve removes all members with an event.
func (t *talk) dissolve(seq uint64) {
	t.dissolved = seq
	for user := range t.members {
		if t.present(user) {
			t.leave(user, seq)
		}
	}
}

// viewing returns a function that learns from a Step who has viewed posts, and who is not counted.
func (o *oracle) viewing(ref entity.Ref, j *host.Job, turn entity.Env, out *entity.Outcome) func() {
	c := talked(ref, j, out)
	if c == nil {
		return func() {}
	}
	switch req := c.Req.(type) {
	case *pb.ShareRequest:
		return func() {
			if t := o.talk(ref); t.present(req.UserId) {
				t.privacy.off[req.UserId] = req.Off
			}
		}
	case *pb.ViewRequest:
		blocks := false
		for _, q := range turn.Answers {
			said, _ := q.Outcome().Reply.(*pb.HasBlockedResponse)
			blocks = blocks || said.GetYes()
		}
		return func() {
			if t, me := o.talk(ref), c.Caller.User; !blocks && !t.privacy.off[me] && !t.privacy.discreet[me] {
				t.view(me, req.Seq)
			}
		}
	}
	return func() {}
}

// view adds one view to each post that the user views for the first time.
func (t *talk) view(user string, through uint64) {
	for seq := max(t.viewed[user], t.since[user]) + 1; seq <= through; seq++ {
		t.views[seq]++
	}
	t.viewed[user] = max(t.viewed[user], through)
}

// wrongViews describes the error in a reply with numbers of views, or returns "".
func (t *talk) wrongViews(user string, asked []uint64, posts []*pb.PostViews) string {
	got := map[uint64]uint32{}
	for _, p := range posts {
		got[p.Seq] = p.Views
	}
	for _, seq := range asked {
		views, shown := got[seq]
		switch may := t.said[seq] != nil && t.may(user, seq); {
		case shown != may:
			return "it has the views of a post that the user may not see, or lacks those of one that they may see"
		case shown && views != t.views[seq]:
			return "the number of views is wrong"
		}
	}
	return ""
}

// kindAt and tableAt are positions in the key of an entity's row. The kind follows the shard
// and the tenant; the table follows the kind and the id.
const (
	kindAt  = 2 + 4
	tableAt = kindAt + 1 + 8
)

var memberTable = byte(proto.GetExtension((&pb.Member{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number)

// isMember reports whether a row is that of a member of a conversation. Rows of tells do not
// belong to an entity, so they have another kind.
func isMember(key []byte) bool {
	return len(key) > tableAt && key[kindAt] == byte(pb.Kind_CONVERSATION) && key[tableAt] == memberTable
}
