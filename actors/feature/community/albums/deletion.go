package albums

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// onMessageRevoked deletes an album's own items with its post. If other users have added items, the album stays for them.
func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if !albums.Has(tx, pb.AlbumSettingsKey{Seq: gone.Seq}) {
		return nil
	}
	if gone.WithReplies {
		drop(tx, gone.Seq, gone.Seq)
		return nil
	}
	creator, _ := conversation.Member(tx, tx.Event(gone.Seq).By)
	for _, entry := range conversation.AlbumEntries.Scan(tx, pb.AlbumEntryBySeq(gone.Seq)) {
		if entry.By == creator.GetNumber() {
			continue
		}
		if creator != nil { // Erasure deletes an erased creator's items.
			tx.Continue(&pb.SweepAlbumsRequest{Member: creator.Number, Seq: gone.Seq, OneAlbum: true})
		}
		return nil
	}
	drop(tx, gone.Seq, gone.Seq)
	return nil
}

// beforeScrubFile starts removing a deleted file's preview from its items.
func beforeScrubFile(tx *entity.Tx, req *pb.ScrubFileRequest) error {
	if req.After == 0 && conversation.HasPosts(tx) && albums.Any(tx, nil) {
		tx.Continue(&pb.ScrubAlbumsRequest{Ref: req.Ref})
	}
	return nil
}

func scrubPage(tx *entity.Tx, req *pb.ScrubAlbumsRequest) (*pb.SweepAlbumsResponse, error) {
	left := maxItems
	for key, entry := range conversation.AlbumEntries.ScanAfter(tx, nil, pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}) {
		entry = proto.CloneOf(entry)
		if conversation.ScrubFile(conversation.ContentOf(entry.Item), req.Ref) {
			conversation.AlbumEntries.Put(tx, key, entry)
		}
		left--
		if left == 0 {
			tx.Continue(&pb.ScrubAlbumsRequest{Ref: req.Ref, Seq: key.Seq, ItemId: key.Id})
			break
		}
	}
	return &pb.SweepAlbumsResponse{}, nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	for range albums.ScanRange(tx, pb.AlbumSettingsKey{Seq: gone.From}, pb.AlbumSettingsKey{Seq: gone.Through + 1}) {
		drop(tx, gone.From, gone.Through)
		break
	}
	return nil
}

// drop deletes the albums with seqs in [from, through]. Their items become unreachable immediately, and
// later Steps delete them.
func drop(tx *entity.Tx, from, through uint64) {
	albums.DeleteRange(tx, pb.AlbumSettingsKey{Seq: from}, pb.AlbumSettingsKey{Seq: through + 1})
	tx.Continue(&pb.ClearAlbumsRequest{From: from, Through: through})
}

func clearPage(tx *entity.Tx, req *pb.ClearAlbumsRequest) (*pb.ClearAlbumsResponse, error) {
	var refs []string
	left := clearBatch
	for key, entry := range conversation.AlbumEntries.ScanRange(tx, pb.AlbumEntryKey{Seq: req.From}, pb.AlbumEntryKey{Seq: req.Through + 1}) {
		if albums.Has(tx, pb.AlbumSettingsKey{Seq: key.Seq}) {
			break // Never delete the items of an album that still exists.
		}
		left--
		if left < 0 {
			tx.Continue(req)
			break
		}
		refs = append(refs, deleteEntry(tx, key, entry)...)
	}
	conversation.ReserveFiles(tx, refs, true)
	return &pb.ClearAlbumsResponse{}, nil
}
