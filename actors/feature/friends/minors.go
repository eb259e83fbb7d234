package friends

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// An adult stranger cannot become the friend of a minor. This file ends what began while one of the two
// had a wrong age.

// reviewedAtOnce is the number of friends or requests that one Step looks at. Each takes a query and a tell.
const reviewedAtOnce = 100

func ageChanged(tx *entity.Tx, changed *pb.AgeChanged) error {
	if changed.BecameMinor || changed.PosedAsMinor {
		tx.Continue(&pb.ReviewFriendsRequest{Posed: changed.PosedAsMinor})
	}
	return nil
}

// review looks at a page of the requests, and after the last one at the friends.
func review(tx *entity.Tx, req *pb.ReviewFriendsRequest) (*pb.ReviewFriendsResponse, error) {
	after, limit, err := entity.Paging(tx, req.Cursor, reviewedAtOnce)
	if err != nil {
		return nil, err
	}
	var people []string
	next := &pb.ReviewFriendsRequest{Posed: req.Posed, Friends: req.Friends}
	if req.Friends {
		people, next.Cursor = user.TakePeople(user.Friends.ScanAfter(tx, nil, pb.FriendKey{User: after}), limit, func(k pb.FriendKey) uint64 { return k.User })
	} else {
		people, next.Cursor = user.TakePeople(pending.ScanAfter(tx, nil, pb.PendingFriendKey{User: after}), limit, func(k pb.PendingFriendKey) uint64 { return k.User })
		next.Friends = next.Cursor == ""
	}
	if people, err = unfit(tx, people, req.Posed); err != nil {
		return nil, err
	}
	for _, id := range people {
		other, why := user.PersonOf(tx, id), pb.DecideFriendRequest_REMOVE
		if p, ok := pending.Get(tx, pb.PendingFriendKey{User: other.Number}); ok && !p.Sent {
			why = pb.DecideFriendRequest_DECLINE
		}
		part(tx, other, why)
	}
	if next.Cursor != "" || !req.Friends {
		tx.Continue(next)
	}
	return &pb.ReviewFriendsResponse{}, nil
}

// unfit returns those of some people with whom the user has to part: minors, if the user has posed as one,
// and otherwise those whom the user has neither chosen nor asked.
func unfit(tx *entity.Tx, people []string, posed bool) ([]string, error) {
	if posed {
		return user.MinorsAmong(tx, people)
	}
	return slices.DeleteFunc(people, func(id string) bool {
		other := user.PersonOf(tx, id)
		p, _ := pending.Get(tx, pb.PendingFriendKey{User: other.Number})
		return p.GetSent() || user.IsClose(tx, other)
	}), nil
}
