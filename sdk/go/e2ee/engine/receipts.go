package engine

import (
	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
)

// peerMarks are the seqs up to which other users have read and received a conversation.
type peerMarks struct {
	read      uint64
	delivered uint64
}

// overtakingReceipts has the receipts that were signaled during each running sync, by conversation. Signals pass at once,
// but a sync waits for decryption, so its response would undo them in the host.
type overtakingReceipts map[*api.SyncResponse]map[uint64]peerMarks

// add records a signal if it is the receipt of a user other than me.
func (r overtakingReceipts) add(conversation uint64, signal proto.Message, me string) {
	read, _ := signal.(*api.ReadMoved)
	delivered, _ := signal.(*api.DeliveredMoved)
	if read == nil && delivered == nil || read.GetUserId() == me || delivered.GetUserId() == me {
		return
	}
	for _, marks := range r {
		old := marks[conversation]
		marks[conversation] = peerMarks{read: max(old.read, read.GetSeq()), delivered: max(old.delivered, delivered.GetSeq())}
	}
}

// applyTo advances the marks of a page's dialogs.
func (r overtakingReceipts) applyTo(page *api.SyncResponse) {
	for _, synced := range page.Dialogs {
		if state := synced.GetDialog().GetState(); state != nil {
			marks := r[page][synced.Dialog.ConversationId]
			state.PeerRead = max(state.PeerRead, marks.read)
			state.PeerDelivered = max(state.PeerDelivered, marks.delivered)
		}
	}
}
