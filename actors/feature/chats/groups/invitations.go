package groups

import (
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Users who cannot be added directly receive an invitation. It is stored twice: on the conversation, to
// authorize the join, and on the user, to list it. The sender never learns whether it was delivered, seen
// or declined.

var (
	invitationWindow = policy.NewDuration("invitation_window", 7*24*time.Hour, policy.Setting[time.Duration]{Min: time.Hour, Max: 365 * 24 * time.Hour,
		About: "is how long an invitation to a group or channel stays valid."})
	maxInvitations = policy.NewInt("max_invitations", 1000, policy.Setting[int]{Unit: "people", Min: 0, Max: 5000,
		About: "limits the number of pending invitations to one group or channel."})
	maxReceived = policy.NewInt("max_invitations_received", 100, policy.Setting[int]{Unit: "invitations", Min: 0, Max: 1000,
		About: "limits the number of pending invitations that a user can have. Further invitations are silently dropped."})
)

var (
	invitedPeople = entity.TableBy[pb.InvitedPersonKey]()
	channelQuotas = entity.OneRow[pb.ChannelInviteQuota]()
)

func invitedKey(v entity.Viewer, user string) pb.InvitedPersonKey {
	return pb.InvitedPersonKey{User: entity.UserNumber(v.Self().Tenant, user)}
}

const (
	// maxInviters limits the inviters recorded per invitation.
	maxInviters = 16
	// maxFromOne limits a user's pending invitations from a single sender, so that one sender cannot fill
	// their inbox.
	maxFromOne = 10
	// reviewBatch limits the invitations, dialogs or members that one Step processes.
	reviewBatch = 50
)

// chargeInvitations checks the conversation's limit on pending invitations, and charges the new ones to
// the caller's daily quota.
func chargeInvitations(tx *entity.Tx, users []string) error {
	n := 0
	most := maxInvitations.Of(tx)
	for _, user := range users {
		if !invitedPeople.Has(tx, invitedKey(tx, user)) {
			n++
		}
	}
	if n > 0 {
		n += invitedPeople.Count(tx, nil)
	}
	if n > most {
		return errTooManyPendingInvitations.With(most)
	}
	if len(users) > 0 && conversation.HidesMembers(tx) {
		useChannelQuota(tx, len(users))
	}
	return spendInvitationQuota(tx, len(users))
}

// chargeAllNamed replaces chargeInvitations for callers who cannot see the member list, because the number
// of pending invitations would reveal who is already a member. It charges every requested user to a daily
// quota equivalent to max_invitations per invitation_window.
func chargeAllNamed(tx *entity.Tx, named int) error {
	if row, _ := channelQuotas.Get(tx); maxInvitations.Of(tx) == 0 || channelQuota(tx).Exhausted(tx.Now(), row.GetCountsUntil()) {
		return errChannelInvitationLimitReached
	}
	useChannelQuota(tx, named)
	return spendInvitationQuota(tx, named)
}

func channelQuota(tx *entity.Tx) user.DailyQuota {
	return user.DailyQuota(max(1, time.Duration(maxInvitations.Of(tx))*24*time.Hour/invitationWindow.Of(tx)))
}

func useChannelQuota(tx *entity.Tx, n int) {
	row := channelQuotas.Edit(tx)
	row.CountsUntil = channelQuota(tx).UseMany(tx.Now(), row.CountsUntil, n)
	channelQuotas.Put(tx, row)
}

// sendInvitation stores an invitation and delivers it to user. It also lifts any ban on user, so callers
// must first check that this is allowed.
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
	row.UserId = user
	row.By = by.Number
	invitedPeople.Put(tx, key, row)
	tx.TellAt(key.AppendTo(nil), tx.Now().Add(invitationWindow.Of(tx)), &pb.InvitationEndsRequest{UserId: user})
	tx.Tell(entity.User(tx.Self().Tenant, user), &pb.InvitedRequest{ConversationId: tx.Self().ID, UserId: user})
}

// inviters returns the member numbers of the caller's inviters, starting with the latest.
func inviters(v entity.Viewer) []uint32 {
	row, _ := invitedPeople.Get(v, invitedKey(v, v.Caller().User))
	if row.GetBy() == 0 || row.UserId != v.Caller().User {
		return nil
	}
	return append([]uint32{row.By}, row.Earlier...)
}

// isInvited reports whether the caller has an invitation that admits them. At least one inviter must still have the
// INVITE right, must pass mayAdmit, and must not have blocked the caller. For a minor, the invitation must also have been
// delivered.
func isInvited(v entity.Viewer) bool {
	each := entity.Each(v, inviters(v), func(number uint32) *pb.PersonStatusRequest {
		if m, _ := conversation.Member(v, conversation.Name(v, number)); mayAdmit(v, m) && conversation.Can(v, m, pb.Right_INVITE) {
			return &pb.PersonStatusRequest{UserId: m.UserId}
		}
		return nil
	})
	each = slices.DeleteFunc(each, func(req *pb.PersonStatusRequest) bool { return req == nil })
	if len(each) == 0 {
		return false
	}
	all := entity.AskAll[*pb.PersonStatusResponse](v, append(each, &pb.PersonStatusRequest{UserId: v.Caller().User}))
	me := all[len(each)]
	others := all[:len(each)]
	stands := slices.ContainsFunc(others, func(a entity.Answer[*pb.PersonStatusResponse]) bool { return a.Err == nil && !a.Reply.Blocks })
	return stands && me.Err == nil && (!me.Reply.Minor || hasReceived(v))
}

// hasReceived reports whether the invitation is in the caller's own list. The conversation's row does not
// show whether it was dropped on delivery or after an age correction.
func hasReceived(v entity.Viewer) bool {
	theirs := entity.AskOptional[*pb.InvitationsResponse](v, &pb.InvitationsRequest{}) // Treat an error as no invitation.
	return slices.ContainsFunc(theirs.GetInvitations(), func(i *pb.Invitation) bool { return i.ConversationId == v.Self().ID })
}

func anyMayInvite(v entity.Viewer, numbers []uint32) bool {
	return slices.ContainsFunc(numbers, func(number uint32) bool {
		m, _ := conversation.Member(v, conversation.Name(v, number))
		return conversation.LocalRights(v, m).Has(pb.Right_INVITE)
	})
}

// reviewInviters cancels the links and invitations of members who lack the INVITE right. Call it after any
// change that can remove that right.
func reviewInviters(tx *entity.Tx) {
	reviewLinks(tx)
	for _, row := range invitedPeople.Scan(tx, nil) {
		if row.By != 0 {
			tx.Continue(&pb.VoidInvitationsRequest{})
			return
		}
	}
}

// reviewInvitations cancels the invitations and links of a departing member. When the owner leaves, it
// rechecks all invitations and join requests.
func reviewInvitations(tx *entity.Tx, leaving *pb.Member) {
	reviewLinks(tx)
	if leaving.Role == pb.Role_OWNER { // The conversation may have been dissolved.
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
		rows++
		if rows == reviewBatch {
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
	by := inviters(tx)
	key := invitedKey(tx, tx.Caller().User)
	if len(by) == 0 {
		return nil, conversation.ErrNotFound
	}
	row := invitedPeople.Edit(tx, key)
	row.By = 0
	row.Earlier = nil
	row.Declined = append(row.Declined, by...)
	invitedPeople.Put(tx, key, row)
	tx.Tell(tx.Caller().Ref(), &pb.UninvitedRequest{ConversationId: tx.Self().ID, Declined: true})
	return &pb.DeclineInvitationResponse{}, nil
}

func invitationEnds(tx *entity.Tx, req *pb.InvitationEndsRequest) (*pb.InvitationEndsResponse, error) {
	endInvitation(tx, req.UserId)
	return &pb.InvitationEndsResponse{}, nil
}

// mayAdd reports whether the caller may add a user without an invitation. It runs on that user's entity.
func mayAdd(v *entity.View, req *pb.MayAddRequest) (*pb.MayAddResponse, error) {
	if v.Policy().Assistant(req.UserId) != nil {
		return &pb.MayAddResponse{Yes: true}, nil
	}
	if req.OwnerId != "" || req.AppOwned {
		return mayAddDirectly(v, req)
	}
	if account, _ := user.Accounts.Get(v); account.GetUserId() != req.UserId {
		return &pb.MayAddResponse{}, nil // A missing user looks the same as one who does not allow it.
	}
	other := user.Requester{Caller: v.Caller(), Acquainted: req.Acquainted || user.HasDirect(v, v.Caller())}
	return &pb.MayAddResponse{Yes: user.DecideContact(v, other, pb.PrivacyAction_INVITE) == user.ContactAllowed && !addsTooOften(v)}, nil
}

// invited stores an invitation on the invitee's entity. It silently drops the invitation if their privacy
// settings reject it or their inbox is full.
func invited(tx *entity.Tx, req *pb.InvitedRequest) (*pb.InvitedResponse, error) {
	account, _ := user.Accounts.Get(tx)
	if account.GetUserId() != req.UserId { // No such account, so erasure would never reach the conversation's row.
		tx.Tell(entity.Conversation(tx.Self().Tenant, req.ConversationId), &pb.InvitationEndsRequest{UserId: req.UserId})
		return &pb.InvitedResponse{}, nil
	}
	key := pb.InvitationKey{Conversation: req.ConversationId}
	if user.DecideContact(tx, user.Requester{Caller: tx.Caller()}, pb.PrivacyAction_INVITE) == user.ContactIgnored ||
		!user.Invitations.Has(tx, key) && inboxFull(tx) {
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
		all++
		if row.By == tx.Caller().User {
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

// onPersonBlocked deletes the pending invitations from the newly blocked user.
func onPersonBlocked(tx *entity.Tx, said *pb.PersonBlocked) error {
	drop(tx, func(by string) bool { return by == said.UserId })
	return nil
}

// drop deletes the user's invitations whose sender matches from.
func drop(tx *entity.Tx, from func(userID string) bool) {
	for key, row := range user.Invitations.Scan(tx, nil) {
		if from(row.By) {
			user.Invitations.Delete(tx, key)
			user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, row.ConversationId))
			tx.Emit(&pb.InvitationEnded{ConversationId: row.ConversationId})
		}
	}
}
