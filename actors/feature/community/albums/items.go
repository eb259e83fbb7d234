package albums

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxItems limits the items in an album, so that a single Step or query can read them all.
	maxItems = 500
	// maxItemsPerContributor limits the items that a user can add to another user's album, so that one
	// contributor cannot fill it.
	maxItemsPerContributor = maxItems / 5
	maxCaptionChars        = 300
)

func add(tx *entity.Tx, req *pb.AddToAlbumRequest) (*pb.AddToAlbumResponse, error) {
	a, err := find(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	if err := a.mayAdd(tx); err != nil {
		return nil, err
	}
	all := a.rows(tx)
	switch n := len(req.Items); {
	case n == 0 || n > conversation.MaxAlbumItemsPerCall:
		return nil, errInvalidAlbumItemCount.With(conversation.MaxAlbumItemsPerCall)
	case len(all)+n > maxItems:
		return nil, errAlbumFull.With(maxItems)
	case !a.isCreator() && len(slices.DeleteFunc(all, func(one item) bool { return !a.IsUploader(one.AlbumEntry) }))+n > maxItemsPerContributor:
		return nil, errTooManyAlbumContributions.With(maxItemsPerContributor)
	}
	added, err := accept(tx, req.Seq, req.Items)
	if err != nil {
		return nil, err
	}
	row := proto.CloneOf(a.AlbumSettings)
	resp := &pb.AddToAlbumResponse{}
	var refs []string
	for _, entry := range added {
		if slices.Contains(row.Barred, entry.Fingerprint) {
			return nil, errAlbumFileBanned
		}
		row.LastId = tx.NextID(row.LastId)
		entry.By = a.reader.Member().Number
		entry.At = tx.Now().UnixMilli()
		conversation.AlbumEntries.Put(tx, pb.AlbumEntryKey{Seq: req.Seq, Id: row.LastId}, entry)
		refs = append(refs, files(entry)...)
		resp.ItemIds = append(resp.ItemIds, row.LastId)
	}
	albums.Put(tx, pb.AlbumSettingsKey{Seq: req.Seq}, row)
	conversation.ReserveFiles(tx, refs, false)
	tx.EmitAnonymous(&pb.AlbumChanged{Seq: req.Seq})
	return resp, nil
}

// mayAdd returns an error unless the caller may add items. Members who are denied SEND cannot add items
// either.
func (a album) mayAdd(v entity.Viewer) error {
	me := a.reader.Member()
	switch {
	case me == nil:
		return errAlbumMembersOnly
	case a.IsDeleted, !a.Shared && !a.isCreator(), a.Moderates && !a.reader.CanSeeUser(a.post.By): // Moderators bypass blocks only to moderate.
		return errAlbumNotShared
	}
	return cmp.Or(conversation.RequireRight(v, me, pb.Right_ADD_TO_ALBUMS), conversation.RequireNotDenied(v, me, pb.Right_SEND))
}

// accept validates the items and returns their rows, including the server's file metadata. It needs only
// one ask to the uploader's entity.
func accept(tx *entity.Tx, album uint64, given []*pb.Album_Item) ([]*pb.AlbumEntry, error) {
	added := make([]*pb.AlbumEntry, len(given))
	bare := make([]*pb.Album_Item, len(given))
	for i, item := range given {
		content := conversation.ContentOf(item)
		added[i] = &pb.AlbumEntry{Caption: conversation.PlainText(content)}
		bare[i] = minimalItem(item)
		if !conversation.IsFile(cmp.Or(item.GetImage().GetMedia(), item.GetVideo().GetMedia()).GetRef()) ||
			item.GetVideo().GetPoster() != nil && !conversation.IsFile(item.GetVideo().Poster.GetMedia().GetRef()) {
			return nil, errInvalidAlbumFile
		}
		if item.GetImage().GetOnce() {
			return nil, errAlbumItemViewOnce
		}
		if err := cmp.Or(validateCaption(added[i].Caption), conversation.RequireContent(tx, content)); err != nil {
			return nil, err
		}
	}
	// Validate all items as one album message. That requires at least two items, so a single item is
	// repeated.
	all, err := conversation.AcceptContent(tx, &pb.Content{Type: &pb.Content_Album{Album: &pb.Album{Items: append(bare, bare[0])[:max(2, len(bare))]}}}, nil)
	if err != nil {
		return nil, err
	}
	refs := conversation.Files(all)
	own, err := entity.Ask[*pb.DescribeFilesResponse](tx, &pb.DescribeFilesRequest{Refs: refs}) // Reuses the reply that AcceptContent received.
	if err != nil {
		return nil, err
	}
	for i, entry := range added {
		entry.Item = all.GetAlbum().Items[i]
		file := own.Files[slices.Index(refs, cmp.Or(entry.Item.GetImage().GetMedia(), entry.Item.GetVideo().GetMedia()).Ref)]
		entry.Fingerprint = binary.BigEndian.Uint64(tx.KeyedHash("album items", fmt.Sprint(tx.Self().ID, album), file.Content))
	}
	return added, nil
}

// minimalItem keeps only the fields of item that the server cannot derive from the file, which limits the
// row size.
func minimalItem(item *pb.Album_Item) *pb.Album_Item {
	image := func(of *pb.Image) *pb.Image { return &pb.Image{Media: &pb.Media{Ref: of.GetMedia().GetRef()}} }
	given := item.GetVideo()
	if given == nil {
		return &pb.Album_Item{Type: &pb.Album_Item_Image{Image: image(item.GetImage())}}
	}
	video := &pb.Video{Media: &pb.Media{Ref: given.Media.GetRef()}, Width: given.Width, Height: given.Height, DurationMs: given.DurationMs}
	if given.Poster != nil {
		video.Poster = image(given.Poster)
	}
	return &pb.Album_Item{Type: &pb.Album_Item_Video{Video: video}}
}

func validateCaption(text string) error {
	if utf8.RuneCountInString(text) > maxCaptionChars || strings.ContainsFunc(text, user.IsLayoutControl) {
		return errInvalidAlbumCaption.With(maxCaptionChars)
	}
	return nil
}

func files(entry *pb.AlbumEntry) []string {
	return conversation.Files(conversation.ContentOf(entry.Item))
}

type item struct {
	id uint64
	*pb.AlbumEntry
}

// rows returns all of the album's items, including items hidden from the caller.
func (a album) rows(v entity.Viewer) (all []item) {
	for key, entry := range conversation.AlbumEntries.Scan(v, pb.AlbumEntryBySeq(a.post.Seq)) {
		all = append(all, item{key.Id, entry})
	}
	return all
}

// item returns the item with the given ID, or an error if it is not visible to the caller.
func (a album) item(v entity.Viewer, id uint64) (*pb.AlbumEntry, error) {
	if entry, ok := conversation.AlbumEntries.Get(v, pb.AlbumEntryKey{Seq: a.post.Seq, Id: id}); ok && a.Sees(entry) {
		return entry, nil
	}
	return nil, conversation.ErrAlbumItemNotFound
}

// findItem returns an item and its album, or an error if either is not visible to the caller.
func findItem(v entity.Viewer, key pb.AlbumEntryKey) (album, *pb.AlbumEntry, error) {
	a, err := find(v, key.Seq)
	if err != nil {
		return a, nil, err
	}
	entry, err := a.item(v, key.Id)
	return a, entry, err
}

// own returns an item and reports whether the caller uploaded it. It works even if the caller has left or
// can no longer read the album.
func own(v entity.Viewer, key pb.AlbumEntryKey) (*pb.AlbumEntry, bool) {
	me, _ := conversation.Member(v, v.Caller().User)
	entry, ok := conversation.AlbumEntries.Get(v, key)
	return entry, ok && entry.By == me.GetNumber() && albums.Has(v, pb.AlbumSettingsKey{Seq: key.Seq})
}

func caption(tx *entity.Tx, req *pb.CaptionAlbumItemRequest) (*pb.CaptionAlbumItemResponse, error) {
	key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	a, entry, err := findItem(tx, key)
	if err != nil {
		return nil, err
	}
	if !a.IsUploader(entry) {
		return nil, errNotAlbumItemUploader
	}
	me, err := conversation.Require(tx, pb.Right_ADD_TO_ALBUMS)
	if err != nil {
		return nil, err
	}
	words := pb.TextContent(req.Caption)
	if err := cmp.Or(conversation.RequireNotDenied(tx, me, pb.Right_SEND), validateCaption(req.Caption), conversation.RequireContent(tx, words)); err != nil {
		return nil, err
	}
	if err := conversation.ValidateContent(tx, words); err != nil && req.Caption != "" {
		return nil, err
	}
	if entry.Caption != req.Caption {
		entry = proto.CloneOf(entry)
		entry.Caption = req.Caption
		entry.EditedAt = tx.Now().UnixMilli()
		conversation.AlbumEntries.Put(tx, key, entry)
		tx.EmitAnonymous(&pb.AlbumChanged{Seq: req.Seq})
	}
	return &pb.CaptionAlbumItemResponse{}, nil
}

func remove(tx *entity.Tx, req *pb.RemoveAlbumItemRequest) (*pb.RemoveAlbumItemResponse, error) {
	key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	entry, theirs := own(tx, key)
	if !theirs {
		a, seen, err := findItem(tx, key)
		if err != nil {
			return nil, err
		}
		entry = seen
		if !a.mayRemove(entry) {
			return nil, errAlbumItemRemovalDenied
		}
		if !a.isCreator() {
			conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_ALBUM_ITEM_REMOVED, UserId: conversation.Name(tx, entry.By), Seq: req.Seq})
		}
	}
	if !theirs || entry.HiddenBy != 0 {
		banFile(tx, key, entry)
	}
	removeItem(tx, key, entry)
	return &pb.RemoveAlbumItemResponse{}, nil
}

// beforeRemoveReported removes a reported item when a moderator upholds the report.
func beforeRemoveReported(tx *entity.Tx, req *pb.RemoveReportedRequest) error {
	key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	if entry, ok := conversation.AlbumEntries.Get(tx, key); ok {
		banFile(tx, key, entry)
		removeItem(tx, key, entry)
	}
	return nil
}

// banFile prevents an item's file from being added to the album again, even as a new upload.
func banFile(tx *entity.Tx, key pb.AlbumEntryKey, entry *pb.AlbumEntry) {
	if album := (pb.AlbumSettingsKey{Seq: key.Seq}); albums.Has(tx, album) {
		row := albums.Edit(tx, album)
		row.Barred = append(row.Barred[max(0, len(row.Barred)+1-maxItems):], entry.Fingerprint)
		albums.Put(tx, album, row)
	}
}

func removeItem(tx *entity.Tx, key pb.AlbumEntryKey, entry *pb.AlbumEntry) {
	conversation.ReserveFiles(tx, deleteEntry(tx, key, entry), true)
	tx.EmitAnonymous(&pb.AlbumChanged{Seq: key.Seq})
}

func (a album) mayRemove(entry *pb.AlbumEntry) bool {
	return a.IsUploader(entry) || a.isCreator() || a.Moderates
}

// beforeRemove schedules the deletion of a user's album items when a ban deletes their messages. If the
// ban fails, this is rolled back with it.
func beforeRemove(tx *entity.Tx, req *pb.RemoveRequest) error {
	if !req.DeleteMessages || !conversation.HasPosts(tx) {
		return nil
	}
	if them, _ := conversation.Member(tx, req.UserId); them != nil {
		if albums.Any(tx, nil) {
			tx.Continue(&pb.SweepAlbumsRequest{Member: them.Number})
		}
	}
	return nil
}

// sweepPage removes a batch of the items of a banned member, or of a deleted album's creator. A batch never spans albums, so one Step emits one
// event.
func sweepPage(tx *entity.Tx, req *pb.SweepAlbumsRequest) (*pb.SweepAlbumsResponse, error) {
	var refs []string
	last := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	looked := 0
	removed := 0
	for key, entry := range conversation.AlbumEntries.ScanAfter(tx, nil, last) {
		if req.OneAlbum && key.Seq != req.Seq {
			break
		}
		looked++
		if looked > maxItems || removed == clearBatch || removed > 0 && key.Seq != last.Seq {
			next := &pb.SweepAlbumsRequest{Member: req.Member, Seq: last.Seq, ItemId: last.Id, OneAlbum: req.OneAlbum}
			if req.OneAlbum {
				tx.Continue(next)
			} else {
				tx.TellAtAnonymous(entity.Key(nil).U32(req.Member), tx.Soon(), next) // Keyed by member, so repeated bans share one timer.
			}
			break
		}
		last = key
		if entry.By == req.Member {
			refs = append(refs, deleteEntry(tx, key, entry)...)
			removed = removed + 1
		}
	}
	if removed > 0 {
		conversation.ReserveFiles(tx, refs, true)
		tx.EmitAnonymous(&pb.AlbumChanged{Seq: last.Seq})
	}
	return &pb.SweepAlbumsResponse{}, nil
}

// deleteEntry deletes an item, and returns the file refs to release.
func deleteEntry(tx *entity.Tx, key pb.AlbumEntryKey, entry *pb.AlbumEntry) []string {
	conversation.AlbumEntries.Delete(tx, key)
	return files(entry)
}
