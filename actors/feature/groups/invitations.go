package groups

import (
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// People who do not let the caller add them get an invitation. It is a row of the conversation,
// which lets them in, and a row of their own, which tells them. Nobody learns whether somebody
// has seen, declined or never received it.

var (
	invitationWindow = policy.NewDuration("invitation_window", 7*24*time.Hour, policy.Setting[time.Duration]{Min: time.Hour, Max: 365 * 24 * time.Hour,
		About: "is the time in which an invitation to a group or a channel can be accepted. 7 d."})
	maxInvitations = policy.NewInt("max_invitations", 1000, policy.Setting[int]{Unit: "people", Min: 0, Max: 5000,
		About: "bounds the people who have an invitation to one group or channel that they have not answered. 1,000: enough for a club."})
	maxReceived = policy.NewInt("max_invitations_received", 100, policy.Setting[int]{Unit: "invitations", Min: 0, Max: 1000,
		About: "bounds the invitations that one person can have. More of them do not arrive. 100: nobody reads longer lists."})
)

var (
	invitedPeople = entity.TableBy[pb.InvitedPersonKey]()
	channelQuotas = entity.OneRow[pb.ChannelInviteQuota]()
)

func invitedKey(v entity.Viewer, user string) pb.InvitedPersonKey {
	return pb.InvitedPersonKey{User: entity.UserNumber(v.Self().Tenant, user)}
}

const (
	// maxInviters bounds the members whom an invitation remembers.
	maxInviters = 16
	// maxFromOne bounds the invitations that somebody has from one person, so that others still arrive.
	maxFromOne = 10
	// reviewBatch is the number of invitations, dialogs or members that one Step looks at.
	reviewBatch = 50
)

// chargeInvitations checks that the conversation has room for invitations, and takes them from the caller's daily quota.
func chargeInvitations(tx *entity.Tx, users []string) error {
	n, most := 0, maxInvitations.Of(tx)
	for _, user := range users {
		if !invitedPeople.Has(tx, invitedKey(tx, user)) {
			n++
		}
	}
	if n > 0 {
		n += invitedPeople.Count(tx, nil)
	}
	if n > most {
		return entity.Errorf(entity.TooLarge, "at most %d people can have an open invitation to a %s", most, conversation.Noun(conversation.Of(tx)))
	}
	if len(users) > 0 && conversation.HidesMembers(tx) {
		useChannelQuota(tx, len(users))
	}
	return spend(tx, len(users))
}

// chargeAllNamed is chargeInvitations for somebody who may not see the members. The number of open invitations would tell them who is
// one. So everybody whom they name counts, towards a daily quota that allows max_invitations in the time that an invitation lasts.
func chargeAllNamed(tx *entity.Tx, named int) error {
	if row, _ := channelQuotas.Get(tx); maxInvitations.Of(tx) == 0 || channelQuota(tx).Exhausted(tx.Now(), row.GetCountsUntil()) {
		return entity.Errorf(entity.TooLarge, "many people have been invited here today; try again tomorrow")
	}
	useChannelQuota(tx, named)
	return spend(tx, named)
}

func channelQuota(tx *entity.Tx) user.DailyQuota {
	return user.DailyQuota(max(1, time.Duration(maxInvitations.Of(tx))*24*time.Hour/invitationWindow.Of(tx)))
}

func useChannelQuota(tx *entity.Tx, n int) {
	row := channelQuotas.Edit(tx)
	row.CountsUntil = channelQuota(tx).UseMany(tx.Now(), row.CountsUntil, n)
	channelQuotas.Put(tx, row)
}

// sendInvitation runs on the conversation. For somebody who was banned it lifts the ban: the caller has
// checked that it may.
func sendInvitation(tx *entity.Tx, user string, by *pb.Member) {
	liftBan(tx, user)
	key := invitedKey(tx, user)
	row := invitedPeople.Edit(tx, key)
	if slices.Contains(row.Declined, by.Number) || len(row.Declined) >= maxInviters {
		return
	}
	if row.By != 0 && len(row.Earlier) < maxInviters && !slices.Contains(row.Earlier, row.By) {
		row.Earlier = append(row.Earlier, row.By)
	}
	row.UserId, row.By = user, by.Number
	invitedPeople.Put(tx, key, row)
	tx.TellAt(key.AppendTo(nil), tx.Now().Add(invitationWindow.Of(tx)), &pb.InvitationEndsRequest{UserId: user})
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.InvitedRequest{ConversationId: tx.Self().ID, UserId: user})
}

// inviters returns the member numbers of those from whom the caller has an invitation.
func inviters(v entity.Viewer) []uint32 {
	row, _ := invitedPeople.Get(v, invitedKey(v, v.Caller().User))
	if row.GetBy() == 0 || row.UserId != v.Caller().User {
		return nil
	}
	return append([]uint32{row.By}, row.Earlier...)
}

// isInvited reports whether the caller has an invitation from somebody who may still invite, and has
// not blocked them since. A minor must also have received it.
func isInvited(v entity.Viewer) bool {
	var each []*pb.PersonStatusRequest
	for _, number := range inviters(v) {
		if m, _ := conversation.Member(v, conversation.Name(v, number)); conversation.Can(v, m, pb.Right_INVITE) {
			each = append(each, &pb.PersonStatusRequest{UserId: m.UserId})
		}
	}
	if len(each) == 0 {
		return false
	}
	all := entity.AskAll[*pb.PersonStatusResponse](v, append(each, &pb.PersonStatusRequest{UserId: v.Caller().User}))
	me, others := all[len(each)], all[:len(each)]
	stands := slices.ContainsFunc(others, func(a entity.Answer[*pb.PersonStatusResponse]) bool { return a.Err == nil && !a.Reply.Blocks })
	return stands && me.Err == nil && (!me.Reply.Minor || hasReceived(v))
}

// hasReceived reports whether the invitation is in the caller's own list. The conversation cannot know that it
// never arrived, or that a corrected age has ended it.
func hasReceived(v entity.Viewer) bool {
	theirs, _ := entity.Ask[*pb.InvitationsResponse](v, &pb.InvitationsRequest{}) // Without an answer there is none.
	return slices.ContainsFunc(theirs.GetInvitations(), func(i *pb.Invitation) bool { return i.ConversationId == v.Self().ID })
}

func anyMayInvite(v entity.Viewer, numbers []uint32) bool {
	return slices.ContainsFunc(numbers, func(number uint32) bool {
		m, _ := conversation.Member(v, conversation.Name(v, number))
		return conversation.LocalRights(v, m).Has(pb.Right_INVITE)
	})
}

// reviewInviters is for a Step in which members may lose the right to invite. Their links and invitations end with it.
func reviewInviters(tx *entity.Tx) {
	reviewLinks(tx)
	for _, row := range invitedPeople.Scan(tx, nil) {
		if row.By != 0 {
			tx.Continue(&pb.VoidInvitationsRequest{})
			return
		}
	}
}

// reviewInvitations is for a Step in which somebody ceases to be a member. It also ends their links. With an owner, all may do.
func reviewInvitations(tx *entity.Tx, leaving *pb.Member) {
	reviewLinks(tx)
	if leaving.Role == pb.Role_OWNER { // It may have ended with them.
		if applicants.Any(tx, nil) {
			tx.Continue(&pb.EndJoinRequestsRequest{})
		}
	}
	for _, row := range invitedPeople.Scan(tx, nil) {
		if leaving.Role == pb.Role_OWNER || row.By == leaving.Number || slices.Contains(row.Earlier, leaving.Number) {
			tx.Continue(&pb.VoidInvitationsRequest{})
			return
		}
	}
}

func voidInvitations(tx *entity.Tx, req *pb.VoidInvitationsRequest) (*pb.VoidInvitationsResponse, error) {
	rows := 0
	for key, row := range invitedPeople.ScanAfter(tx, nil, pb.InvitedPersonKey{User: req.After}) {
		if row.By != 0 && !anyMayInvite(tx, append([]uint32{row.By}, row.Earlier...)) {
			invitedPeople.Put(tx, key, &pb.InvitedPerson{UserId: row.UserId, Declined: row.Declined})
			tx.Tell(entity.User(tx.Self().Tenant, row.UserId), &pb.UninvitedRequest{ConversationId: tx.Self().ID, Declined: true})
		}
		if rows++; rows == reviewBatch {
			tx.Continue(&pb.VoidInvitationsRequest{After: key.User})
			break
		}
	}
	return &pb.VoidInvitationsResponse{}, nil
}

func endInvitation(tx *entity.Tx, user string) bool {
	key := invitedKey(tx, user)
	if row, ok := invitedPeople.Get(tx, key); !ok || row.UserId != user {
		return false
	}
	invitedPeople.Delete(tx, key)
	tx.CancelTimer(key.AppendTo(nil), &pb.InvitationEndsRequest{})
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.UninvitedRequest{ConversationId: tx.Self().ID})
	return true
}

func decline(tx *entity.Tx, _ *pb.DeclineInvitationRequest) (*pb.DeclineInvitationResponse, error) {
	by, key := inviters(tx), invitedKey(tx, tx.Caller().User)
	if len(by) == 0 {
		return nil, conversation.ErrNotFound
	}
	row := invitedPeople.Edit(tx, key)
	row.By, row.Earlier, row.Declined = 0, nil, append(row.Declined, by...)
	invitedPeople.Put(tx, key, row)
	tx.Tell(tx.Caller().Ref(), &pb.UninvitedRequest{ConversationId: tx.Self().ID, Declined: true})
	return &pb.DeclineInvitationResponse{}, nil
}

func invitationEnds(tx *entity.Tx, req *pb.InvitationEndsRequest) (*pb.InvitationEndsResponse, error) {
	endInvitation(tx, req.UserId)
	return &pb.InvitationEndsResponse{}, nil
}

// mayAdd runs on the user whom the caller wants to add.
func mayAdd(v *entity.View, req *pb.MayAddRequest) (*pb.MayAddResponse, error) {
	if v.Policy().Assistant(req.UserId) != nil {
		return &pb.MayAddResponse{Yes: true}, nil
	}
	if account, _ := user.Accounts.Get(v); account.GetUserId() != req.UserId {
		return &pb.MayAddResponse{}, nil // They do not exist, which looks like a refusal.
	}
	other := user.Requester{Caller: v.Caller(), Acquainted: req.Acquainted || user.HasDirect(v, v.Caller())}
	return &pb.MayAddResponse{Yes: user.DecideContact(v, other, pb.PrivacyAction_INVITE) == user.ContactAllowed && !addsTooOften(v)}, nil
}

// invited runs on the user who was invited. What they do not want to receive is dropped here.
func invited(tx *entity.Tx, req *pb.InvitedRequest) (*pb.InvitedResponse, error) {
	account, _ := user.Accounts.Get(tx)
	if account.GetUserId() != req.UserId { // Nobody is here who could find it, or have it erased later.
		tx.Tell(entity.Conversation(tx.Self().Tenant, req.ConversationId), &pb.InvitationEndsRequest{UserId: req.UserId})
		return &pb.InvitedResponse{}, nil
	}
	key := pb.InvitationKey{Conversation: req.ConversationId}
	if user.DecideContact(tx, user.Requester{Caller: tx.Caller()}, pb.PrivacyAction_INVITE) == user.ContactIgnored || !user.Invitations.Has(tx, key) && inboxFull(tx) {
		user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.ConversationId))
		return &pb.InvitedResponse{}, nil
	}
	row := &pb.Invitation{ConversationId: req.ConversationId, By: tx.Caller().User, At: tx.Now().UnixMilli()}
	user.Invitations.Put(tx, key, row)
	tx.Emit(&pb.InvitationReceived{Invitation: row})
	return &pb.InvitedResponse{}, nil
}

// inboxFull reports whether the user has no room for another invitation from the caller.
func inboxFull(tx *entity.Tx) bool {
	all, theirs := 0, 0
	for _, row := range user.Invitations.Scan(tx, nil) {
		if all++; row.By == tx.Caller().User {
			theirs++
		}
	}
	return all >= maxReceived.Of(tx) || theirs >= maxFromOne
}

func uninvited(tx *entity.Tx, req *pb.UninvitedRequest) (*pb.UninvitedResponse, error) {
	if key := (pb.InvitationKey{Conversation: req.ConversationId}); user.Invitations.Has(tx, key) {
		if req.Declined {
			user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.ConversationId))
		}
		user.Invitations.Delete(tx, key)
		tx.Emit(&pb.InvitationEnded{ConversationId: req.ConversationId})
	}
	return &pb.UninvitedResponse{}, nil
}

func invitations(v *entity.View, _ *pb.InvitationsRequest) (*pb.InvitationsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.InvitationsResponse{}
	for _, row := range user.Invitations.Scan(v, nil) {
		resp.Invitations = append(resp.Invitations, row)
	}
	return resp, nil
}

// onPersonBlocked ends the invitations from somebody whom the user has just blocked.
func onPersonBlocked(tx *entity.Tx, said *pb.PersonBlocked) error {
	drop(tx, func(by string) bool { return by == said.UserId })
	return nil
}

// drop deletes the user's invitations from some people.
func drop(tx *entity.Tx, from func(userID string) bool) {
	for key, row := range user.Invitations.Scan(tx, nil) {
		if from(row.By) {
			user.Invitations.Delete(tx, key)
			user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, row.ConversationId))
			tx.Emit(&pb.InvitationEnded{ConversationId: row.ConversationId})
		}
	}
}
