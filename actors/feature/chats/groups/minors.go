package groups

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// hidesMinors reports whether the member lists that me reads omit minors.
func hidesMinors(v entity.Viewer, me *pb.Member) bool {
	return !v.Caller().IsTenant() && conversation.HidesMinorsFrom(v, me)
}

// withoutHiddenMinors returns the given members, except for the minors that me may not list. Admins are always listed.
func withoutHiddenMinors(v entity.Viewer, me *pb.Member, ids []string) []string {
	if !hidesMinors(v, me) {
		return ids
	}
	hidden := user.HiddenMinors(v, ids)
	return slices.DeleteFunc(ids, func(id string) bool {
		if !hidden[id] {
			return false
		}
		m, _ := conversation.Member(v, id)
		return m.GetRole() < pb.Role_ADMIN
	})
}

// onAgeChanged rechecks a minor's inviters after an age correction. It then starts a review of the user's
// conversations, which store who added them.
func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if !changed.Rechecked || !user.IsMinor(tx) {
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
			tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), &pb.ReviewAddedRequest{UserId: account.GetUserId()})
		}
		rows++
		if rows == limit {
			tx.Continue(&pb.ReviewJoinedRequest{Cursor: entity.Cursor(key.Conversation)})
			break
		}
	}
	return &pb.ReviewJoinedResponse{}, nil
}

// reviewAdded rechecks the user who added a minor, unless the minor chose to stay by participating.
func reviewAdded(tx *entity.Tx, req *pb.ReviewAddedRequest) (*pb.ReviewAddedResponse, error) {
	minor, here := conversation.Member(tx, req.UserId)
	if !here || conversation.Of(tx).GetType() == pb.Conversation_PAGE || conversation.IsActiveMember(tx, req.UserId) {
		return &pb.ReviewAddedResponse{}, nil
	}
	if by := conversation.Name(tx, minor.AddedBy); entity.ValidUserID(by) {
		user.Recheck(tx, entity.User(tx.Self().Tenant, req.UserId), []string{by})
	}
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
