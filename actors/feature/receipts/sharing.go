package receipts

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// settings contains whether a user has read receipts on. Each conversation has a copy in the
// member's marker.
var settings = entity.OneRow[pb.ReceiptSetting]()

// shareBatch is the number of conversations that one Step informs.
const shareBatch = 200

func setSharing(tx *entity.Tx, req *pb.SetSharingRequest) (*pb.SetSharingResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	row := settings.Edit(tx)
	if row.Off == !req.On {
		return &pb.SetSharingResponse{}, nil // Nothing changes, so there is no event.
	}
	row.Off = !req.On
	row.Changes++
	settings.Put(tx, row)
	tx.Emit(&pb.SharingChanged{On: req.On})
	tellConversations(tx, row, 0)
	return &pb.SetSharingResponse{}, nil
}

// sharePage informs the next page of conversations. If the setting was changed again, it
// stops: the newer change starts from the beginning.
func sharePage(tx *entity.Tx, req *pb.SharePageRequest) (*pb.SharePageResponse, error) {
	if row, _ := settings.Get(tx); row.GetChanges() == req.Change {
		tellConversations(tx, row, req.After)
	}
	return &pb.SharePageResponse{}, nil
}

func tellConversations(tx *entity.Tx, row *pb.ReceiptSetting, after uint64) {
	left, last := shareBatch, after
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

// onDialogJoined sends the setting to a conversation that the user has joined. Without a row the
// default applies, and the conversation needs no command.
func onDialogJoined(tx *entity.Tx, joined *pb.DialogJoined) error {
	if row, ok := settings.Get(tx); ok {
		tellConversation(tx, row, joined.ConversationId)
	}
	return nil
}

// share runs on a conversation. The caller may be the person who added the user.
func share(tx *entity.Tx, req *pb.ShareRequest) (*pb.ShareResponse, error) {
	m, ok := conversation.Member(tx, req.UserId)
	if !ok {
		return &pb.ShareResponse{}, nil // They have left in the meantime.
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
