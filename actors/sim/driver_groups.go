package sim

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
)

// gather plans a crowd: all users join a group while messages are sent there, perform the
// actions that features declare for a crowd, and then mostly leave. Random calls seldom come
// in this order. But only this order makes a conversation large and small again while much is
// in progress.
func (d *driver) gather() {
	groups := slices.DeleteFunc(d.talks(), func(t *talk) bool { return !t.group || t.empty() })
	if len(groups) == 0 {
		return
	}
	d.talk = groups[d.w.rng.IntN(len(groups))]
	id := d.talk.ref.ID
	hidden := d.one(2)
	for _, user := range people {
		if d.talk.roles[user] >= pb.Role_ADMIN {
			d.plan(user, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN, HistoryHidden: &hidden})
			guest := d.pick(people...) // They are added or invited, as they choose.
			d.plan(guest, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_INVITE, Audience: pb.Audience(1 + d.w.rng.IntN(2))})
			d.plan(user, "Groups.Invite", &pb.InviteRequest{ConversationId: id, UserIds: []string{guest}})
		}
	}
	for _, user := range d.shuffled() {
		d.plan(user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
		if other := groups[d.w.rng.IntN(len(groups))]; other.roles[user] >= pb.Role_ADMIN {
			d.plan(user, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: id, Via: other.ref.ID})
		}
	}
	for _, user := range d.shuffled() {
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
		d.plan(user, "Messages.Edit", &pb.EditRequest{ConversationId: id, Seq: d.seq(), Content: d.content()})
		if other := groups[d.w.rng.IntN(len(groups))]; other.present(user) {
			d.plan(user, "Messages.Forward", &pb.ForwardRequest{ConversationId: id, Seqs: []uint64{d.seq()}, ToConversationId: other.ref.ID})
		}
		d.together(user)
		d.plan(user, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
		if d.one(4) {
			d.plan(user, "Groups.Join", &pb.JoinRequest{ConversationId: id})
		}
	}
	for _, user := range people {
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: id, Content: d.content()})
	}
}

// spurn plans that somebody declines an invitation. Most random guests are added at once.
func (d *driver) spurn() {
	groups := slices.DeleteFunc(d.talks(), func(t *talk) bool { return !t.group || t.empty() })
	if len(groups) == 0 {
		return
	}
	d.talk = groups[d.w.rng.IntN(len(groups))]
	all, id := d.shuffled(), d.talk.ref.ID
	host := slices.IndexFunc(all, func(user string) bool { return d.talk.roles[user] >= pb.Role_ADMIN })
	guest := slices.IndexFunc(all, func(user string) bool { return !d.talk.present(user) })
	if host < 0 || guest < 0 {
		return
	}
	d.plan(all[guest], "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_INVITE, Audience: pb.Audience_FRIENDS})
	d.pause()
	d.plan(all[host], "Groups.Invite", &pb.InviteRequest{ConversationId: id, UserIds: []string{all[guest]}})
	d.pause()
	d.plan(all[guest], "Groups.Decline", &pb.DeclineInvitationRequest{ConversationId: id})
}

// govern plans what an admin does: they invite the members of another conversation, or change their channel.
func (d *driver) govern() {
	all, user, signed := d.talks(), d.pick(people...), d.one(2)
	for _, t := range all {
		if d.talk = t; t.roles[user] < pb.Role_ADMIN {
			continue
		}
		if t.channel {
			d.plan(user, "Channels.Change", &pb.ChangeChannelRequest{ConversationId: t.ref.ID, Signatures: &signed})
		}
		via := slices.IndexFunc(all, func(other *talk) bool { return other != t && other.ref.Tenant == t.ref.Tenant && other.present(user) })
		if t.group && via >= 0 {
			d.plan(user, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: t.ref.ID, Via: all[via].ref.ID})
			d.pause()
		}
	}
}

// revisit plans what an author does about their message, which may be a poll. Random calls seldom name both.
func (d *driver) revisit() {
	for _, methods := range [][]string{{"Receipts.Readers", "Reactions.React", "Reactions.Actors"}, {"Polls.Vote", "Polls.Voters", "Polls.Close"}} {
		for _, method := range methods {
			m := d.w.reg.ByName(method)
			d.try(m.Feature)
			if method == methods[0] {
				talks := slices.DeleteFunc(d.talks(), func(t *talk) bool { return t.last(d.trial.TextEntity) == 0 })
				if len(talks) == 0 {
					if d.choose(d.talks()) { // For the next time.
						d.plan(d.caller(false).User, "Polls.Create", &pb.CreatePollRequest{ConversationId: d.talk.ref.ID, Question: "where?", Options: []string{"here", "there"}})
					}
					break
				}
				d.talk = talks[d.w.rng.IntN(len(talks))]
			}
			d.marked = d.talk.last(d.trial.TextEntity)
			req := m.New()
			d.fill(req.ProtoReflect(), 0)
			d.plan(cmp.Or(d.talk.said[d.marked].by, d.pick(people...)), method, req)
		}
	}
}

// together plans the actions that features declare for a crowd.
func (d *driver) together(user string) {
	for _, f := range d.features {
		d.try(f.Name)
		for _, method := range f.SimHints.Sequence {
			if !slices.Contains(d.about(method), d.talk) {
				continue
			}
			if d.trial.TextEntity != "" {
				d.marked = d.talk.last(d.trial.TextEntity)
			}
			req := d.w.reg.ByName(method).New()
			d.fill(req.ProtoReflect(), 0)
			d.plan(user, method, req)
		}
	}
}

// plan adds a call of a current or future member to the planned calls.
func (d *driver) plan(user, method string, req proto.Message) {
	d.planFor(d.talk.ref.Tenant, user, method, req)
}

func (d *driver) planFor(t entity.Tenant, user, method string, req proto.Message) {
	caller := entity.UserCaller(t, user, d.pick(devices...))
	if c, refused := d.w.reg.NewCall(d.w.reg.ByName(method), caller, req); refused == nil && user != assistant {
		d.planned = append(d.planned, c)
	}
}

// pause plans that everything in progress ends. Otherwise a call usually overtakes one that asks another entity.
func (d *driver) pause() { d.planned = append(d.planned, nil) }

func (d *driver) shuffled() []string {
	all := slices.Clone(people)
	d.w.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
