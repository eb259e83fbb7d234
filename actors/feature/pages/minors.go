package pages

import (
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// reviewedAtOnce is the number of people whom one Step looks at. Each takes a few rows and a tell.
const reviewedAtOnce = 50

func ageChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	account, _ := user.Accounts.Get(tx)
	page := tx.PageNumber(account.GetUserId())
	if changed.BecameMinor && user.Dialogs.Has(tx, pb.DialogKey{Conversation: page}) {
		tx.Tell(entity.Conversation(tx.Self().Tenant, page), &pb.ReviewFollowersRequest{})
	}
	if changed.PosedAsMinor {
		tx.Continue(&pb.ReviewFollowedRequest{})
	}
	return nil
}

// reviewFollowers runs on the page of a minor. It looks at some of the requests, and after the last one at the
// followers. Whoever could not ask now finds what somebody finds who was removed, or whose request is not answered.
func reviewFollowers(tx *entity.Tx, req *pb.ReviewFollowersRequest) (*pb.ReviewFollowersResponse, error) {
	after, limit, err := entity.Paging(tx, req.Cursor, reviewedAtOnce)
	owner := conversation.Of(tx).GetPageOf()
	if err != nil || owner == "" {
		return &pb.ReviewFollowersResponse{}, err
	}
	ask, next := &pb.IgnoredFollowersRequest{UserId: owner}, &pb.ReviewFollowersRequest{Followers: req.Followers}
	if req.Followers {
		ask.People, next.Cursor = conversation.MembersAfter(tx, after, limit)
	} else {
		ask.People, next.Cursor = user.TakePeople(asking.ScanAfter(tx, nil, pb.AskingFollowerKey{User: after}), limit, func(k pb.AskingFollowerKey) uint64 { return k.User })
		next.Followers = next.Cursor == ""
	}
	said, err := entity.Ask[*pb.IgnoredFollowersResponse](tx, ask)
	if err != nil {
		return nil, entity.Errorf(entity.Overloaded, "the owner of the page cannot be asked just now: %s", err)
	}
	for _, id := range said.People {
		if door := doors.Edit(tx, doorKey(tx, id)); !exclude(tx, id) {
			door.Quiet = true
			putDoor(tx, id, door)
		}
	}
	if next.Cursor != "" || !req.Followers {
		tx.Continue(next)
	}
	return &pb.ReviewFollowersResponse{}, nil
}

// ignored runs on the owner of the page.
func ignored(v *entity.View, req *pb.IgnoredFollowersRequest) (*pb.IgnoredFollowersResponse, error) {
	return &pb.IgnoredFollowersResponse{People: slices.DeleteFunc(slices.Clone(req.People), func(id string) bool {
		return user.IsErased(v) || !user.Ignores(v, id, pb.Act_FOLLOW)
	})}, nil
}

// reviewFollowed runs on an adult who has posed as a minor, and makes them leave the pages of minors.
func reviewFollowed(tx *entity.Tx, req *pb.ReviewFollowedRequest) (*pb.ReviewFollowedResponse, error) {
	after, limit, err := entity.Paging(tx, req.Cursor, reviewedAtOnce)
	if err != nil {
		return nil, err
	}
	people, cursor := followedAfter(tx, after, limit)
	minors, err := user.MinorsAmong(tx, people)
	if err != nil {
		return nil, err
	}
	account, _ := user.Accounts.Get(tx)
	for _, id := range minors {
		tx.Tell(entity.Conversation(tx.Self().Tenant, tx.PageNumber(id)), &pb.ShutPageRequest{Owner: id, UserId: account.GetUserId()})
	}
	if cursor != "" {
		tx.Continue(&pb.ReviewFollowedRequest{Cursor: cursor})
	}
	return &pb.ReviewFollowedResponse{}, nil
}
