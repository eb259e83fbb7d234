package ages

import (
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// tightens reports whether a new age forbids something that the old one has allowed: to others, if the
// user is younger than was known, or to the user, if they are an adult who has posed as a minor.
func tightens(tx *entity.Tx, old, age *pb.Age) bool {
	switch {
	case old == nil || old.Band == pb.AgeBand_ADULT:
		return user.Minor(tx)
	case user.Minor(tx):
		return old.Band == pb.AgeBand_FROM_16_TO_17 && user.Under16(tx)
	case old.Band == pb.AgeBand_FROM_16_TO_17: // It ends up to a month after the birthday, which an app knows.
		return old.EndsAt > tx.Now().AddDate(0, 1, 1).UnixMilli()
	default:
		return old.Band != pb.AgeBand_AGE_UNKNOWN || age.Corrected
	}
}

// rejudge passes the ties of an adult on to the other people, of whom only minors do anything. On a minor,
// the hooks of the features have done the work: see user.Unfit.
func rejudge(tx *entity.Tx, req *pb.RejudgeRequest) (*pb.RejudgeResponse, error) {
	account, here := user.Accounts.Get(tx)
	if !here || req.Posed || user.Minor(tx) {
		return &pb.RejudgeResponse{}, nil
	}
	for _, id := range req.People {
		if other := entity.User(tx.Self().Tenant, id); other != tx.Self() {
			tx.Tell(other, &pb.RejudgeRequest{People: []string{account.UserId}, Posed: true})
		}
	}
	return &pb.RejudgeResponse{}, nil
}
