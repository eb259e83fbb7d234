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

// observeMemberRows returns a function that learns from the rows of a Step. It runs after those for the
// events, or with grows before the one that says that the conversation has become large.
func (o *oracle) observeMemberRows(ref entity.Ref, writes []entity.Write, grows bool) func() {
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
			o.checkMemberRows(o.conversation(ref), written, grows)
		}
	}
}

// checkMemberRows compares the rows of members with the events so far.
func (o *oracle) checkMemberRows(t *conversationModel, written []membership, grows bool) {
	unseen, large := "", t.large
	for _, m := range written {
		in := m.role != pb.Role_ROLE_UNSPECIFIED
		switch {
		case in && t.dissolved != 0 && t.roles[m.user] == m.role: // The row has changed before the page with it was closed.
		case in && t.dissolved != 0:
			o.w.fail("%s: %s is a member, although it was dissolved", t.ref, m.user)
		case in && !t.isMember(m.user):
			delete(t.banned, m.user) // The rows do not say who has let them in.
			t.join(m.user, o.logs[t.ref]+1)
			t.since[m.user] = o.logs[t.ref]
			unseen = m.user
		case !in && t.isMember(m.user):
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

// checkNotBanned checks that users who join are not banned. An invitation by an admin lifts the ban.
func (o *oracle) checkNotBanned(t *conversationModel, byAdmin bool, users ...string) {
	for _, user := range users {
		if t.banned[user] && !byAdmin {
			o.w.fail("%s: %s has joined again, although they are banned", t.ref, user)
		}
		delete(t.banned, user)
	}
}

// liftBans ends the bans of people to whom an admin has sent an invitation.
func (o *oracle) liftBans(t *conversationModel, by string, invited []string) {
	for _, user := range invited {
		if t.mayBan(by) {
			delete(t.banned, user)
		}
	}
}

// resize decides whether a conversation is large, after a change of its members.
func (o *oracle) resize(t *conversationModel) {
	members := 0
	for user := range t.members {
		if t.isMember(user) {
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
func (t *conversationModel) empty() bool {
	for user := range t.members {
		if t.isMember(user) {
			return false
		}
	}
	return true
}

// checkRecipients checks the recipients of an event of a conversation. They must be all users who may
// read it, either listed as members or as subscribers. For those who leave with the event, it
// must be the last one. large says whether the conversation was large before the event.
func (o *oracle) checkRecipients(t *conversationModel, e *entity.Event, large bool) {
	gone := t.dissolved != 0 && e.Seq > t.dissolved
	var want []uint64
	if !large && !gone {
		want = t.audience(e.Seq)
	}
	if e.Audience.Subscribers != (large && !gone) || !slices.Equal(e.Audience.Users, want) {
		o.w.fail("%s: event %d (%s) has the wrong recipients: users %v, subscribers: %v; the conversation is large: %v, its members are %v",
			t.ref, e.Seq, e.Type.Name, e.Audience.Users, e.Audience.Subscribers, large, t.audience(e.Seq))
	}
	for _, user := range userIDs {
		if t.posts.post != 0 { // Nobody hears a thread.
			break
		}
		number, may := entity.UserNumber(t.ref.Tenant, user), t.inReadableRange(user, e.Seq)
		if may && e.IsLastFor(number) == t.inReadableRange(user, e.Seq+1) {
			o.w.fail("%s: event %d (%s) is marked as the last one for %s: %v, which is wrong", t.ref, e.Seq, e.Type.Name, user, e.IsLastFor(number))
		}
		if !t.subscribers[user] {
			continue
		}
		hears := e.Audience.Subscribers || slices.Contains(e.Audience.Users, number)
		if hears != may {
			o.w.fail("%s: subscriber %s, event %d (%s): received = %v, but may read = %v", t.ref, user, e.Seq, e.Type.Name, hears, may)
		}
		if e.IsLastFor(number) {
			delete(t.subscribers, user)
		}
	}
	if t.channel && e.By != "" && t.roles[e.By] < pb.Role_ADMIN {
		o.w.fail("%s: event %d (%s) of a channel names %s, who is not an admin", t.ref, e.Seq, e.Type.Name, e.By)
	}
}

// disconnect ends all subscriptions.
func (o *oracle) disconnect() {
	for _, t := range o.conversations {
		clear(t.subscribers)
	}
}

// leaver returns the user for whom an event is the last one.
func (o *oracle) leaver(t *conversationModel, e *entity.Event) string {
	for user := range t.members {
		if entity.UserNumber(t.ref.Tenant, user) == e.LastFor && t.isMember(user) {
			return user
		}
	}
	o.w.fail("%s: event %d (%s) is marked as the last one for somebody who is not a member", t.ref, e.Seq, e.Type.Name)
	return ""
}

// dissolve removes all members with an event.
func (t *conversationModel) dissolve(seq uint64) {
	t.dissolved = seq
	for user := range t.members {
		if t.isMember(user) {
			t.leave(user, seq)
		}
	}
}

// observeViews returns a function that learns from a Step who has viewed posts, and who is not counted.
func (o *oracle) observeViews(ref entity.Ref, j *host.Job, env entity.Env, out *entity.Outcome) func() {
	c := successfulCall(ref, j, out)
	if c == nil {
		return func() {}
	}
	switch req := c.Req.(type) {
	case *pb.ShareRequest:
		return func() {
			if t := o.conversation(ref); t.isMember(req.UserId) {
				t.privacy.receiptsOff[req.UserId] = req.Off
			}
		}
	case *pb.ViewRequest:
		blocks := false
		for _, q := range env.Answers {
			said, _ := q.Outcome().Reply.(*pb.HasBlockedResponse)
			blocks = blocks || said.GetYes()
		}
		return func() {
			if t, me := o.conversation(ref), c.Caller.User; !blocks && !t.privacy.receiptsOff[me] && !t.privacy.discreet[me] {
				t.view(me, req.Seq)
			}
		}
	}
	return func() {}
}

// view adds one view to each post that the user views for the first time.
func (t *conversationModel) view(user string, through uint64) {
	for seq := max(t.viewed[user], t.since[user]) + 1; seq <= through; seq++ {
		t.views[seq]++
	}
	t.viewed[user] = max(t.viewed[user], through)
}

// checkViews describes the error in a reply with numbers of views, or returns "".
func (t *conversationModel) checkViews(user string, asked []uint64, posts []*pb.PostViews) string {
	got := map[uint64]uint32{}
	for _, p := range posts {
		got[p.Seq] = p.Views
	}
	for _, seq := range asked {
		views, shown := got[seq]
		switch may := t.messages[seq] != nil && t.mayRead(user, seq); {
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
