// Package dialogs maintains each user's conversation list. Its rows mirror the membership that
// conversations report, and hold per-conversation settings that apply on all devices.
//
// dialogs.go applies membership changes, settings.go changes settings, list.go returns the list,
// and sync.go returns the changes since a device's last sync.
package dialogs

import (
	"cmp"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Dialogs service.
var Feature = entity.Feature{Name: "dialogs", Parts: []entity.Part{
	entity.Verify(pb.Kind_USER, check),
	entity.Query(list),
	entity.Query(sync),

	entity.Command(setPinned),
	entity.Command(setMuted),
	entity.Command(setArchived),
	entity.Command(setHidden),
	entity.Command(setDraft),
	entity.Command(markUnread),

	entity.Command(joined),
	entity.Command(left),
	entity.Command(sideChanged),
	entity.Command(peerErased),
	entity.Command(syncHidden),
	entity.Command(mentioned),
}}

var maxPinnedDialogs = policy.NewInt("max_pinned_dialogs", 5, policy.Setting[int]{Unit: "dialogs", Min: 0, Max: 100, Premium: true,
	About: "limits the number of dialogs that a user can pin to the top of their chat list. The default matches Telegram."})

var (
	entries = entity.TableBy[pb.DialogEntryKey]()
	pinned  = entity.OneRow[pb.PinnedDialogs]()
)

func joined(tx *entity.Tx, req *pb.DialogJoinedRequest) (*pb.DialogJoinedResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	key := pb.DialogKey{Conversation: req.ConversationId}
	old, _ := user.Dialogs.Get(tx, key)
	// A join without its own event carries the log's latest seq. If that equals the seq of the user's
	// leave event, the join is the more recent of the two.
	if old.GetSeq() > req.Seq || old.GetSeq() == req.Seq && !old.GetLeft() {
		return &pb.DialogJoinedResponse{}, nil // Ignore a stale update.
	}
	came := tx.Emit(&pb.DialogJoined{ConversationId: req.ConversationId, PageOf: req.PageOf})
	user.Dialogs.Put(tx, key, &pb.Dialog{
		JoinedAt: tx.Now().UnixMilli(), Seq: req.Seq, Came: came, Settings: old.GetSettings().CloneVT(),
	})
	entries.Put(tx, pb.DialogEntryKey{Conversation: req.ConversationId}, &pb.DialogEntry{})
	return &pb.DialogJoinedResponse{}, nil
}

// left deletes a dialog's settings, but keeps a tombstone so that a delayed Joined is recognized as stale.
func left(tx *entity.Tx, req *pb.DialogLeftRequest) (*pb.DialogLeftResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	key := pb.DialogKey{Conversation: req.ConversationId}
	if old, _ := user.Dialogs.Get(tx, key); old.GetSeq() >= req.Seq {
		return &pb.DialogLeftResponse{}, nil // Ignore a stale update.
	}
	remove(tx, req.ConversationId, &pb.Dialog{Seq: req.Seq})
	return &pb.DialogLeftResponse{}, nil
}

// remove replaces a dialog with the tombstone row.
func remove(tx *entity.Tx, id uint64, row *pb.Dialog) {
	old, known := user.Dialogs.Get(tx, pb.DialogKey{Conversation: id})
	if old.GetSettings().GetPinned() != 0 {
		setPinPosition(tx, id, 0)
	}
	row.Left = true
	row.Peer = old.GetPeer()
	user.Dialogs.Put(tx, pb.DialogKey{Conversation: id}, row)
	if known && !old.Left {
		tx.Emit(&pb.DialogLeft{ConversationId: id})
	}
}

// sideChanged updates the dialog of a direct conversation. A reopened dialog is treated as new, so that
// devices reload it.
func sideChanged(tx *entity.Tx, req *pb.DialogSideChangedRequest) (*pb.DialogSideChangedResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	key := pb.DialogKey{Conversation: req.ConversationId}
	old, known := user.Dialogs.Get(tx, key)
	switch fresh := !known || old.Left; {
	case req.Unaware:
		user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.ConversationId))
	case old.GetTurn() >= req.Turn: // Ignore a stale update.
	case req.Gone:
		remove(tx, req.ConversationId, &pb.Dialog{Turn: req.Turn})
	default:
		row := user.Dialogs.Edit(tx, key)
		opens := fresh || old.Side == pb.Side_CLOSED && req.Side != pb.Side_CLOSED
		if fresh {
			row = &pb.Dialog{JoinedAt: tx.Now().UnixMilli()}
		}
		if fresh || req.Side != pb.Side_CLOSED { // A closed side must not reveal that the peer's ID was reused.
			row.Peer = cmp.Or(req.Peer, user.ErasedID)
		}
		row.Side = req.Side
		row.Turn = req.Turn
		row.Silent = req.Silent
		if opens {
			row.Came = tx.Emit(&pb.DialogJoined{ConversationId: req.ConversationId, Peer: row.Peer, Side: req.Side})
			entries.Put(tx, pb.DialogEntryKey{Conversation: req.ConversationId}, &pb.DialogEntry{})
		} else {
			tx.Emit(&pb.DialogChanged{ConversationId: req.ConversationId})
		}
		user.Dialogs.Put(tx, key, row)
	}
	return &pb.DialogSideChangedResponse{}, nil
}

func peerErased(tx *entity.Tx, req *pb.DialogPeerErasedRequest) (*pb.DialogPeerErasedResponse, error) {
	key := pb.DialogKey{Conversation: req.ConversationId}
	if row := user.Dialogs.Edit(tx, key); row.Peer != "" {
		row.Peer = user.ErasedID
		user.Dialogs.Put(tx, key, row)
		if !row.Left {
			tx.Emit(&pb.DialogChanged{ConversationId: req.ConversationId})
		}
	}
	return &pb.DialogPeerErasedResponse{}, nil
}

// syncHidden notifies connected devices. Offline devices catch up through Sync, which reads the hidden
// messages from the conversation.
func syncHidden(tx *entity.Tx, req *pb.SyncHiddenRequest) (*pb.SyncHiddenResponse, error) {
	d, ok := user.Dialogs.Get(tx, pb.DialogKey{Conversation: req.ConversationId})
	listed := ok && !d.Left
	if len(req.Seqs) > 0 || req.Through != 0 {
		tx.Emit(&pb.MessagesHidden{ConversationId: req.ConversationId, Seqs: req.Seqs, Through: req.Through})
	} else if listed {
		tx.Emit(&pb.DialogChanged{ConversationId: req.ConversationId})
	}
	if req.DeleteChat && listed { // A muted or hidden chat stays so when it returns.
		setPinPosition(tx, req.ConversationId, 0)
		change(tx, req.ConversationId, func(s *pb.DialogSettings) {
			s.Draft = nil
			s.Archived = false
			s.UnreadMark = false
		})
	}
	return &pb.SyncHiddenResponse{}, nil
}

func mentioned(tx *entity.Tx, req *pb.DialogMentionRequest) (*pb.DialogMentionResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	if !user.HasBlocked(tx, tx.Caller()) { // A blocked author's group messages stay visible, but do not notify.
		tx.Emit(&pb.Mentioned{ConversationId: req.ConversationId, Seq: req.Seq})
	}
	return &pb.DialogMentionResponse{}, nil
}

// check verifies that PinnedDialogs agrees with each dialog's pin position.
func check(v *entity.View, report func(sentence string)) {
	row, _ := pinned.Get(v)
	places := map[uint64]uint32{}
	for i, id := range row.GetConversationIds() {
		places[id] = uint32(i) + 1
	}
	for key, d := range user.Dialogs.Scan(v, nil) {
		if d.GetSettings().GetPinned() != places[key.Conversation] {
			report("a dialog's pin position does not match the pinned list")
		}
		delete(places, key.Conversation)
	}
	if len(places) > 0 {
		report("the pinned list contains a missing dialog")
	}
	if ids := slices.Sorted(slices.Values(row.GetConversationIds())); len(slices.Compact(ids)) != len(row.GetConversationIds()) {
		report("a dialog is pinned twice")
	}
}
