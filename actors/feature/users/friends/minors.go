package friends

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Adult strangers cannot send friend requests to minors. This file ends the requests and friendships that
// were possible only because one user's age was wrong.

// reviewBatch is the number of friends or requests that one Step rechecks.
const reviewBatch = 100

func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if chosen := user.FriendRules.Edit(tx); autoAccepts(chosen.Rule) && user.IsUnder16(tx) {
		requireApproval(chosen) // Store the change, so that the old rule does not come back at age 16.
		user.FriendRules.Put(tx, chosen)
		tx.Emit(&pb.FriendRulesChanged{})
	}
	if changed.Rechecked {
		tx.Continue(&pb.ReviewFriendsRequest{})
	}
	return nil
}

// review triggers Recheck for one page of users. It pages through the pending requests first, then the
// friends.
func review(tx *entity.Tx, req *pb.ReviewFriendsRequest) (*pb.ReviewFriendsResponse, error) {
	after, limit, err := entity.ParsePage(tx, req.Cursor, reviewBatch)
	if err != nil {
		return nil, err
	}
	var people []string
	next := &pb.ReviewFriendsRequest{Friends: req.Friends}
	if req.Friends {
		people, next.Cursor = user.TakePeople(user.Friends.ScanAfter(tx, nil, pb.FriendKey{User: after}), limit, func(k pb.FriendKey) uint64 { return k.User })
	} else {
		people, next.Cursor = user.TakePeople(
			pending.ScanAfter(tx, nil, pb.PendingFriendKey{User: after}),
			limit,
			func(k pb.PendingFriendKey) uint64 { return k.User },
		)
		next.Friends = next.Cursor == ""
	}
	user.Recheck(tx, tx.Self(), people)
	if next.Cursor != "" || !req.Friends {
		tx.Continue(next)
	}
	return &pb.ReviewFriendsResponse{}, nil
}

// beforeRecheck ends the friendships and requests that fail the recheck. A minor's own outgoing request is
// kept, unless its recipient gave a false age.
func beforeRecheck(tx *entity.Tx, req *pb.RecheckRequest) error {
	for _, id := range user.FailingRecheck(tx, req, pb.PrivacyAction_SEND_MESSAGE) {
		other := tx.Person(id)
		switch p, asked := pending.Get(tx, pb.PendingFriendKey{User: other.Number}); {
		case asked && !p.Sent:
			unfriend(tx, other, pb.DecideFriendRequest_DECLINE)
		case asked && req.FalseAge, user.IsFriend(tx, other):
			unfriend(tx, other, pb.DecideFriendRequest_REMOVE)
		}
	}
	return nil
}
