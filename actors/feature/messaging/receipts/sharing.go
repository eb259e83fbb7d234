package receipts

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// settings stores the user's read receipt setting. It is copied to the user's marker in each conversation.
var settings = entity.OneRow[pb.ReceiptSetting]()

// shareBatch limits the conversations that one Step updates.
const shareBatch = 200

func setSharing(tx *entity.Tx, req *pb.SetSharingRequest) (*pb.SetSharingResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	row := settings.Edit(tx)
	if row.Off == !req.On {
		return &pb.SetSharingResponse{}, nil
	}
	row.Off = !req.On
	row.Changes++
	settings.Put(tx, row)
	tx.Emit(&pb.SharingChanged{On: req.On})
	tellConversations(tx, row, 0)
	return &pb.SetSharingResponse{}, nil
}

// sharePage updates the next batch of conversations. It stops if the setting has changed again, because
// the newer change starts its own pass.
func sharePage(tx *entity.Tx, req *pb.SharePageRequest) (*pb.SharePageResponse, error) {
	if row, _ := settings.Get(tx); row.GetChanges() == req.Change {
		tellConversations(tx, row, req.After)
	}
	return &pb.SharePageResponse{}, nil
}

func tellConversations(tx *entity.Tx, row *pb.ReceiptSetting, after uint64) {
	left := shareBatch
	last := after
	for key, d := range user.Dialogs.ScanAfter(tx, nil, pb.DialogKey{Conversation: after}) {
		if left == 0 {
			tx.Continue(&pb.SharePageRequest{After: last, Change: row.Changes})
			return
		}
		left--
		last = key.Conversation
		if !d.Left {
			tellConversation(tx, row, last)
		}
	}
}

func tellConversation(tx *entity.Tx, row *pb.ReceiptSetting, conversation uint64) {
	account, _ := user.Accounts.Get(tx)
	tx.Tell(entity.Conversation(tx.Self().Tenant, conversation), &pb.ShareRequest{UserId: account.GetUserId(), Off: row.Off})
}

// onDialogJoined copies the setting to a newly joined conversation, unless the user has never changed the
// default.
func onDialogJoined(tx *entity.Tx, joined *pb.DialogJoined) error {
	if row, ok := settings.Get(tx); ok {
		tellConversation(tx, row, joined.ConversationId)
	}
	return nil
}

// share runs on a conversation. It uses req.UserId because the caller may be the member who added the
// user.
func share(tx *entity.Tx, req *pb.ShareRequest) (*pb.ShareResponse, error) {
	m, ok := conversation.Member(tx, req.UserId)
	if !ok {
		return &pb.ShareResponse{}, nil // The user has since left.
	}
	if row := conversation.Markers.Edit(tx, markerKey(m.Number)); row.Off != req.Off {
		row.Off = req.Off
		conversation.Markers.Put(tx, markerKey(m.Number), row)
	}
	return &pb.ShareResponse{}, nil
}

func sharing(v *entity.View, _ *pb.SharingRequest) (*pb.SharingResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	row, _ := settings.Get(v)
	return &pb.SharingResponse{On: !row.GetOff()}, nil
}
