package albums

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// A removal request is a report with the reason PRIVACY. It hides the item until its case closes. The case
// sends both changes, so they arrive in order. Only a person deletes an image, so an unanswered request cannot destroy
// one.

// hiddenShareDivisor limits reports to hiding a quarter of an album (at least one item), because the server
// cannot verify who appears in an image.
const hiddenShareDivisor = 4

func beforeFileReport(tx *entity.Tx, req *pb.FileReportRequest) error {
	if c, _ := trust.Cases.Get(tx); req.Report.GetReason() == pb.Case_PRIVACY && c.GetState() != pb.Case_CLOSED {
		tellHidden(tx, req.Subject, true)
	}
	return nil
}

func beforeFinishCase(tx *entity.Tx, req *pb.FinishCaseRequest) error {
	if c, _ := trust.Cases.Get(tx); req.After == 0 {
		tellHidden(tx, c.GetSubject(), false)
	}
	return nil
}

func tellHidden(tx *entity.Tx, s *pb.CaseSubject, hidden bool) {
	if s.GetType() == pb.CaseSubject_ALBUM_ITEM {
		tx.Tell(entity.Conversation(tx.Self().Tenant, s.ConversationId),
			&pb.SetAlbumItemHiddenRequest{Seq: s.Seq, ItemId: s.ItemId, CaseId: tx.Self().ID, Hidden: hidden})
	}
}

func setHidden(tx *entity.Tx, req *pb.SetAlbumItemHiddenRequest) (*pb.SetAlbumItemHiddenResponse, error) {
	key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	entry := conversation.AlbumEntries.Edit(tx, key)
	switch {
	case entry.Item == nil || !albums.Has(tx, pb.AlbumSettingsKey{Seq: req.Seq}): // Already deleted.
		return &pb.SetAlbumItemHiddenResponse{}, nil
	case req.Hidden && entry.HiddenBy == 0 && canHideAnother(tx, req.Seq):
		entry.HiddenBy = req.CaseId
		conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: conversation.Name(tx, entry.By), Seq: req.Seq, Why: pb.PostNotice_REMOVAL_REQUESTED})
	case !req.Hidden && entry.HiddenBy == req.CaseId:
		entry.HiddenBy = 0
	default:
		return &pb.SetAlbumItemHiddenResponse{}, nil
	}
	conversation.AlbumEntries.Put(tx, key, entry)
	tx.EmitAnonymous(&pb.AlbumChanged{Seq: req.Seq})
	return &pb.SetAlbumItemHiddenResponse{}, nil
}

func canHideAnother(v entity.Viewer, album uint64) bool {
	all, hidden := 0, 0
	for _, entry := range conversation.AlbumEntries.Scan(v, pb.AlbumEntryBySeq(album)) {
		all++
		if entry.HiddenBy != 0 {
			hidden++
		}
	}
	return hidden < max(1, all/hiddenShareDivisor)
}

// showsPendingRemoval reports whether entry is hidden, and the caller can still see it.
func (a album) showsPendingRemoval(entry *pb.AlbumEntry) bool {
	return entry.HiddenBy != 0 && (a.IsUploader(entry) || a.Moderates)
}
