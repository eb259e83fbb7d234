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
	after, limit, err := entity.Paging(tx, req.Cursor, reviewedAtOnce)
	if err != nil {
		return nil, err
	}
	me := user.Accounts.Edit(tx).UserId
	dialogs, cursor := entity.TakePage(user.Dialogs.ScanAfter(tx, nil, pb.DialogKey{Conversation: after}), limit, func(k pb.DialogKey) uint64 { return k.Conversation })
	for _, d := range dialogs {
		if !d.Left && (d.Silent || d.Side == pb.Side_ASKED) && d.Peer != user.Erased && user.Ignores(tx, d.Peer, pb.Act_SEND_MESSAGE) {
			tx.Tell(entity.Conversation(tx.Self().Tenant, tx.DirectNumber(me, d.Peer)), &pb.WardOffRequest{UserId: me})
		}
	}
	if cursor != "" {
		tx.Continue(&pb.ReviewDirectsRequest{Cursor: cursor})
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
