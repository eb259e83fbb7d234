package groups

import (
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// onAgeChanged rechecks the user's inviters after an age correction. It then starts a review of the user's
// conversations, which store who added or invited whom.
func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if !changed.Rechecked {
		return nil
	}
	var people []string
	for _, row := range user.Invitations.Scan(tx, nil) {
		people = append(people, row.By)
	}
	user.Recheck(tx, tx.Self(), slices.DeleteFunc(people, func(id string) bool { return id == "" }))
	tx.Continue(&pb.ReviewJoinedRequest{})
	return nil
}

// reviewJoined sends ReviewAdded to a batch of the user's conversations. It includes conversations they
// have left, because they may rejoin.
func reviewJoined(tx *entity.Tx, req *pb.ReviewJoinedRequest) (*pb.ReviewJoinedResponse, error) {
	after, limit, err := entity.ParsePage(tx, req.Cursor, reviewBatch)
	if err != nil {
		return nil, err
	}
	account, _ := user.Accounts.Get(tx)
	rows := 0
	for key, d := range user.Dialogs.ScanAfter(tx, nil, pb.DialogKey{Conversation: after}) {
		if d.Peer == "" {
			tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), &pb.ReviewAddedRequest{UserId: account.GetUserId(), Minor: user.IsMinor(tx)})
		}
		if rows++; rows == limit {
			tx.Continue(&pb.ReviewJoinedRequest{Cursor: entity.Cursor(key.Conversation)})
			break
		}
	}
	return &pb.ReviewJoinedResponse{}, nil
}

// reviewAdded triggers age rechecks for one conversation. For a minor, it rechecks the user who added
// them. For an adult, it rechecks a batch of the users they added or invited. Members who have
// participated are skipped, because they chose to stay.
func reviewAdded(tx *entity.Tx, req *pb.ReviewAddedRequest) (*pb.ReviewAddedResponse, error) {
	after, limit, err := entity.ParsePage(tx, req.Cursor, reviewBatch)
	subject, here := conversation.Member(tx, req.UserId)
	if err != nil || subject == nil || conversation.Of(tx).GetType() == pb.Conversation_PAGE {
		return &pb.ReviewAddedResponse{}, err
	}
	var people []string
	if req.Invited {
		page, cursor := entity.TakePage(invitedPeople.ScanAfter(tx, nil, pb.InvitedPersonKey{User: after}), limit, func(k pb.InvitedPersonKey) uint64 { return k.User })
		for _, row := range page {
			if row.By == subject.Number || slices.Contains(row.Earlier, subject.Number) {
				people = append(people, row.UserId)
			}
		}
		if cursor != "" {
			tx.Continue(&pb.ReviewAddedRequest{UserId: req.UserId, Cursor: cursor, Invited: true})
		}
	} else if !req.Minor {
		page, cursor := conversation.MembersAfter(tx, after, limit)
		people = slices.DeleteFunc(page, func(id string) bool {
			m, _ := conversation.Member(tx, id)
			return m.GetAddedBy() != subject.Number || conversation.IsActiveMember(tx, id)
		})
		tx.Continue(&pb.ReviewAddedRequest{UserId: req.UserId, Cursor: cursor, Invited: cursor == ""})
	} else if by := conversation.Name(tx, subject.AddedBy); here && !conversation.IsActiveMember(tx, req.UserId) && entity.ValidUserID(by) {
		people = []string{by}
	}
	user.Recheck(tx, entity.User(tx.Self().Tenant, req.UserId), people)
	return &pb.ReviewAddedResponse{}, nil
}

// beforeRecheck deletes the invitations from users who fail the age recheck, and removes this user from
// the conversations that those users added them to.
func beforeRecheck(tx *entity.Tx, req *pb.RecheckRequest) error {
	unfit := user.FailingRecheck(tx, req, pb.PrivacyAction_INVITE)
	if len(unfit) > 0 {
		drop(tx, func(by string) bool { return slices.Contains(unfit, by) })
	}
	for _, id := range unfit {
		if adders.Has(tx, pb.AdderKey{User: entity.UserNumber(tx.Self().Tenant, id)}) {
			tx.Continue(&pb.UndoAddingRequest{UserId: id})
		}
	}
	return nil
}

func undoAdding(tx *entity.Tx, req *pb.UndoAddingRequest) (*pb.UndoAddingResponse, error) {
	account, _ := user.Accounts.Get(tx)
	row, _ := adders.Get(tx, pb.AdderKey{User: entity.UserNumber(tx.Self().Tenant, req.UserId)})
	rest := slices.DeleteFunc(slices.Sorted(slices.Values(row.GetConversationIds())), func(id uint64) bool { return id <= req.After })
	if len(rest) > reviewBatch {
		rest = rest[:reviewBatch]
		tx.Continue(&pb.UndoAddingRequest{UserId: req.UserId, After: rest[len(rest)-1]})
	}
	for _, id := range rest {
		if d, _ := user.Dialogs.Get(tx, pb.DialogKey{Conversation: id}); !d.GetLeft() {
			tx.Tell(entity.Conversation(tx.Self().Tenant, id), &pb.RemoveMinorRequest{UserId: account.GetUserId()})
		}
	}
	return &pb.UndoAddingResponse{}, nil
}

// removeMinor removes a minor who has never participated, as if they had left. If they are the owner and
// there is no successor, the conversation is dissolved.
func removeMinor(tx *entity.Tx, req *pb.RemoveMinorRequest) (*pb.RemoveMinorResponse, error) {
	minor, here := conversation.Member(tx, req.UserId)
	if !here || conversation.IsActiveMember(tx, req.UserId) {
		return &pb.RemoveMinorResponse{}, nil
	}
	removeAsIfLeft(tx, minor)
	return &pb.RemoveMinorResponse{}, nil
}
