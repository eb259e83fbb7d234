package sim

import (
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// publicModel is the oracle's state of a group or channel that is or was public.
type publicModel struct {
	username string // empty while the chat is private
	from     uint64 // the seq at which the chat last became public
	visitor  string // the non-member whose query is being checked, if any
}

func (p *publicModel) recordUsername(username string, seq uint64) {
	if p.username == "" && username != "" {
		p.from = seq
	}
	p.username = username
}

func (t *conversationModel) isPublic() bool { return t.public.username != "" && !t.empty() }

// mayVisit reports whether a user may read this chat without being a member.
func (t *conversationModel) mayVisit(user string) bool {
	return t.isPublic() && !t.isMember(user) && !t.posts.banned[entity.UserNumber(t.ref.Tenant, user)]
}

// isOpenToVisitors reports whether a query returns public messages to non-members. All other queries, and
// all events, require membership.
func isOpenToVisitors(c *entity.Call) bool {
	switch req := c.Req.(type) {
	case *pb.HistoryRequest:
		return !req.MembershipOnly
	case *pb.ListPinsRequest, *pb.ListReactionsRequest, *pb.ViewsRequest:
		return true
	}
	return false
}

// visits reports whether the user can reach seq only as a visitor.
func (t *conversationModel) visits(user string, seq uint64) bool {
	return user != "" && user == t.public.visitor && seq >= t.public.from && !t.inMembership(user, seq)
}

// isPublicMessage reports whether the author of a message lets a visitor read it.
func (t *conversationModel) isPublicMessage(visitor string, seq uint64) bool {
	m := t.messages[seq]
	return m != nil && m.by != assistant && t.oracle.mayReach(t.ref.Tenant, m.by, visitor, true) && !t.postedAsMinor(seq)
}

// planPublicChat plans a scenario in which a chat with messages becomes public, other users read and join
// it, and it sometimes becomes private again.
func (d *driver) planPublicChat() {
	chats := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool {
		return !t.group || t.empty() || t.posts.tribe || t.posts.parent != nil
	})
	if len(chats) == 0 {
		return
	}
	d.conv = chats[d.w.rng.IntN(len(chats))]
	i := slices.IndexFunc(userIDs, func(user string) bool { return d.conv.roles[user] == pb.Role_OWNER })
	if i < 0 {
		return
	}
	id := d.conv.ref.ID
	owner := userIDs[i]
	name := d.pick("bobby", fmt.Sprint("chat_", id))
	d.plan(owner, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
	d.plan(owner, "Groups.SetUsername", &pb.SetGroupUsernameRequest{ConversationId: id, Username: name})
	if d.oneIn(3) { // Race for the username.
		d.plan(d.pick(userIDs...), "Profiles.ClaimName", &pb.ClaimNameRequest{Username: name})
	}
	d.pause()
	d.plan(owner, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
	d.plan(d.pick(userIDs...), "Groups.Join", &pb.JoinRequest{ConversationId: id})
	d.pause()
	d.plan(d.pick(userIDs...), "Messages.History", &pb.HistoryRequest{ConversationId: id})
	if d.oneIn(3) {
		d.plan(owner, "Groups.SetUsername", &pb.SetGroupUsernameRequest{ConversationId: id})
	}
}

// readPublicChat checks, at the end of a run, what every user sees of a chat that is or was public.
func (d *driver) readPublicChat(t *conversationModel) {
	query := func(user string, req proto.Message) entity.Outcome {
		c := d.ownCall(t.callerFor(user), req)
		out := d.w.reg.Query(d.w.check.durable, c, d.w.check.queryEnv(c.To))
		t.oracle.checkQueryReply(c, entity.Result{Reply: out.Reply, Err: out.Err})
		return out
	}
	for _, user := range userIDs {
		err := query(user, &pb.HistoryRequest{ConversationId: t.ref.ID}).Err
		if may := t.mayVisit(user) || len(t.members[user]) > 0; may != (err == nil) {
			d.w.fail("%s: %s may read the history: %v, but got the error %v", t.ref, user, may, err)
		}
		query(user, &pb.ListPinsRequest{ConversationId: t.ref.ID})
		query(user, &pb.ListReactionsRequest{ConversationId: t.ref.ID, Seqs: slices.Sorted(maps.Keys(t.reactions))})
	}
	if name := t.public.username; name != "" {
		found, _ := query(userIDs[0], &pb.FindNameRequest{Username: name}).Reply.(*pb.FindNameResponse)
		if owns := found.GetConversationId() == t.ref.ID; owns != t.isPublic() {
			d.w.fail("%s is public: %v, but owns the username %s: %v", t.ref, t.isPublic(), name, owns)
		}
	}
}
