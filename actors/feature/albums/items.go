package albums

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// maxItems bounds an album, so that one Step or query can read all its rows.
	maxItems = 500
	// maxItemsOfGuest bounds what somebody adds to the album of another, so that there is room for the others.
	maxItemsOfGuest = maxItems / 5
	// maxCaptionChars bounds a caption: a few sentences.
	maxCaptionChars = 300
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
		return nil, entity.Errorf(entity.Invalid, "add 1 to %d pictures or films at a time", conversation.MaxAlbumItemsPerCall)
	case len(all)+n > maxItems:
		return nil, entity.Errorf(entity.TooLarge, "an album has at most %d pictures and films; begin another one", maxItems)
	case !a.isCreator() && len(slices.DeleteFunc(all, func(one item) bool { return !a.IsUploader(one.AlbumEntry) }))+n > maxItemsOfGuest:
		return nil, entity.Errorf(entity.TooLarge, "you can add at most %d pictures and films to the album of somebody else; begin one of your own", maxItemsOfGuest)
	}
	added, err := accept(tx, req.Seq, req.Items)
	if err != nil {
		return nil, err
	}
	row, resp := a.CloneVT(), &pb.AddToAlbumResponse{}
	var refs []string
	for _, entry := range added {
		if slices.Contains(row.Barred, entry.Fingerprint) {
			return nil, entity.Errorf(entity.Denied, "this picture or film was removed from the album, and cannot be added again")
		}
		row.LastId++
		entry.By, entry.At = a.reader.Member().Number, tx.Now().UnixMilli()
		conversation.AlbumEntries.Put(tx, pb.AlbumEntryKey{Seq: req.Seq, Id: row.LastId}, entry)
		refs, resp.ItemIds = append(refs, files(entry)...), append(resp.ItemIds, row.LastId)
	}
	albums.Put(tx, pb.AlbumSettingsKey{Seq: req.Seq}, row)
	conversation.ReserveFiles(tx, refs, false)
	tx.EmitAnonymous(&pb.AlbumChanged{Seq: req.Seq})
	return resp, nil
}

// mayAdd returns an error unless the caller may add items. Whoever was silenced may not.
func (a album) mayAdd(v entity.Viewer) error {
	me := a.reader.Member()
	switch {
	case me == nil:
		return entity.Errorf(entity.Denied, "only members can add to an album")
	case !a.Shared && !a.isCreator(), a.Moderates && !a.reader.CanSeeUser(a.post.By): // A moderator reads it past a block, but only to moderate it.
		return entity.Errorf(entity.Denied, "only whoever has made this album can add to it")
	}
	return cmp.Or(conversation.RequireRight(v, me, pb.Right_ADD_TO_ALBUMS), conversation.RequireNotDenied(v, me, pb.Right_SEND))
}

// accept returns the rows for items, with what the server knows about their files. It asks the uploader once.
func accept(tx *entity.Tx, album uint64, given []*pb.Album_Item) ([]*pb.AlbumEntry, error) {
	added, bare := make([]*pb.AlbumEntry, len(given)), make([]*pb.Album_Item, len(given))
	for i, item := range given {
		content := conversation.ContentOf(item)
		added[i], bare[i] = &pb.AlbumEntry{Caption: conversation.PlainText(content)}, minimalItem(item)
		if !conversation.IsFile(cmp.Or(item.GetImage().GetMedia(), item.GetVideo().GetMedia()).GetRef()) ||
			item.GetVideo().GetPoster() != nil && !conversation.IsFile(item.GetVideo().Poster.GetMedia().GetRef()) {
			return nil, entity.Errorf(entity.Invalid, "an item is a picture or a film that you have uploaded to this server")
		}
		if item.GetImage().GetOnce() {
			return nil, entity.Errorf(entity.Invalid, "a picture of an album cannot open once")
		}
		if err := cmp.Or(validateCaption(added[i].Caption), conversation.RequireContent(tx, content)); err != nil {
			return nil, err
		}
	}
	// As one message, which has two items at least.
	all, err := conversation.AcceptContent(tx, &pb.Content{Type: &pb.Content_Album{Album: &pb.Album{Items: append(bare, bare[0])[:max(2, len(bare))]}}}, nil)
	if err != nil {
		return nil, err
	}
	refs := conversation.Files(all)
	own, err := entity.Ask[*pb.DescribeFilesResponse](tx, &pb.DescribeFilesRequest{Refs: refs}) // Accept has got the answer.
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

// minimalItem returns only what the server cannot find out about an item, so that a row has a small bound.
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
		return entity.Errorf(entity.Invalid, "the caption of an item is one line of at most %d characters", maxCaptionChars)
	}
	return nil
}

func files(entry *pb.AlbumEntry) []string {
	return conversation.Files(conversation.ContentOf(entry.Item))
}

// An item is a row of an album with its id.
type item struct {
	id uint64
	*pb.AlbumEntry
}

// rows returns all items, also those that the caller does not see.
func (a album) rows(v entity.Viewer) (all []item) {
	for key, entry := range conversation.AlbumEntries.Scan(v, pb.AlbumEntryBySeq(a.post.Seq)) {
		all = append(all, item{key.Id, entry})
	}
	return all
}

// item returns an item that the caller sees.
func (a album) item(v entity.Viewer, id uint64) (*pb.AlbumEntry, error) {
	if entry, ok := conversation.AlbumEntries.Get(v, pb.AlbumEntryKey{Seq: a.post.Seq, Id: id}); ok && a.Sees(entry) {
		return entry, nil
	}
	return nil, conversation.ErrAlbumItemNotFound
}

// findItem returns an item that the caller sees, with its album.
func findItem(v entity.Viewer, key pb.AlbumEntryKey) (album, *pb.AlbumEntry, error) {
	a, err := find(v, key.Seq)
	if err != nil {
		return a, nil, err
	}
	entry, err := a.item(v, key.Id)
	return a, entry, err
}

// own returns an item that the caller has added. It stays theirs when they have left, or cannot read its album any more.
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
		return nil, entity.Errorf(entity.Denied, "only whoever has added an item can change its caption")
	}
	me, err := conversation.Require(tx, pb.Right_ADD_TO_ALBUMS)
	if err != nil {
		return nil, err
	}
	words := pb.TextContent(req.Caption)
	if err := cmp.Or(conversation.RequireNotDenied(tx, me, pb.Right_SEND), validateCaption(req.Caption), conversation.RequireContent(tx, words)); err != nil {
		return nil, err
	}
	if err := conversation.ValidateContent(tx, words); err != nil && req.Caption != "" { // The tenant has checked only a valid text.
		return nil, err
	}
	if entry.Caption != req.Caption {
		entry = entry.CloneVT()
		entry.Caption, entry.EditedAt = req.Caption, tx.Now().UnixMilli()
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
		if entry = seen; !a.mayRemove(entry) {
			return nil, entity.Errorf(entity.Denied, "only whoever has added an item, the maker of the album and moderators can remove it; you can ask them to")
		}
		if !a.isCreator() {
			conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_ALBUM_ITEM_REMOVED, UserId: conversation.Name(tx, entry.By), Seq: req.Seq})
		}
	}
	if !theirs || entry.RemovalRequestedAt != 0 {
		banFile(tx, key, entry)
	}
	removeItem(tx, key, entry, pb.RemovalRequest_REMOVED)
	return &pb.RemoveAlbumItemResponse{}, nil
}

// beforeRemoveReported removes an item about which a moderator has decided a case.
func beforeRemoveReported(tx *entity.Tx, req *pb.RemoveReportedRequest) error {
	key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	if entry, ok := conversation.AlbumEntries.Get(tx, key); ok {
		banFile(tx, key, entry)
		removeItem(tx, key, entry, pb.RemovalRequest_REMOVED)
	}
	return nil
}

// banFile keeps the file of an item out of its album from now on, also if it is uploaded again.
func banFile(tx *entity.Tx, key pb.AlbumEntryKey, entry *pb.AlbumEntry) {
	if album := (pb.AlbumSettingsKey{Seq: key.Seq}); albums.Has(tx, album) {
		row := albums.Edit(tx, album)
		row.Barred = append(row.Barred[max(0, len(row.Barred)+1-maxItems):], entry.Fingerprint)
		albums.Put(tx, album, row)
	}
}

// removeItem deletes an item, and ends the removal requests about it.
func removeItem(tx *entity.Tx, key pb.AlbumEntryKey, entry *pb.AlbumEntry, state pb.RemovalRequest_State) {
	conversation.ReserveFiles(tx, deleteEntry(tx, key, entry), true)
	resolveRequests(tx, key, state)
}

func (a album) mayRemove(entry *pb.AlbumEntry) bool {
	return a.IsUploader(entry) || a.isCreator() || a.Moderates
}

// beforeRemove lets the items of somebody go with their messages. If the ban is refused, so is this.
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

// sweepPage removes items from one album at most, so that it tells no more people than one album has removal requests.
func sweepPage(tx *entity.Tx, req *pb.SweepAlbumsRequest) (*pb.SweepAlbumsResponse, error) {
	var refs []string
	last, looked, removed := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}, 0, 0
	for key, entry := range conversation.AlbumEntries.ScanAfter(tx, nil, last) {
		if looked++; looked > maxItems || removed == clearBatch || removed > 0 && key.Seq != last.Seq {
			next := &pb.SweepAlbumsRequest{Member: req.Member, Seq: last.Seq, ItemId: last.Id}
			tx.TellAtAnonymous(entity.Key(nil).U32(req.Member), tx.Soon(), next) // A ban can be repeated.
			break
		}
		if last = key; entry.By == req.Member {
			refs, removed = append(refs, deleteEntry(tx, key, entry)...), removed+1
			closeRequests(tx, key, pb.RemovalRequest_REMOVED)
		}
	}
	if removed > 0 {
		conversation.ReserveFiles(tx, refs, true)
		tx.EmitAnonymous(&pb.AlbumChanged{Seq: last.Seq})
	}
	return &pb.SweepAlbumsResponse{}, nil
}

// deleteEntry deletes an item, and returns the files that it has used.
func deleteEntry(tx *entity.Tx, key pb.AlbumEntryKey, entry *pb.AlbumEntry) []string {
	conversation.AlbumEntries.Delete(tx, key)
	if entry.RemovalRequestedAt != 0 {
		tx.CancelTimer(key.AppendTo(nil), &pb.ExpireRemovalRequestsRequest{})
	}
	return files(entry)
}
