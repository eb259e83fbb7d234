package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The oracle tracks custom roles, restrictions and ban expiry through durable calls. It checks that no
// message violates them, and that the admin log retains only the text that it is allowed to.

// A rightsModel is the oracle's state of a conversation's custom roles, restrictions and bans.
type rightsModel struct {
	roles        map[uint32]*pb.CustomRole
	held         map[string]map[uint32]bool // by user ID and role; false if only the role's denials still apply
	restrictions map[string]*pb.Restriction // by user id
	bannedUntil  map[string]int64           // by user ID; zero means permanent
	withheld     []pb.Right_Kind
	lastRole     uint32
	link         string          // token of the latest invite link
	originals    map[string]bool // markers that the admin log may contain
}

func newRightsModel() rightsModel {
	return rightsModel{
		roles: map[uint32]*pb.CustomRole{}, held: map[string]map[uint32]bool{}, restrictions: map[string]*pb.Restriction{},
		bannedUntil: map[string]int64{}, originals: map[string]bool{},
	}
}

// observeRights returns a function that checks a Step against the rightsModel and then updates the model.
// It must run before the oracle's other observers.
func (o *oracle) observeRights(ref entity.Ref, j *host.Job, now time.Time, out *entity.Outcome) func() {
	if ref.Kind != pb.Kind_CONVERSATION {
		return func() {}
	}
	c := successfulCall(ref, j, out)
	var sent []*pb.Content
	for _, e := range out.Events {
		if message, ok := e.Body.(*pb.MessageSent); ok && e.By != assistant { // recordAnswer checks the assistant's messages.
			sent = append(sent, message.Content)
		}
	}
	return func() {
		t := o.conversations[ref]
		if t == nil && c == nil {
			return
		}
		t = o.conversation(ref)
		t.expireSanctions(now.UnixMilli())
		if c == nil {
			return
		}
		if edit, ok := c.Req.(*pb.EditRequest); ok {
			sent = append(sent, edit.Content)
		}
		for _, content := range sent {
			if t.group && len(out.Events) > 0 && !t.mayWrite(c.Caller.User, content) {
				o.w.fail("%s: %s has sent %v, although they may not; their restriction is %v",
					ref, c.Caller.User, content, t.rights.restrictions[c.Caller.User])
			}
		}
		t.recordRightsCall(c, out.Reply, now)
	}
}

// expireSanctions removes expired restrictions and bans.
func (t *conversationModel) expireSanctions(now int64) {
	maps.DeleteFunc(t.rights.restrictions, func(_ string, r *pb.Restriction) bool { return r.Until != 0 && r.Until <= now })
	maps.DeleteFunc(t.banned, func(user string, _ bool) bool {
		return t.rights.bannedUntil[user] != 0 && t.rights.bannedUntil[user] <= now
	})
}

func (t *conversationModel) recordRightsCall(c *entity.Call, reply proto.Message, now time.Time) {
	l := &t.rights
	end := func(until int64) int64 {
		if left := until - now.UnixMilli(); left < 30_000 || left > 366*86_400_000 {
			return 0
		}
		return until
	}
	switch req := c.Req.(type) {
	case *pb.CreateCustomRoleRequest:
		l.lastRole = reply.(*pb.CreateCustomRoleResponse).RoleId
		l.roles[l.lastRole] = &pb.CustomRole{Allows: req.Allows, Denies: req.Denies}
	case *pb.ChangeCustomRoleRequest:
		l.roles[req.RoleId] = &pb.CustomRole{Allows: req.Allows, Denies: req.Denies}
	case *pb.DeleteCustomRoleRequest:
		delete(l.roles, req.RoleId)
	case *pb.AssignRolesRequest:
		if l.held[req.UserId] == nil {
			l.held[req.UserId] = map[uint32]bool{}
		}
		for _, id := range req.Give {
			l.held[req.UserId][id] = true
		}
		for _, id := range req.Take {
			_, had := l.held[req.UserId][id]
			if resigns := req.UserId == c.Caller.User && t.roles[req.UserId] != pb.Role_OWNER; had && resigns &&
				(!l.held[req.UserId][id] || len(l.roles[id].GetDenies()) > 0) {
				l.held[req.UserId][id] = false // The role's denials still apply.
			} else {
				delete(l.held[req.UserId], id)
			}
		}
	case *pb.RestrictMemberRequest:
		l.restrictions[req.UserId] = &pb.Restriction{Denies: req.Denies, Until: end(req.Until)}
	case *pb.RemoveRequest:
		l.bannedUntil[req.UserId] = end(req.Until)
	case *pb.CreateInviteLinkRequest:
		l.link = reply.(*pb.CreateInviteLinkResponse).Link.Token
	case *pb.CreateTribeRequest:
		l.lastRole = 1
		l.withheld = req.Permissions.GetWithheld()
		l.roles[1] = &pb.CustomRole{Allows: []pb.Right_Kind{pb.Right_DELETE_MESSAGES, pb.Right_BAN}} // The role's other rights are irrelevant here.
	case *pb.ChangeTribeRequest:
		if len(req.Permissions.GetWithheld()) > 0 {
			l.withheld = req.Permissions.GetWithheld()
		}
	case *pb.CreateGroupRequest:
		l.withheld = req.Permissions.GetWithheld()
	case *pb.ChangeGroupRequest:
		if req.WithholdNothing || len(req.Permissions.GetWithheld()) > 0 {
			l.withheld = req.Permissions.GetWithheld()
		}
	case *pb.EditRequest:
		t.recordOriginal(req.Seq, req.Content)
	case *pb.SetPreviewRequest:
		t.recordOriginal(req.Seq, nil)
	case *pb.RevokeRequest:
		t.recordOriginal(req.Seq, nil)
	}
}

// recordOriginal records the markers in an edited or revoked message if the admin log may retain them.
func (t *conversationModel) recordOriginal(seq uint64, after *pb.Content) {
	_, copied := t.copies[seq]
	chat := t
	retains := t.large || t.channel || t.posts.tribe
	if t.posts.post != 0 {
		chat = t.posts.parent
		retains = true // A group can become large before the thread's tell arrives.
	}
	if !chat.group || !retains || copied || t.timers.expiries[seq].ttl != 0 || t.messages[seq] == nil {
		return
	}
	raw, _ := proto.Marshal(&pb.AdminLogEntry{Before: t.messages[seq].content, After: after}) // The content has already been marshaled once.
	for _, text := range markerPattern.FindAllString(string(raw), -1) {
		chat.rights.originals[text] = true
	}
}

// dropGrants removes the rights that a departing member's roles grant, but keeps their denials.
func (l *rightsModel) dropGrants(user string) {
	for id := range l.held[user] {
		l.held[user][id] = false
		if len(l.roles[id].GetDenies()) == 0 {
			delete(l.held[user], id)
		}
	}
}

// can reports whether a user has a right. usually is whether the user's rank grants it.
func (t *conversationModel) can(user string, right pb.Right_Kind, usually bool) bool {
	denied := slices.Contains(t.rights.restrictions[user].GetDenies(), right)
	for id, whole := range t.rights.held[user] {
		denied = denied || slices.Contains(t.rights.roles[id].GetDenies(), right)
		usually = usually || whole && (!t.channel || t.roles[user] >= pb.Role_ADMIN) && slices.Contains(t.rights.roles[id].GetAllows(), right)
	}
	return t.isMember(user) && usually && (!denied || t.roles[user] == pb.Role_OWNER)
}

func (t *conversationModel) mayWrite(user string, content *pb.Content) bool {
	images := t.roles[user] >= pb.Role_ADMIN || !slices.Contains(t.rights.withheld, pb.Right_SEND_IMAGES)
	return t.can(user, pb.Right_SEND, t.roles[user] >= t.timers.minSenderRole) && (content.GetImage() == nil || t.can(user, pb.Right_SEND_IMAGES, images))
}

func (t *conversationModel) mayBan(user string) bool {
	return t.can(user, pb.Right_BAN, t.roles[user] >= pb.Role_ADMIN)
}

// checkAdminLog returns a failure message if an entry is expired or contains text that must not be
// retained, or "" otherwise.
func (t *conversationModel) checkAdminLog(now time.Time, acts ...*pb.AdminLogEntry) string {
	for _, act := range acts {
		if now.Sub(time.UnixMilli(act.At)) > 48*time.Hour+5*time.Minute {
			return fmt.Sprintf("the admin log has an entry that is too old: %v", act)
		}
		raw, _ := proto.Marshal(act) // The content has already been marshaled once.
		for _, text := range markerPattern.FindAllString(string(raw), -1) {
			if !t.rights.originals[text] {
				return fmt.Sprintf("the admin log has %q, which it must not keep", text)
			}
		}
	}
	return ""
}

// planRestriction plans a scenario in which an owner restricts, bans or assigns a role to a member, who
// then tries to send messages.
func (d *driver) planRestriction() {
	owner, id, ok := d.chooseOwned()
	if !ok {
		return
	}
	whom := d.pick(slices.DeleteFunc(slices.Clone(userIDs), func(user string) bool { return user == owner })...)
	until := d.w.core.Now().Add(time.Duration(d.w.rng.IntN(2)) * 40 * time.Second).UnixMilli()
	rights := []pb.Right_Kind{[]pb.Right_Kind{pb.Right_SEND, pb.Right_SEND, pb.Right_SEND_IMAGES, pb.Right_BAN}[d.w.rng.IntN(4)]}
	d.plan(owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN})
	d.pause()
	d.plan(whom, "Groups.Join", &pb.JoinRequest{ConversationId: id})
	d.plan(whom, "Groups.SetAttributes", &pb.SetMemberAttributesRequest{
		ConversationId: id,
		UserId:         whom,
		Attributes:     []*pb.MemberAttribute{{Key: "a", Value: "b"}},
	})
	d.pause()
	if d.oneIn(2) {
		d.planCustomRole(owner, whom, rights)
	}
	if d.oneIn(4) {
		d.plan(owner, "Groups.Remove", &pb.RemoveRequest{ConversationId: id, UserId: whom, Until: until, DeleteMessages: d.oneIn(2)})
	} else if !d.oneIn(4) {
		d.plan(owner, "Groups.Restrict", &pb.RestrictMemberRequest{ConversationId: id, UserId: whom, Denies: []pb.Right_Kind{pb.Right_SEND}, Until: until})
	}
	d.pause()
	d.plan(whom, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
	d.plan(whom, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
	d.pause()
	d.plan(whom, "Groups.Join", &pb.JoinRequest{ConversationId: id})
	d.pause()
	d.plan(whom, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
	d.plan(owner, "Groups.AdminLog", &pb.AdminLogRequest{ConversationId: id})
}

// planCustomRole plans calls that create and assign a role, and sometimes change or delete it.
func (d *driver) planCustomRole(owner, whom string, rights []pb.Right_Kind) {
	id := d.conv.ref.ID
	next := d.conv.rights.lastRole + 1
	role := &pb.CreateCustomRoleRequest{ConversationId: id, Name: fmt.Sprint("role ", next), Denies: rights}
	if d.oneIn(3) {
		role.Allows, role.Denies = rights, nil
	}
	d.plan(owner, "Groups.CreateRole", role)
	d.pause()
	d.plan(owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: id, UserId: whom, Give: []uint32{next}})
	d.plan(owner, "Groups.SetTitle", &pb.SetMemberTitleRequest{ConversationId: id, UserId: whom, Title: "tenor"})
	if d.oneIn(3) {
		d.plan(owner, "Groups.ChangeRole", &pb.ChangeCustomRoleRequest{ConversationId: id, RoleId: next, Name: role.Name, Denies: role.Allows})
	} else if d.oneIn(3) {
		d.plan(owner, "Groups.DeleteRole", &pb.DeleteCustomRoleRequest{ConversationId: id, RoleId: next})
	}
}

// planJoinRequests plans calls in which non-members try the latest invite link and send join requests.
func (d *driver) planJoinRequests() {
	owner, id, ok := d.chooseOwned()
	if !ok {
		return
	}
	d.plan(owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_BY_REQUEST})
	d.pause()
	for _, user := range slices.DeleteFunc(d.shuffledUsers(), d.conv.isMember) {
		d.plan(user, "Groups.Join", &pb.JoinRequest{ConversationId: id, Link: d.conv.rights.link})
		d.plan(user, "Groups.AskToJoin", &pb.AskToJoinRequest{ConversationId: id, Text: "please"})
		d.pause()
		if d.oneIn(3) {
			d.plan(user, "Groups.WithdrawRequest", &pb.WithdrawJoinRequestRequest{ConversationId: id})
		}
		d.plan(owner, "Groups.Decide", &pb.DecideJoinRequestRequest{ConversationId: id, UserId: user, Approve: !d.oneIn(3)})
	}
	d.plan(owner, "Groups.CreateLink", &pb.CreateInviteLinkRequest{ConversationId: id, MaxUses: d.w.rng.Uint32N(2)})
	if d.oneIn(3) {
		d.plan(owner, "Groups.RevokeLink", &pb.RevokeInviteLinkRequest{ConversationId: id, LinkId: 1})
	}
}

// chooseOwned chooses a conversation that has an owner.
func (d *driver) chooseOwned() (owner string, id uint64, ok bool) {
	all := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return !t.group })
	if len(all) == 0 {
		return "", 0, false
	}
	d.conv = all[d.w.rng.IntN(len(all))]
	i := slices.IndexFunc(userIDs, func(user string) bool { return d.conv.isMember(user) && d.conv.roles[user] == pb.Role_OWNER })
	return userIDs[max(0, i)], d.conv.ref.ID, i >= 0
}
