package stickers

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func list(v *entity.View, _ *pb.ListStickersRequest) (*pb.ListStickersResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	library, _ := libraries.Get(v)
	resp := &pb.ListStickersResponse{}
	entity.Together(v, func() {
		resp.Packs = fetchPacks(v, slices.Concat(library.GetInstalledPacks(), []string{conversation.BuiltinPackID}), 1)
	}, func() {
		resp.Recent = without(entity.Each(v, library.GetRecentStickers(), func(ref string) *pb.Sticker { return conversation.FindSticker(v, ref) }), nil)
	})
	return resp, nil
}

func getPack(v *entity.View, req *pb.GetStickerPackRequest) (*pb.GetStickerPackResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	pack := fetchPack(v, req.PackId, maxStickers)
	if pack == nil {
		return nil, errStickerPackNotFound
	}
	library, _ := libraries.Get(v)
	installed := req.PackId == conversation.BuiltinPackID || slices.Contains(library.GetInstalledPacks(), req.PackId)
	return &pb.GetStickerPackResponse{Pack: pack, Installed: installed}, nil
}

func install(tx *entity.Tx, req *pb.InstallStickerPackRequest) (*pb.InstallStickerPackResponse, error) {
	switch err := user.Claim(tx, tx.Caller().User); {
	case err != nil:
		return nil, err
	case req.PackId == conversation.BuiltinPackID:
		return &pb.InstallStickerPackResponse{}, nil
	case fetchPack(tx, req.PackId, 0) == nil:
		return nil, errStickerPackNotFound
	}
	library := libraries.Edit(tx)
	if err := addToLibrary(tx, library, req.PackId); err != nil {
		return nil, err
	}
	saveLibrary(tx, library)
	return &pb.InstallStickerPackResponse{}, nil
}

func uninstall(tx *entity.Tx, req *pb.UninstallStickerPackRequest) (*pb.UninstallStickerPackResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if owner, _ := parsePackID(tx, req.PackId); owner == tx.Self().ID || req.PackId == conversation.BuiltinPackID {
		return nil, errStickerPackNotRemovable
	}
	library := libraries.Edit(tx)
	library.InstalledPacks = without(library.InstalledPacks, req.PackId)
	saveLibrary(tx, library)
	return &pb.UninstallStickerPackResponse{}, nil
}

// onMessageSent adds a sticker from a pack to its sender's recent stickers.
func onMessageSent(tx *entity.Tx, message *pb.MessageSent) error {
	sticker := message.Content.GetSticker()
	if sticker.GetPack() == "" || message.Forwarded != nil || message.System {
		return nil
	}
	if ref := sticker.Media.GetRef(); conversation.IsFile(ref) || conversation.IsBuiltinSticker(ref) {
		tx.Tell(tx.Caller().Ref(), &pb.AddRecentStickerRequest{Ref: ref})
	}
	return nil
}

func addRecent(tx *entity.Tx, req *pb.AddRecentStickerRequest) (*pb.AddRecentStickerResponse, error) {
	if user.Accounts.Has(tx) {
		library := libraries.Edit(tx)
		recent := slices.Insert(without(library.RecentStickers, req.Ref), 0, req.Ref)
		library.RecentStickers = recent[:min(maxRecent, len(recent))]
		saveLibrary(tx, library)
	}
	return &pb.AddRecentStickerResponse{}, nil
}

func clearRecent(tx *entity.Tx, _ *pb.ClearRecentStickersRequest) (*pb.ClearRecentStickersResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	library := libraries.Edit(tx)
	library.RecentStickers = nil
	saveLibrary(tx, library)
	return &pb.ClearRecentStickersResponse{}, nil
}

// addToLibrary puts a pack at the top of library. It drops deleted packs, so that they do not count toward
// the limit.
func addToLibrary(v entity.Viewer, library *pb.StickerLibrary, id string) error {
	others := fetchPacks(v, without(library.InstalledPacks, id), 0)
	if limit := maxPacks.Of(v); len(others) >= limit {
		return errTooManyStickerPacks.With(limit)
	}
	library.InstalledPacks = []string{id}
	for _, pack := range others {
		library.InstalledPacks = append(library.InstalledPacks, pack.PackId)
	}
	return nil
}

// saveLibrary stores library and notifies the user's devices, unless its lists are unchanged.
func saveLibrary(tx *entity.Tx, library *pb.StickerLibrary) {
	old, _ := libraries.Get(tx)
	if !slices.Equal(old.GetInstalledPacks(), library.InstalledPacks) || !slices.Equal(old.GetRecentStickers(), library.RecentStickers) {
		libraries.Put(tx, library)
		tx.EmitAnonymous(&pb.StickersChanged{})
	}
}

// fetchPacks is fetchPack for several packs. It omits deleted packs.
func fetchPacks(v entity.Viewer, ids []string, limit int) []*pb.StickerPack {
	return without(entity.Each(v, ids, func(id string) *pb.StickerPack { return fetchPack(v, id, limit) }), nil)
}

// without removes unwanted from items, in place.
func without[T comparable](items []T, unwanted T) []T {
	return slices.DeleteFunc(items, func(item T) bool { return item == unwanted })
}
