package friends

import (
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
	var page []string
	next := &pb.ReviewFriendsRequest{Posed: req.Posed, Friends: req.Friends}
	take := func(number uint64, id string) (full bool) {
		page, next.After = append(page, id), number
		return len(page) == reviewedAtOnce
	}
	if req.Friends {
		for key, f := range user.Friends.ScanAfter(tx, nil, pb.FriendKey{User: req.After}) {
			if take(key.User, f.UserId) {
				break
			}
		}
	} else {
		for key, p := range pending.ScanAfter(tx, nil, pb.PendingFriendKey{User: req.After}) {
			if take(key.User, p.UserId) {
				break
			}
		}
	}
	for _, id := range unfit(tx, page, req.Posed) {
		other, why := user.PersonOf(tx, id), pb.DecideFriendRequest_REMOVE
		if p, ok := pending.Get(tx, pb.PendingFriendKey{User: other.Number}); ok && !p.Sent {
			why = pb.DecideFriendRequest_DECLINE
		}
		part(tx, other, why)
	}
	switch {
	case len(page) == reviewedAtOnce:
		tx.Continue(next)
	case !req.Friends:
		tx.Continue(&pb.ReviewFriendsRequest{Posed: req.Posed, Friends: true})
	}
	return &pb.ReviewFriendsResponse{}, nil
}

// unfit returns those of some people with whom the user has to part: minors, if the user has posed as one,
// and otherwise those whom the user has neither chosen nor asked.
func unfit(tx *entity.Tx, people []string, posed bool) (ids []string) {
	var each []*pb.PersonStandingRequest
	for _, id := range people {
		p, _ := pending.Get(tx, pb.PendingFriendKey{User: user.PersonOf(tx, id).Number})
		if posed {
			each = append(each, &pb.PersonStandingRequest{UserId: id})
		} else if !p.GetSent() && !user.IsClose(tx, user.PersonOf(tx, id)) {
			ids = append(ids, id)
		}
	}
	for i, a := range entity.AskAll[*pb.PersonStandingResponse](tx, each) {
		if a.Reply.GetMinor() {
			ids = append(ids, each[i].UserId)
		}
	}
	return ids
}
