package sim

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planLargeGroup plans a scenario in which all users join a group, send messages, run each feature's
// Hints.Sequence, and then mostly leave. This makes a conversation large and then small again while
// work is in flight, which random calls rarely do.
func (d *driver) planLargeGroup() {
	groups := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return !t.group || t.empty() })
	if len(groups) == 0 {
		return
	}
	d.conv = groups[d.w.rng.IntN(len(groups))]
	id := d.conv.ref.ID
	d.planLinkPreview()
	hidden := d.oneIn(2)
	for _, user := range userIDs {
		if d.conv.roles[user] >= pb.Role_ADMIN {
			d.plan(user, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN, HistoryHidden: &hidden})
			guest := d.pick(userIDs...) // The guest's privacy setting decides whether they are added or invited.
			d.plan(guest, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_INVITE, Audience: pb.Audience(1 + d.w.rng.IntN(2))})
			d.plan(user, "Groups.Invite", &pb.InviteRequest{ConversationId: id, UserIds: []string{guest}})
		}
	}
	for _, user := range d.shuffledUsers() {
		d.plan(user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
		if other := groups[d.w.rng.IntN(len(groups))]; other.roles[user] >= pb.Role_ADMIN {
			d.plan(user, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: id, Via: other.ref.ID})
		}
	}
	for _, user := range d.shuffledUsers() {
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
		d.plan(user, "Messages.Edit", &pb.EditRequest{ConversationId: id, Seq: d.seq(), Content: d.content()})
		if other := groups[d.w.rng.IntN(len(groups))]; other.isMember(user) {
			d.plan(user, "Messages.Forward", &pb.ForwardRequest{ConversationId: id, Seqs: []uint64{d.seq()}, ToConversationId: other.ref.ID})
		}
		d.planFeatureActions(user)
		d.plan(user, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
		if d.oneIn(4) {
			d.plan(user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
		}
	}
	for _, user := range userIDs {
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
	}
}

// planLinkPreview plans a message whose author then adds a preview, and sometimes removes it and opts out.
func (d *driver) planLinkPreview() {
	d.nonce++
	author := d.caller(false)
	id := d.conv.ref.ID
	seq := d.w.check.oracle.logs[d.conv.ref] + 1
	d.planOwn(author, &pb.SendRequest{ConversationId: id, Content: pb.TextContent(fmt.Sprintf("word%d\nsite.example", d.nonce))})
	d.planOwn(author, &pb.SetPreviewRequest{ConversationId: id, Seq: seq, Preview: &pb.Link{Url: "https://site.example", Title: "Site"}})
	if d.oneIn(2) {
		d.planOwn(author, &pb.SetPreviewRequest{ConversationId: id, Seq: seq})
		d.planOwn(author, &pb.SetPreviewsEnabledRequest{})
		d.planOwn(author, &pb.PreviewSettingsRequest{})
	}
}

// planDeclineInvitation plans an invitation that is declined. Random invitations usually add the user
// immediately.
func (d *driver) planDeclineInvitation() {
	groups := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return !t.group || t.empty() })
	if len(groups) == 0 {
		return
	}
	d.conv = groups[d.w.rng.IntN(len(groups))]
	all := d.shuffledUsers()
	id := d.conv.ref.ID
	host := slices.IndexFunc(all, func(user string) bool { return d.conv.roles[user] >= pb.Role_ADMIN })
	guest := slices.IndexFunc(all, func(user string) bool { return !d.conv.isMember(user) })
	if host < 0 || guest < 0 {
		return
	}
	d.plan(all[guest], "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_INVITE, Audience: pb.Audience_FRIENDS})
	d.pause()
	d.plan(all[host], "Groups.Invite", &pb.InviteRequest{ConversationId: id, UserIds: []string{all[guest]}})
	d.pause()
	d.plan(all[guest], "Groups.Decline", &pb.DeclineInvitationRequest{ConversationId: id})
}

// planChannel plans a new channel whose owner changes it, and invites the members of a group.
func (d *driver) planChannel() {
	owner, via, ok := d.chooseOwned()
	if !ok {
		return
	}
	d.nonce++
	who := entity.UserCaller(d.conv.ref.Tenant, owner, d.pick(devices...))
	signed := true
	create := d.ownCall(who, &pb.CreateChannelRequest{RequestId: fmt.Sprint("r", d.nonce), Name: "news"})
	d.planned = append(d.planned, create)
	d.pause()
	d.planOwn(who, &pb.ChangeChannelRequest{ConversationId: create.To.ID, Signatures: &signed})
	d.planOwn(who, &pb.SetChannelTopicRequest{ConversationId: create.To.ID, Topic: pb.ChannelTopic_NEWS})
	d.planOwn(who, &pb.GetChannelTopicRequest{ConversationId: create.To.ID})
	d.planOwn(who, &pb.InviteAllRequest{ConversationId: create.To.ID, Via: via})
	if d.w.check.oracleOff { // The oracle does not model server keys.
		key := entity.KeyCaller(who.Tenant, "shop", "")
		d.planOwn(key, &pb.AddGroupMembersRequest{ConversationId: create.To.ID, UserIds: []string{d.pick(userIDs...)}})
		d.planOwn(key, &pb.JoinedGroupsRequest{UserId: owner})
	}
}

// planAdminActions plans admin calls that change a channel or invite all members of another conversation.
func (d *driver) planAdminActions() {
	all := d.conversations()
	user := d.pick(userIDs...)
	signed := d.oneIn(2)
	for _, t := range all {
		d.conv = t
		if t.roles[user] < pb.Role_ADMIN {
			continue
		}
		if t.channel {
			d.plan(user, "Channels.Change", &pb.ChangeChannelRequest{ConversationId: t.ref.ID, Signatures: &signed})
		}
		via := slices.IndexFunc(all, func(other *conversationModel) bool {
			return other != t && other.ref.Tenant == t.ref.Tenant && other.isMember(user)
		})
		if t.group && via >= 0 {
			d.plan(user, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: t.ref.ID, Via: all[via].ref.ID})
			d.pause()
		}
	}
}

// planAuthorActions plans calls by an author on their own message or poll. Random calls rarely pair a
// message with its author.
func (d *driver) planAuthorActions() {
	for _, methods := range [][]string{{"Receipts.Readers", "Reactions.React", "Reactions.Actors"}, {"Polls.Vote", "Polls.Voters", "Polls.Close"}} {
		for _, method := range methods {
			m := d.w.reg.ByName(method)
			d.useHints(m.Feature)
			if method == methods[0] {
				convs := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return t.lastMarked(d.hints.TextEntity) == 0 })
				if len(convs) == 0 {
					if d.choose(d.conversations()) { // Create a poll for next time.
						d.plan(d.caller(false).User, "Polls.Create", &pb.CreatePollRequest{
							ConversationId: d.conv.ref.ID,
							Question:       "where?",
							Options:        []string{"here", "there"},
						})
					}
					break
				}
				d.conv = convs[d.w.rng.IntN(len(convs))]
			}
			d.marked = d.conv.lastMarked(d.hints.TextEntity)
			req := m.New()
			d.fill(req.ProtoReflect(), 0)
			d.plan(cmp.Or(d.conv.messages[d.marked].by, d.pick(userIDs...)), method, req)
		}
	}
}

// planFeatureActions plans the calls in each feature's Hints.Sequence.
func (d *driver) planFeatureActions(user string) {
	for _, f := range d.features {
		d.useHints(f.Name)
		for _, method := range d.hints.Sequence {
			if !slices.Contains(d.targetsFor(method), d.conv) {
				continue
			}
			if d.hints.TextEntity != "" {
				d.marked = d.conv.lastMarked(d.hints.TextEntity)
			}
			req := d.w.reg.ByName(method).New()
			d.fill(req.ProtoReflect(), 0)
			d.plan(user, method, req)
		}
	}
}

// plan queues a call by user in the tenant of d.conv.
func (d *driver) plan(user, method string, req proto.Message) {
	d.planFor(d.conv.ref.Tenant, user, method, req)
}

func (d *driver) planFor(t entity.Tenant, user, method string, req proto.Message) {
	caller := entity.UserCaller(t, user, d.pick(devices...))
	if c, refused := d.w.reg.NewCall(d.w.reg.ByName(method), caller, req); refused == nil && user != assistant {
		d.planned = append(d.planned, c)
	}
}

// pause queues a barrier that waits for all pending work. Without it, a call that asks another entity is
// usually overtaken by the next call.
func (d *driver) pause() { d.planned = append(d.planned, nil) }

func (d *driver) shuffledUsers() []string {
	all := slices.Clone(userIDs)
	d.w.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
