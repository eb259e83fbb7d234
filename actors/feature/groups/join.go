package groups

import (
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

func invite(tx *entity.Tx, req *pb.InviteRequest) (*pb.InviteResponse, error) {
	me, err := requireInviter(tx, req.Via)
	if err != nil {
		return nil, err
	}
	if len(req.UserIds) == 0 {
		return nil, entity.Errorf(entity.Invalid, "user_ids is empty: list the people to invite")
	}
	willing, err := filterAddable(tx, req.UserIds, req.Via)
	if err != nil {
		return nil, err
	}
	return admitAll(tx, req.UserIds, willing, conversation.Can(tx, me, pb.Right_BAN))
}

func inviteAll(tx *entity.Tx, req *pb.InviteAllRequest) (*pb.InviteAllResponse, error) {
	if _, err := requireInviter(tx, req.Via); err != nil {
		return nil, err
	}
	if req.Via == 0 {
		return nil, entity.Errorf(entity.Invalid, "via is missing: set it to the conversation whose members you want to invite")
	}
	page, err := entity.Ask[*pb.MembersToInviteResponse](tx, &pb.MembersToInviteRequest{ConversationId: req.Via, Cursor: req.Cursor})
	if err != nil {
		return nil, err
	}
	all, err := admitAll(tx, page.UserIds, conversation.Addable(tx, page.UserIds, page.Acquainted), false)
	return &pb.InviteAllResponse{UserIds: all.GetUserIds(), Invited: all.GetInvited(), Refused: all.GetRefused(), Cursor: page.Cursor}, err
}

// requireInviter returns the caller's row. It returns an error if the caller may not invite
// people here, or if via cannot be the conversation from which they know these people.
func requireInviter(tx *entity.Tx, via uint64) (*pb.Member, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if via >= 1<<entity.NumberBits || via == tx.Self().ID {
		return nil, entity.Errorf(entity.Invalid, "via must be another conversation in which you are a member with them")
	}
	return me, conversation.RequireRight(tx, me, pb.Right_INVITE)
}

// filterAddable returns those of the given users whom the caller may add without an invitation. Each of
// them decides that. Many allow it to people with whom they have a direct conversation, or share
// the conversation via.
func filterAddable(tx *entity.Tx, users []string, via uint64) (willing []string, err error) {
	if most := conversation.MaxInvites.Of(tx); len(users) > most {
		return nil, entity.Errorf(entity.TooLarge, "at most %d people can be invited at a time", most)
	}
	var absent []string
	for i, user := range users {
		if !entity.ValidUserID(user) {
			return nil, entity.Errorf(entity.Invalid, "user_ids: %s", entity.UserIDRule)
		}
		if _, there := conversation.Member(tx, user); there && !conversation.HidesMembers(tx) || slices.Contains(users[:i], user) {
			continue
		}
		absent = append(absent, user)
	}
	if via == 0 || len(absent) == 0 {
		return conversation.Addable(tx, absent, nil), nil
	}
	shared, err := entity.Ask[*pb.AcquaintedResponse](tx, &pb.AcquaintedRequest{ConversationId: via, UserIds: absent})
	if err != nil {
		return nil, err
	}
	return conversation.Addable(tx, absent, shared.UserIds), nil
}

// membersToInvite returns a page of the people who are in a conversation with the caller. It refuses
// channels, because their subscribers do not know each other.
func membersToInvite(v *entity.View, req *pb.MembersToInviteRequest) (*pb.MembersToInviteResponse, error) {
	me, err := conversation.RequireMember(v)
	switch most := conversation.MaxInvites.Of(v); {
	case err != nil:
		return nil, err
	case conversation.HidesMembers(v):
		return nil, entity.Errorf(entity.Denied, "the subscribers of a channel do not know each other: invite people whom you know from another conversation")
	case conversation.Of(v).Type == pb.Conversation_DIRECT:
		return nil, entity.Errorf(entity.Invalid, "invite the other person in a direct conversation by their user id")
	case int(conversation.Of(v).Members) > most && !conversation.Can(v, me, pb.Right_APPROVE):
		return nil, entity.Errorf(entity.Denied, "only admins can invite all members of a conversation with more than %d people", most)
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, uint32(conversation.MaxInvites.Of(v)))
	if err != nil {
		return nil, err
	}
	users, cursor := conversation.MembersAfter(v, after, limit)
	users = slices.DeleteFunc(users, entity.IsAssistant) // Only who names one adds it.
	resp := &pb.MembersToInviteResponse{UserIds: users, Cursor: cursor}
	if int(conversation.Of(v).Members) <= conversation.MaxAcquainted.Of(v) {
		resp.Acquainted = conversation.AcquaintedMembers(v, me, conversation.ActiveMembers(v, users))
	}
	return resp, nil
}

// admitAll lets in those of the given users who are willing, and invites the others and those
// who were members before. Banned users are only invited with an amnesty. If the caller may not see the
// members, the result does not depend on who is a member or is banned.
func admitAll(tx *entity.Tx, users, willing []string, liftBans bool) (*pb.InviteResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	resp, sees := &pb.InviteResponse{}, conversation.SeesMembers(tx, me)
	var fresh, asked []string
	for i, user := range users {
		if slices.Contains(users[:i], user) {
			continue
		}
		m, there := conversation.Member(tx, user)
		left := m != nil && !there && !entity.IsAssistant(user) // It could not accept an invitation.
		will := slices.Contains(willing, user)
		barred := !there && (!liftBans && banned(tx, user) || conversation.RequireEligible(tx, user) != nil)
		switch {
		case there || barred:
		case will && !left:
			fresh = append(fresh, user)
		default:
			asked = append(asked, user)
		}
		switch {
		case barred && sees:
			resp.Refused = append(resp.Refused, user)
		case will && !(left && sees) || there && sees:
			resp.UserIds = append(resp.UserIds, user)
		default:
			resp.Invited = append(resp.Invited, user)
		}
	}
	if sees {
		err = chargeInvitations(tx, asked)
	} else {
		err = chargeAllNamed(tx, len(resp.UserIds)+len(resp.Invited))
	}
	if err != nil {
		return nil, err
	}
	for _, user := range asked {
		sendInvitation(tx, user, me)
	}
	if len(fresh) == 0 {
		return resp, nil
	}
	return resp, admit(tx, joinMethod{how: pb.Admission_ADDED}, fresh...)
}

// admit is the end of all ways in. It lifts bans, and ends invitations and requests. In a channel there is no event, because
// subscribers may not see who else subscribes.
func admit(tx *entity.Tx, w joinMethod, users ...string) error {
	if err := requireRoom(tx, len(users)); err != nil {
		return err
	}
	by := admittedBy(tx, w)
	for _, user := range users {
		liftBan(tx, user)
		endInvitation(tx, user)
	}
	var said entity.Message
	switch {
	case conversation.HidesMembers(tx):
	case len(users) == 1:
		said = &pb.MemberJoined{UserId: users[0]}
	default:
		said = &pb.MembersJoined{UserIds: users}
	}
	if err := conversation.Admit(tx, said, w.how, by, users...); err != nil {
		return err
	}
	endRequestsOf(tx, users...) // After their dialogs have heard of it: see onDialogJoined.
	if w.link != 0 {
		for _, user := range users {
			useLink(tx, w.link, user)
		}
	}
	return nil
}

func requireRoom(tx *entity.Tx, more int) error {
	info := conversation.Of(tx)
	most := maxGroupMembers.Of(tx)
	if info.GetType() == pb.Conversation_CHANNEL {
		most = maxSubscribers.Of(tx)
	}
	if int(info.GetMembers())+more > most {
		return entity.Errorf(entity.TooLarge, "a %s can have at most %d members", conversation.Noun(info), most)
	}
	return nil
}

// join lets in people with an invitation or a link, and anybody who knows the id of an open conversation.
func join(tx *entity.Tx, req *pb.JoinRequest) (*pb.JoinResponse, error) {
	user := tx.Caller().User
	if _, ok := conversation.Member(tx, user); ok {
		_, _, err := require(tx)
		return &pb.JoinResponse{}, err // They are in it already.
	}
	way, err := joinMethodFor(tx, req.Link)
	switch {
	case err != nil:
		return nil, err
	case way.how == pb.Admission_APPROVED:
		return nil, entity.Errorf(entity.Denied, "a moderator must let you in: use Groups.AskToJoin")
	}
	return &pb.JoinResponse{}, admit(tx, way, user)
}

// joinMethod says how a user joins a conversation.
type joinMethod struct {
	how  pb.Admission_How
	link uint32 // its id; 0: none
}

// joinMethodFor returns the easiest way in for the caller, who may have the token of a link. APPROVED means that they can only ask.
func joinMethodFor(v entity.Viewer, token string) (joinMethod, error) {
	var w joinMethod
	switch id, link := findLink(v, token); {
	case closed(v) || outsideTribe(v):
	case link != nil && !link.NeedsApproval:
		w = joinMethod{pb.Admission_LINK, id}
	case conversation.Of(v).JoinRule == pb.JoinRule_OPEN:
		w.how = pb.Admission_OPEN
	case isInvited(v):
		w.how = pb.Admission_INVITATION
	case link != nil || conversation.Of(v).JoinRule == pb.JoinRule_BY_REQUEST:
		w = joinMethod{pb.Admission_APPROVED, id}
	}
	switch {
	case w == joinMethod{} && token != "":
		return w, entity.Errorf(entity.NotFound, "this link does not work: it may have expired, or have been revoked or used up")
	case w == joinMethod{}:
		return w, conversation.ErrNotFound
	case w.how == pb.Admission_OPEN && conversation.ModeratesParentTribe(v, v.Caller().User): // No member has a corner of a tribe that is open to all but them.
		return w, nil
	}
	return w, requireUnbanned(v)
}

// closed reports whether nobody can join: the conversation was dissolved, or has no members left.
func closed(v entity.Viewer) bool {
	info := conversation.Of(v)
	return info.GetMembers() == 0 || info.DissolvedAt != 0 || info.Frozen
}
