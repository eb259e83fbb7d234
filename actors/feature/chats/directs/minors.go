package directs

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// reviewBatch limits the dialogs that one Step checks.
const reviewBatch = 100

func onAgeChanged(tx *entity.Tx, changed *pb.AgeChanged) (err error) {
	if changed.Rechecked {
		_, err = review(tx, &pb.ReviewDirectsRequest{})
	}
	return err
}

// review submits the peers of the user's direct conversations for a privacy recheck.
func review(tx *entity.Tx, req *pb.ReviewDirectsRequest) (*pb.ReviewDirectsResponse, error) {
	after, limit, err := entity.ParsePage(tx, req.Cursor, reviewBatch)
	if err != nil {
		return nil, err
	}
	var people []string
	dialogs, cursor := entity.TakePage(
		user.Dialogs.ScanAfter(tx, nil, pb.DialogKey{Conversation: after}),
		limit,
		func(k pb.DialogKey) uint64 { return k.Conversation },
	)
	for _, d := range dialogs {
		if d.Peer != "" && d.Peer != user.ErasedID {
			people = append(people, d.Peer)
		}
	}
	user.Recheck(tx, tx.Self(), people)
	if cursor != "" {
		tx.Continue(&pb.ReviewDirectsRequest{Cursor: cursor})
	}
	return &pb.ReviewDirectsResponse{}, nil
}

// beforeRecheck closes unanswered conversations with peers who may no longer message the user. Only the conversation
// knows whether it was accepted by the user's invite link.
func beforeRecheck(tx *entity.Tx, req *pb.RecheckRequest) error {
	account, _ := user.Accounts.Get(tx)
	for _, id := range user.FailingRecheck(tx, req, pb.PrivacyAction_SEND_MESSAGE) {
		number := tx.DirectNumber(account.GetUserId(), id)
		d, _ := user.Dialogs.Get(tx, pb.DialogKey{Conversation: number})
		if d.GetPeer() == id && !d.Left && (d.Silent || d.Side == pb.Side_ASKED || personalLinks.Has(tx)) {
			tx.Tell(entity.Conversation(tx.Self().Tenant, number), &pb.CloseForMinorRequest{UserId: account.UserId})
		}
	}
	return nil
}

func closeForMinor(tx *entity.Tx, req *pb.CloseForMinorRequest) (*pb.CloseForMinorResponse, error) {
	info := conversation.Of(tx)
	minor, here := conversation.Member(tx, req.UserId)
	if !here || minor.Number != info.Asked && minor.Number != info.Silent && conversation.IsActiveMember(tx, req.UserId) {
		return &pb.CloseForMinorResponse{}, nil
	}
	return &pb.CloseForMinorResponse{Closed: true}, conversation.SetSide(tx, minor, pb.Side_CLOSED, true)
}
