package groups

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func invite(tx *entity.Tx, req *pb.InviteRequest) (*pb.InviteResponse, error) {
	me, err := requireInviter(tx, req.Via)
	if err != nil {
		return nil, err
	}
	if len(req.UserIds) == 0 {
		return nil, entity.ErrFieldRequired.With("user_ids")
	}
	if skipsInvitations(tx) {
		_, err := addDirectly(tx, req.UserIds)
		return &pb.InviteResponse{UserIds: slices.Compact(slices.Sorted(slices.Values(req.UserIds)))}, err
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
		return nil, entity.ErrFieldRequired.With("via")
	}
	page, err := entity.Ask[*pb.MembersToInviteResponse](tx, &pb.MembersToInviteRequest{ConversationId: req.Via, Cursor: req.Cursor})
	if err != nil {
		return nil, err
	}
	if skipsInvitations(tx) {
		added, err := addDirectly(tx, page.UserIds)
		return &pb.InviteAllResponse{UserIds: added, Cursor: page.Cursor}, err
	}
	all, err := admitAll(tx, page.UserIds, conversation.Addable(tx, page.UserIds, page.Acquainted), false)
	return &pb.InviteAllResponse{UserIds: all.GetUserIds(), Invited: all.GetInvited(), Refused: all.GetRefused(), Cursor: page.Cursor}, err
}

// requireInviter returns the caller's membership, or an error if they lack the INVITE right or via is
// invalid.
func requireInviter(tx *entity.Tx, via uint64) (*pb.Member, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	if via >= 1<<entity.NumberBits || via == tx.Self().ID {
		return nil, entity.ErrFieldInvalid.With("via", "must be the ID of another conversation that you share with these users")
	}
	return me, conversation.RequireRight(tx, me, pb.Right_INVITE)
}

// filterAddable returns the users whose privacy settings let the caller add them without an invitation.
// Sharing a direct conversation or the conversation via makes the caller an acquaintance.
func filterAddable(tx *entity.Tx, users []string, via uint64) (willing []string, err error) {
	if most := conversation.MaxInvites.Of(tx); len(users) > most {
		return nil, errTooManyInvitees.With(most)
	}
	var absent []string
	for i, user := range users {
		if !entity.ValidUserID(user) {
			return nil, entity.ErrInvalidUserID.With("user_ids")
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

// membersToInvite returns a page of members for InviteAll. It rejects channels, whose subscribers are
// hidden from each other.
func membersToInvite(v *entity.View, req *pb.MembersToInviteRequest) (*pb.MembersToInviteResponse, error) {
	me, err := conversation.RequireMember(v)
	switch most := conversation.MaxInvites.Of(v); {
	case err != nil:
		return nil, err
	case conversation.HidesMembers(v):
		return nil, errCannotInviteSubscribers
	case conversation.Of(v).Type == pb.Conversation_DIRECT:
		return nil, entity.ErrFieldInvalid.With("via", "must not be a direct conversation; use Groups.Invite instead")
	case int(conversation.Of(v).Members) > most && !conversation.Can(v, me, pb.Right_APPROVE):
		return nil, errBulkInviteDenied.With(most)
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, uint32(conversation.MaxInvites.Of(v)))
	if err != nil {
		return nil, err
	}
	users, cursor := conversation.MembersAfter(v, after, limit)
	users = slices.DeleteFunc(users, entity.IsAutomated) // Bots and assistants must be added explicitly.
	users = withoutHiddenMinors(v, me, users)
	resp := &pb.MembersToInviteResponse{UserIds: users, Cursor: cursor}
	if int(conversation.Of(v).Members) <= conversation.MaxAcquainted.Of(v) {
		resp.Acquainted = conversation.AcquaintedMembers(v, me, conversation.ActiveMembers(v, users))
	}
	return resp, nil
}

// admitAll adds the users that are in willing, and sends invitations to the remaining users and to former
// members. Banned users are skipped unless liftBans is true. If the caller cannot see the member list, the
// response does not reveal who is a member or banned.
func admitAll(tx *entity.Tx, users, willing []string, liftBans bool) (*pb.InviteResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	resp := &pb.InviteResponse{}
	sees := conversation.SeesMembers(tx, me)
	admits := mayAdmit(tx, me)
	var fresh, asked []string
	for i, user := range users {
		if slices.Contains(users[:i], user) {
			continue
		}
		m, there := conversation.Member(tx, user)
		left := m != nil && !there && !entity.IsAutomated(user) // Bots and assistants cannot accept invitations.
		will := admits && slices.Contains(willing, user)
		barred := !there && (!liftBans && banned(tx, user) || conversation.RequireEligible(tx, user) != nil || !admits && entity.IsAutomated(user))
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

// mayAdmit reports whether m's invitations and links let users join without a moderator's approval.
func mayAdmit(v entity.Viewer, m *pb.Member) bool {
	return conversation.Of(v).GetJoinRule() != pb.JoinRule_BY_REQUEST || conversation.LocalRights(v, m).Has(pb.Right_APPROVE)
}

// admit makes users members, and clears their bans, invitations and join requests. Every join method ends
// here. It emits no event in a channel, whose subscribers are hidden from each other.
func admit(tx *entity.Tx, w joinMethod, users ...string) error {
	if err := requireRoom(tx, len(users)); err != nil {
		return err
	}
	by := admittedBy(tx, w)
	for _, user := range users {
		liftBan(tx, user)
		endInvitation(tx, user)
		recordReturn(tx, user)
	}
	var said proto.Message
	if !conversation.HidesMembers(tx) {
		said = conversation.JoinEvent(users)
	}
	if err := conversation.Admit(tx, said, w.how, by, users...); err != nil {
		return err
	}
	endRequestsOf(tx, users...) // Must follow Admit, because onDialogJoined checks for the request.
	if w.link != 0 {
		for _, user := range users {
			useLink(tx, w.link, user)
		}
	}
	return nil
}

func requireRoom(tx *entity.Tx, more int) error {
	if most := memberLimit(tx); int(conversation.Of(tx).GetMembers())+more > most {
		return errTooManyMembers.With(most)
	}
	return nil
}

// memberLimit returns the lowest limit on members that applies to the conversation.
func memberLimit(v entity.Viewer) int {
	info := conversation.Of(v)
	most := maxGroupMembers.Of(v)
	if info.GetType() == pb.Conversation_CHANNEL {
		most = maxSubscribers.Of(v)
	} else if info.GetEncrypted() {
		most = min(most, conversation.MaxEncryptedMembers)
	}
	if own := int(info.GetMaxMembers()); own != 0 {
		most = min(most, own)
	}
	return most
}

// join admits the caller if the conversation is open, or if they have an invitation or an invite link.
func join(tx *entity.Tx, req *pb.JoinRequest) (*pb.JoinResponse, error) {
	user := tx.Caller().User
	switch me, isMember := conversation.Member(tx, user); {
	case isMember:
		_, _, err := require(tx)
		return &pb.JoinResponse{}, err
	case tx.Caller().Repeated:
		return &pb.JoinResponse{}, repeatReturn(tx, me)
	}
	way, err := joinMethodFor(tx, req.Link)
	switch {
	case err != nil:
		return nil, err
	case way.how == pb.Admission_APPROVED:
		return nil, errApprovalRequired
	}
	return &pb.JoinResponse{}, admit(tx, way, user)
}

// joinMethod describes how a user joins a conversation.
type joinMethod struct {
	how  pb.Admission_How
	link uint32 // invite link ID, or 0
}

// joinMethodFor returns the most direct way for the caller to join, given an optional invite link token.
// Admission_APPROVED means that they must send a join request.
func joinMethodFor(v entity.Viewer, token string) (joinMethod, error) {
	var w joinMethod
	switch id, link := findLink(v, token); {
	case closed(v) || outsideTribe(v):
	case link != nil && !needsApproval(v, link):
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
		return w, errInviteLinkInvalid
	case w == joinMethod{}:
		return w, conversation.ErrNotFound
	case w.how == pb.Admission_OPEN && conversation.ModeratesParentTribe(v, v.Caller().User): // Bans cannot keep tribe moderators out of an open group.
		return w, nil
	}
	return w, requireUnbanned(v)
}

// closed reports whether the conversation cannot be joined because it is empty, dissolved or frozen.
func closed(v entity.Viewer) bool {
	info := conversation.Of(v)
	return conversation.IsDeserted(info) || info.DissolvedAt != 0 || info.Frozen
}
