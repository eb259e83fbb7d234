package stickers

import (
	"slices"
	"strings"
	"unicode/utf8"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func createPack(tx *entity.Tx, req *pb.CreateStickerPackRequest) (*pb.CreateStickerPackResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	library := libraries.Edit(tx)
	// Pack IDs are timestamps, so that a new account with an erased user's ID does not reuse them.
	library.LastId = max(library.LastId+1, uint64(max(0, tx.Now().UnixMilli())))
	key := pb.OwnStickerPackKey{Id: library.LastId}
	pack, err := newPack(tx, key, req.Title, req.Stickers)
	if err != nil {
		return nil, err
	}
	id := packID(tx, key)
	if err := addToLibrary(tx, library, id); err != nil {
		return nil, err
	}
	libraries.Put(tx, library)
	savePack(tx, key, pack)
	return &pb.CreateStickerPackResponse{PackId: id}, nil
}

func updatePack(tx *entity.Tx, req *pb.UpdateStickerPackRequest) (*pb.UpdateStickerPackResponse, error) {
	key, err := requireOwnPack(tx, req.PackId)
	if err != nil {
		return nil, err
	}
	pack, err := newPack(tx, key, req.Title, req.Stickers)
	if err != nil {
		return nil, err
	}
	savePack(tx, key, pack)
	return &pb.UpdateStickerPackResponse{}, nil
}

func deletePack(tx *entity.Tx, req *pb.DeleteStickerPackRequest) (*pb.DeleteStickerPackResponse, error) {
	key, err := requireOwnPack(tx, req.PackId)
	if err != nil {
		return nil, err
	}
	dropPack(tx, key)
	return &pb.DeleteStickerPackResponse{}, nil
}

func takeDown(tx *entity.Tx, req *pb.TakeDownStickerPackRequest) (*pb.TakeDownStickerPackResponse, error) {
	owner, _ := parsePackID(tx, req.PackId)
	if owner == 0 || fetchPack(tx, req.PackId, 0) == nil {
		return nil, errStickerPackNotFound
	}
	tx.Tell(userRef(tx, owner), &pb.PurgeStickerPackRequest{PackId: req.PackId})
	return &pb.TakeDownStickerPackResponse{}, nil
}

func purge(tx *entity.Tx, req *pb.PurgeStickerPackRequest) (*pb.PurgeStickerPackResponse, error) {
	_, key := parsePackID(tx, req.PackId)
	if pack, ok := packs.Get(tx, key); ok {
		for _, s := range pack.Stickers {
			tx.Continue(&pb.DeleteFileRequest{Ref: s.Ref})
		}
		dropPack(tx, key)
	}
	return &pb.PurgeStickerPackResponse{}, nil
}

func readPack(v *entity.View, req *pb.ReadStickerPackRequest) (*pb.ReadStickerPackResponse, error) {
	return &pb.ReadStickerPackResponse{Pack: localPack(v, req.PackId, int(req.Limit))}, nil
}

func find(v *entity.View, req *pb.FindStickerRequest) (*pb.FindStickerResponse, error) {
	key, ok := packOfFile(v, req.Ref)
	if !ok || user.IsErased(v) {
		return &pb.FindStickerResponse{}, nil
	}
	pack, _ := packs.Get(v, key)
	return &pb.FindStickerResponse{Sticker: stickerOf(v, packID(v, key), pack.Stickers[indexOf(pack, req.Ref)])}, nil
}

func beforeDeleteFile(tx *entity.Tx, req *pb.DeleteFileRequest) error {
	removeSticker(tx, req.Ref)
	return nil
}

func beforeRecordScan(tx *entity.Tx, req *pb.RecordScanRequest) error {
	if req.Refused {
		removeSticker(tx, req.Ref)
	}
	return nil
}

func countReferences(v entity.Viewer, id uint64, _ string) uint32 {
	if files.Has(v, pb.StickerFileKey{Id: id}) {
		return 1
	}
	return 0
}

// check verifies that the user's packs are in their list, where they can edit them.
func check(v *entity.View, report func(sentence string)) {
	library, _ := libraries.Get(v)
	for key := range packs.Scan(v, nil) {
		if !user.IsErased(v) && !slices.Contains(library.GetInstalledPacks(), packID(v, key)) {
			report("a sticker pack is not in its creator's list")
		}
	}
}

// fetchPack returns any pack with its first limit stickers, or nil if it does not exist.
func fetchPack(v entity.Viewer, id string, limit int) *pb.StickerPack {
	switch owner, _ := parsePackID(v, id); {
	case id == conversation.BuiltinPackID:
		all := conversation.BuiltinStickers()
		return &pb.StickerPack{PackId: id, Title: conversation.BuiltinPackTitle, Stickers: all[:min(limit, len(all))], StickerCount: uint32(len(all))}
	case owner == 0:
		return nil
	case userRef(v, owner) == v.Self():
		return localPack(v, id, limit)
	default:
		return entity.AskOptional[*pb.ReadStickerPackResponse](v, &pb.ReadStickerPackRequest{Owner: owner, PackId: id, Limit: uint32(limit)}).GetPack()
	}
}

// localPack is fetchPack on the entity of the pack's creator.
func localPack(v entity.Viewer, id string, limit int) *pb.StickerPack {
	_, key := parsePackID(v, id)
	row, ok := packs.Get(v, key)
	if !ok || user.IsErased(v) {
		return nil
	}
	pack := &pb.StickerPack{PackId: id, Title: row.Title, StickerCount: uint32(len(row.Stickers)), Mine: v.Caller().Ref() == v.Self()}
	for _, s := range row.Stickers[:min(limit, len(row.Stickers))] {
		pack.Stickers = append(pack.Stickers, stickerOf(v, id, s))
	}
	return pack
}

func stickerOf(v entity.Viewer, packID string, s *pb.StickerSource) *pb.Sticker {
	f, _ := user.Files.Get(v, pb.OwnFileKey{Id: fileID(v, s.Ref)})
	return &pb.Sticker{Media: &pb.Media{Ref: s.Ref, Mime: f.GetMetadata().GetMime(), Bytes: f.GetMetadata().GetBytes()}, Emoji: s.Emoji, Pack: packID}
}

func requireOwnPack(v entity.Viewer, id string) (pb.OwnStickerPackKey, error) {
	owner, key := parsePackID(v, id)
	switch {
	case owner == v.Self().ID && packs.Has(v, key):
		return key, user.RequireSelf(v)
	case fetchPack(v, id, 0) == nil:
		return key, errStickerPackNotFound
	}
	return key, errNotStickerPackCreator
}

// newPack validates a client's input and returns the row to store at key.
func newPack(v entity.Viewer, key pb.OwnStickerPackKey, title string, stickers []*pb.StickerSource) (*pb.OwnStickerPack, error) {
	title = strings.TrimSpace(title)
	switch {
	case title == "":
		return nil, entity.ErrFieldRequired.With("title")
	case len(stickers) > maxStickers:
		return nil, entity.ErrTooManyItems.With("stickers", maxStickers)
	}
	if err := validateText("title", title, maxTitleChars); err != nil {
		return nil, err
	}
	pack := &pb.OwnStickerPack{Title: title}
	for i, s := range stickers {
		f, _ := user.Files.Get(v, pb.OwnFileKey{Id: fileID(v, s.Ref)})
		current, inPack := packOfFile(v, s.Ref)
		switch image := f.GetMetadata(); {
		case image.GetKind() != pb.FileMetadata_IMAGE || f.Closing:
			return nil, errStickerNotImage.With(i + 1)
		case max(image.Width, image.Height) > maxSidePixels || image.Bytes > maxImageBytes:
			return nil, errStickerTooLarge.With(i+1, maxSidePixels, maxImageBytes>>20)
		case inPack && current != key || indexOf(pack, s.Ref) >= 0:
			return nil, errStickerAlreadyInPack.With(i + 1)
		}
		if err := validateText("emoji", s.Emoji, maxEmojiChars); err != nil {
			return nil, err
		}
		pack.Stickers = append(pack.Stickers, &pb.StickerSource{Ref: s.Ref, Emoji: s.Emoji})
	}
	return pack, nil
}

func validateText(field, text string, maxChars int) error {
	switch {
	case utf8.RuneCountInString(text) > maxChars:
		return entity.ErrFieldTooLong.With(field, maxChars)
	case strings.ContainsFunc(text, user.IsLayoutControl):
		return entity.ErrFieldInvalid.With(field, "must not contain control characters")
	}
	return nil
}

// savePack stores a pack, updates the reference counts of its files, and notifies the user's devices.
func savePack(tx *entity.Tx, key pb.OwnStickerPackKey, pack *pb.OwnStickerPack) {
	old, _ := packs.Get(tx, key)
	for _, id := range filesOnlyIn(tx, pack, old) {
		files.Put(tx, pb.StickerFileKey{Id: id}, &pb.StickerFile{Pack: key.Id})
		tx.Continue(&pb.UseFileRequest{Id: id, Cover: true}) // Like a cover, a sticker is exempt from file_ttl.
	}
	for _, id := range filesOnlyIn(tx, old, pack) {
		files.Delete(tx, pb.StickerFileKey{Id: id})
		tx.Continue(&pb.UseFileRequest{Id: id, Cover: true, Ended: true})
	}
	packs.Put(tx, key, pack)
	tx.EmitAnonymous(&pb.StickersChanged{})
}

// dropPack deletes a pack and releases its files.
func dropPack(tx *entity.Tx, key pb.OwnStickerPackKey) {
	savePack(tx, key, &pb.OwnStickerPack{})
	packs.Delete(tx, key)
	library := libraries.Edit(tx)
	library.InstalledPacks = without(library.InstalledPacks, packID(tx, key))
	libraries.Put(tx, library)
}

// removeSticker removes one of this user's files from its pack, if it is in one.
func removeSticker(tx *entity.Tx, ref string) {
	if key, ok := packOfFile(tx, ref); ok {
		pack := packs.Edit(tx, key)
		i := indexOf(pack, ref)
		pack.Stickers = slices.Delete(pack.Stickers, i, i+1)
		savePack(tx, key, pack)
	}
}

func filesOnlyIn(v entity.Viewer, pack, other *pb.OwnStickerPack) (ids []uint64) {
	for _, s := range pack.GetStickers() {
		if indexOf(other, s.Ref) < 0 {
			ids = append(ids, fileID(v, s.Ref))
		}
	}
	return ids
}

func packOfFile(v entity.Viewer, ref string) (pb.OwnStickerPackKey, bool) {
	row, ok := files.Get(v, pb.StickerFileKey{Id: fileID(v, ref)})
	return pb.OwnStickerPackKey{Id: row.GetPack()}, ok
}

// fileID returns the ID of one of this user's files, or 0 for any other ref.
func fileID(v entity.Viewer, ref string) uint64 {
	if owner, id := conversation.ParseFileRef(v, ref); owner == v.Self().ID {
		return id
	}
	return 0
}

func indexOf(pack *pb.OwnStickerPack, ref string) int {
	return slices.IndexFunc(pack.GetStickers(), func(s *pb.StickerSource) bool { return s.Ref == ref })
}

func userRef(v entity.Viewer, number uint64) entity.Ref {
	return entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_USER, ID: number}
}
