package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The oracle tracks membership through events. Large conversations and channels emit no join events, so
// for them it reads the member rows. It independently determines when a conversation is large, which lets
// it check whether each event should reach all members or only subscribers.

// A membership is the content of one member's row.
type membership struct {
	user string
	role pb.Role
}

// observeMemberRows returns a function that records a Step's member rows. It must run after the Step's
// events are recorded or, if grows is true, just before the BecameLarge event.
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
	unseen := ""
	large := t.large
	for _, m := range written {
		in := m.role != pb.Role_ROLE_UNSPECIFIED
		switch {
		case in && t.dissolved != 0 && t.roles[m.user] == m.role: // Members are removed in batches, and this row's batch is still pending.
		case in && t.dissolved != 0:
			o.w.fail("%s: %s is a member, although it was dissolved", t.ref, m.user)
		case in && !t.isMember(m.user):
			delete(t.banned, m.user) // The rows do not show whether an admin lifted the ban.
			t.join(m.user, o.logs[t.ref]+1)
			t.since[m.user] = o.logs[t.ref]
			unseen = m.user
		case !in && t.isMember(m.user):
			o.w.fail("%s: %s is no longer a member, but there is no event for it", t.ref, m.user)
		}
		t.roles[m.user] = m.role
	}
	o.resize(t)
	if unseen != "" && !t.large && !t.channel {
		o.w.fail("%s: %s has joined, but there is no event for it", t.ref, unseen)
	}
	if grew := t.large && !large; grew != grows {
		o.w.fail("%s: became large = %v, but BecameLarge emitted = %v", t.ref, grew, grows)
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

// liftBans unbans the invited users if the inviter has the BAN right.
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
	case members > policyCount(policy, "large_above") && !t.encryption.on:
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

// checkRecipients checks that an event reaches exactly the users who may read it, as members or as
// subscribers, and that it is marked as the last event for users who leave with it. large is whether the
// conversation was large before the event.
func (o *oracle) checkRecipients(t *conversationModel, e *entity.Event, large bool) {
	gone := t.dissolved != 0 && e.Seq > t.dissolved
	var want []uint64
	if !large && !gone {
		want = t.audience(e.Seq)
	}
	concealed := o.recordConcealed(t, e, large)
	if !concealed && (e.Audience.Subscribers != (large && !gone) || !slices.Equal(e.Audience.Users, want)) {
		o.w.fail("%s: event %d (%s) has the wrong recipients: users %v, subscribers: %v; the conversation is large: %v, its members are %v",
			t.ref, e.Seq, e.Type.Name, e.Audience.Users, e.Audience.Subscribers, large, t.audience(e.Seq))
	}
	for _, user := range userIDs {
		if t.posts.post != 0 { // Thread events have no recipients.
			break
		}
		number := entity.UserNumber(t.ref.Tenant, user)
		may := t.inReadableRange(user, e.Seq)
		if may && e.IsLastFor(number) == t.inReadableRange(user, e.Seq+1) {
			o.w.fail("%s: event %d (%s) is marked as the last one for %s: %v, which is wrong", t.ref, e.Seq, e.Type.Name, user, e.IsLastFor(number))
		}
		if !t.subscribers[user] {
			continue
		}
		hears := e.Audience.Subscribers || slices.Contains(e.Audience.Users, number)
		if hears != may && (hears || !concealed) {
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

// recordConcealed reports whether only users who are or were minors join or leave with e, and it has exactly the
// recipients of a concealed event: the users involved and the moderators or, if large is true, the user who leaves.
func (o *oracle) recordConcealed(t *conversationModel, e *entity.Event, large bool) bool {
	var named []string
	switch b := e.Body.(type) {
	case *pb.MembersJoined:
		named = b.UserIds
	case *pb.MemberJoined, *pb.MemberLeft, *pb.MemberRemoved:
		named = []string{b.(interface{ GetUserId() string }).GetUserId()}
	}
	isAdult := func(user string) bool { return !o.everMinor[entity.User(e.Ref.Tenant, user)] }
	if len(named) == 0 || slices.ContainsFunc(named, isAdult) || t.encryption.on {
		return false
	}
	involved := append(slices.Clone(named), e.By)
	var want []uint64
	for user := range t.members {
		isListed := !large && t.isMember(user) && (slices.Contains(involved, user) || t.seesMinors(user))
		if isListed || slices.Contains(named, user) {
			want = append(want, entity.UserNumber(t.ref.Tenant, user))
		}
	}
	slices.Sort(want)
	if e.Audience.Subscribers || !slices.Equal(e.Audience.Users, want) {
		return false
	}
	t.concealed[e.Seq] = involved
	return true
}

// conceals reports whether the user may get a hole for an event in which a minor joins or leaves.
func (t *conversationModel) conceals(user string, seq uint64) bool {
	involved, ok := t.concealed[seq]
	return ok && !slices.Contains(involved, user) && !t.seesMinors(user)
}

// seesMinors reports whether the user has any right of a moderator.
func (t *conversationModel) seesMinors(user string) bool {
	rights := []pb.Right_Kind{
		pb.Right_APPROVE, pb.Right_DELETE_MESSAGES, pb.Right_RESTRICT, pb.Right_BAN,
		pb.Right_SEE_LOG, pb.Right_CHANGE_SETTINGS, pb.Right_MANAGE_ROLES,
	}
	return slices.ContainsFunc(rights, func(right pb.Right_Kind) bool { return t.can(user, right, t.roles[user] >= pb.Role_ADMIN) })
}

// disconnect ends all subscriptions.
func (o *oracle) disconnect() {
	for _, t := range o.conversations {
		clear(t.subscribers)
	}
}

// leaver returns the member who leaves with event e.
func (o *oracle) leaver(t *conversationModel, e *entity.Event) string {
	for user := range t.members {
		if entity.UserNumber(t.ref.Tenant, user) == e.LastFor && t.isMember(user) {
			return user
		}
	}
	o.w.fail("%s: event %d (%s) is marked as the last event for a non-member", t.ref, e.Seq, e.Type.Name)
	return ""
}

// dissolve removes all members as of seq.
func (t *conversationModel) dissolve(seq uint64) {
	t.dissolved = seq
	for user := range t.members {
		if t.isMember(user) {
			t.leave(user, seq)
		}
	}
}

// observeViews returns a function that records post views, and the settings that exclude a user from view
// counts.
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

// checkViews validates the view counts returned to a user. It returns a failure message or "".
func (t *conversationModel) checkViews(user string, asked []uint64, posts []*pb.PostViews) string {
	got := map[uint64]uint32{}
	for _, p := range posts {
		got[p.Seq] = p.Views
	}
	for _, seq := range asked {
		views, shown := got[seq]
		switch may := t.messages[seq] != nil && t.mayRead(user, seq); {
		case shown != may:
			return "view counts do not match the set of posts that the user may read"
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

// isMember reports whether key belongs to a conversation's member table. The kind byte rules out tell
// rows, which belong to no entity.
func isMember(key []byte) bool {
	return len(key) > tableAt && key[kindAt] == byte(pb.Kind_CONVERSATION) && key[tableAt] == memberTable
}
