package pages

import (
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// countInterval is the minimum time between follower count updates. Each update writes several rows and is
// sent to everyone watching the owner's card, so updates are batched.
const countInterval = 3 * time.Second

// changed schedules a count update for the end of the current countInterval.
func changed(tx *entity.Tx) {
	tx.TellAt(nil, tx.Now().Truncate(countInterval).Add(countInterval), &pb.CountFollowersRequest{})
}

func count(tx *entity.Tx, _ *pb.CountFollowersRequest) (*pb.CountFollowersResponse, error) {
	info := conversation.Of(tx)
	if info.GetPageOf() == "" {
		return &pb.CountFollowersResponse{}, nil // The owner was erased.
	}
	tx.Tell(entity.User(tx.Self().Tenant, info.GetPageOf()), &pb.FollowersCountedRequest{
		Followers: info.GetMembers() - 1, // Exclude the owner.
		Requests:  uint32(pendingCount(tx)),
	})
	return &pb.CountFollowersResponse{}, nil
}

func counted(tx *entity.Tx, req *pb.FollowersCountedRequest) (*pb.FollowersCountedResponse, error) {
	row := user.FollowCounts.Edit(tx)
	if row.Followers != req.Followers || row.Requests != req.Requests {
		row.Followers, row.Requests = req.Followers, req.Requests
		user.FollowCounts.Put(tx, row)
		tx.Emit(&pb.FollowersChanged{Followers: req.Followers, Requests: req.Requests})
	}
	return &pb.FollowersCountedResponse{}, nil
}

// onDialogJoined adds a newly followed page to the user's following list.
func onDialogJoined(tx *entity.Tx, said *pb.DialogJoined) error {
	key := pb.FollowedPersonKey{Conversation: said.ConversationId}
	if said.PageOf == "" || entity.User(tx.Self().Tenant, said.PageOf) == tx.Self() || user.Followed.Has(tx, key) {
		return nil
	}
	user.Followed.Put(tx, key, &pb.FollowedPerson{UserId: said.PageOf})
	row := user.FollowCounts.Edit(tx)
	row.Followed++
	user.FollowCounts.Put(tx, row)
	return nil
}

func onDialogLeft(tx *entity.Tx, said *pb.DialogLeft) error {
	key := pb.FollowedPersonKey{Conversation: said.ConversationId}
	if !user.Followed.Has(tx, key) {
		return nil
	}
	user.Followed.Delete(tx, key)
	row := user.FollowCounts.Edit(tx)
	row.Followed--
	user.FollowCounts.Put(tx, row)
	return nil
}

// check verifies that the user's following count matches their following list.
func check(v *entity.View, report func(sentence string)) {
	row, _ := user.FollowCounts.Get(v)
	if uint32(user.Followed.Count(v, nil)) != row.GetFollowed() {
		report("the following count does not match the following list")
	}
}
