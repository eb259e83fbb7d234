package directs

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// reviewedAtOnce is the number of dialogs that one Step looks at. Each takes up to ten rows and a tell.
const reviewedAtOnce = 100

func becameMinor(tx *entity.Tx, changed *pb.AgeChanged) (err error) {
	if changed.BecameMinor {
		_, err = review(tx, &pb.ReviewDirectsRequest{})
	}
	return err
}

// review closes the conversations that the user has never answered, with people who could not begin one now.
func review(tx *entity.Tx, req *pb.ReviewDirectsRequest) (*pb.ReviewDirectsResponse, error) {
	account, _ := user.Accounts.Get(tx)
	rows := 0
	for key, d := range user.Dialogs.ScanAfter(tx, nil, pb.DialogKey{Conversation: req.After}) {
		if !d.Left && (d.Silent || d.Side == pb.Side_ASKED) && user.Ignores(tx, d.Peer, pb.Act_SEND_MESSAGE) {
			tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), &pb.WardOffRequest{UserId: account.GetUserId()})
		}
		if rows++; rows == reviewedAtOnce {
			tx.Continue(&pb.ReviewDirectsRequest{After: key.Conversation})
			break
		}
	}
	return &pb.ReviewDirectsResponse{}, nil
}

func wardOff(tx *entity.Tx, req *pb.WardOffRequest) (*pb.WardOffResponse, error) {
	info := conversation.Of(tx)
	minor, here := conversation.Member(tx, req.UserId)
	if !here || minor.Number != info.Asked && minor.Number != info.Silent {
		return &pb.WardOffResponse{}, nil
	}
	return &pb.WardOffResponse{Closed: true}, conversation.Turn(tx, minor, pb.Side_CLOSED, true)
}
