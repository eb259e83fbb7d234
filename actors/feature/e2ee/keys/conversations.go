package keys

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// An encrypted conversation keeps a copy of its members' addresses, so that sending and acknowledging a
// message need no ask.

var encryptedDialogs = entity.TableBy[pb.EncryptedDialogKey]()

// announcePageSize limits the conversations that one Step tells.
const announcePageSize = 100

// announce tells the user's devices and encrypted conversations that the user's keys have changed.
func announce(tx *entity.Tx) {
	tx.EmitAnonymous(&pb.KeysChanged{})
	announceAfter(tx, 0)
}

func announcePage(tx *entity.Tx, req *pb.AnnounceAddressesRequest) (*pb.AnnounceAddressesResponse, error) {
	announceAfter(tx, req.After)
	return &pb.AnnounceAddressesResponse{}, nil
}

func announceAfter(tx *entity.Tx, after uint64) {
	account, _ := user.Accounts.Get(tx)
	req := currentAddresses(tx, account.GetUserId())
	told := 0
	for key := range encryptedDialogs.ScanAfter(tx, nil, pb.EncryptedDialogKey{Conversation: after}) {
		tx.Tell(entity.Conversation(tx.Self().Tenant, key.Conversation), req)
		told++
		if told == announcePageSize {
			tx.TellAtAnonymous(nil, tx.Soon(), &pb.AnnounceAddressesRequest{After: key.Conversation})
			return
		}
	}
}

func currentAddresses(v entity.Viewer, userID string) *pb.SetAddressesRequest {
	req := &pb.SetAddressesRequest{UserId: userID}
	for key := range addresses.Scan(v, nil) {
		req.Addresses = append(req.Addresses, key.Address)
	}
	return req
}

func beforeDialogJoined(tx *entity.Tx, req *pb.DialogJoinedRequest) error {
	if req.Encrypted {
		addDialog(tx, req.ConversationId, req.UserId)
	}
	return nil
}

// beforeDialogSideChanged registers a direct conversation on any side. If a closed side did not report its
// addresses, the roster would reveal a block.
func beforeDialogSideChanged(tx *entity.Tx, req *pb.DialogSideChangedRequest) error {
	if req.Encrypted && !encryptedDialogs.Has(tx, pb.EncryptedDialogKey{Conversation: req.ConversationId}) {
		addDialog(tx, req.ConversationId, req.UserId)
	}
	return nil
}

func addDialog(tx *entity.Tx, id uint64, userID string) {
	encryptedDialogs.Put(tx, pb.EncryptedDialogKey{Conversation: id}, &pb.EncryptedDialog{})
	tx.Tell(entity.Conversation(tx.Self().Tenant, id), currentAddresses(tx, userID))
}

func onDialogLeft(tx *entity.Tx, left *pb.DialogLeft) error {
	key := pb.EncryptedDialogKey{Conversation: left.ConversationId}
	if dialog, _ := user.Dialogs.Get(tx, pb.DialogKey(key)); dialog.GetPeer() == "" && encryptedDialogs.Has(tx, key) {
		encryptedDialogs.Delete(tx, key)
	}
	return nil
}

// beforeSetDraft keeps the drafts of encrypted conversations off the server.
func beforeSetDraft(tx *entity.Tx, req *pb.SetDraftRequest) error {
	dialog, listed := user.Dialogs.Get(tx, pb.DialogKey{Conversation: req.ConversationId})
	if listed && !dialog.Left && encryptedDialogs.Has(tx, pb.EncryptedDialogKey{Conversation: req.ConversationId}) {
		return conversation.ErrEncryptedChatUnsupported
	}
	return nil
}
