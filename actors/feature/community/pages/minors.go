package pages

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// reviewBatch limits the users that one Step rechecks.
const reviewBatch = 50

func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if !changed.Rechecked {
		return nil
	}
	if page, has := ownPage(tx); has {
		tx.Tell(page, &pb.ReviewFollowersRequest{})
	}
	return nil
}

func ownPage(tx *entity.Tx) (page entity.Ref, has bool) {
	account, _ := user.Accounts.Get(tx)
	number := tx.PageNumber(account.GetUserId())
	return entity.Conversation(tx.Self().Tenant, number), user.Dialogs.Has(tx, pb.DialogKey{Conversation: number})
}

// reviewFollowers submits a batch of the page's users for an age recheck: pending requesters first, then
// followers.
func reviewFollowers(tx *entity.Tx, req *pb.ReviewFollowersRequest) (*pb.ReviewFollowersResponse, error) {
	after, limit, err := entity.ParsePage(tx, req.Cursor, reviewBatch)
	owner := conversation.Of(tx).GetPageOf()
	if err != nil || owner == "" {
		return &pb.ReviewFollowersResponse{}, err
	}
	var people []string
	next := &pb.ReviewFollowersRequest{Followers: req.Followers}
	if req.Followers {
		people, next.Cursor = conversation.MembersAfter(tx, after, limit)
	} else {
		people, next.Cursor = user.TakePeople(
			pendingFollowers.ScanAfter(tx, nil, pb.PendingFollowerKey{User: after}),
			limit,
			func(k pb.PendingFollowerKey) uint64 { return k.User },
		)
		next.Followers = next.Cursor == ""
	}
	user.Recheck(tx, entity.User(tx.Self().Tenant, owner), people)
	if next.Cursor != "" || !req.Followers {
		tx.Continue(next)
	}
	return &pb.ReviewFollowersResponse{}, nil
}

// beforeRecheck removes users who fail the age recheck from this user's page, as a block would. If they
// gave a false age, this user also stops following them.
func beforeRecheck(tx *entity.Tx, req *pb.RecheckRequest) error {
	account, _ := user.Accounts.Get(tx)
	page, has := ownPage(tx)
	for _, id := range user.FailingRecheck(tx, req, pb.PrivacyAction_FOLLOW) {
		if has {
			tx.Tell(page, &pb.ApplyPageBlockRequest{Owner: account.UserId, UserId: id})
		}
		if req.FalseAge {
			tx.Tell(entity.Conversation(tx.Self().Tenant, tx.PageNumber(id)), &pb.ApplyPageBlockRequest{Owner: id, UserId: account.UserId})
		}
	}
	return nil
}
