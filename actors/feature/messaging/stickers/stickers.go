// Package stickers implements sticker packs (packs.go) and each user's installed packs and recent stickers
// (library.go).
//
// A pack is stored on its creator's entity, and holds a reference to each of its files. Its ID is the
// creator's number and the pack's number, encrypted. Other users store only that ID, so they always see
// the current pack. conversation.AcceptContent validates the stickers in messages.
package stickers

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Stickers service.
var Feature = entity.Feature{Name: "stickers", Parts: []entity.Part{
	entity.Command(createPack),
	entity.Command(updatePack),
	entity.Command(deletePack),
	entity.Command(takeDown),
	entity.Command(purge),
	entity.Query(readPack),
	entity.Query(find),
	entity.Before(beforeDeleteFile),
	entity.Before(beforeRecordScan),
	entity.Define("stickers", user.FileHolder(countReferences)),
	entity.Verify(pb.Kind_USER, check),

	entity.Query(list),
	entity.Query(getPack),
	entity.Command(install),
	entity.Command(uninstall),
	entity.After(onMessageSent),
	entity.Command(addRecent),
	entity.Command(clearRecent),
}}

const (
	// The limits on a pack and on recent stickers match Telegram.
	maxTitleChars = 64
	maxStickers   = 120
	maxSidePixels = 512
	maxRecent     = 20
	// maxImageBytes fits a photo of the largest size as a PNG, since some browsers cannot encode WebP.
	maxImageBytes = 1 << 20
	// maxEmojiChars fits the longest emoji sequence, which has 10 code points.
	maxEmojiChars = 10
)

var maxPacks = policy.NewInt("max_sticker_packs", 200, policy.Setting[int]{Unit: "packs", Min: 0, Max: 200,
	About: "limits the number of sticker packs that a user can create or install, in addition to the built-in pack. The default matches Telegram."})

var (
	packs     = entity.TableBy[pb.OwnStickerPackKey]()
	files     = entity.TableBy[pb.StickerFileKey]()
	libraries = entity.OneRow[pb.StickerLibrary]()
)

// packIDPurpose selects the key that encrypts pack IDs.
const packIDPurpose = "sticker packs"

// packID returns the public ID of one of this user's packs.
func packID(v entity.Viewer, key pb.OwnStickerPackKey) string {
	return entity.SealID(v, packIDPurpose, v.Self().ID, key.Id)
}

// parsePackID returns a pack's creator and key. It returns a zero owner if id is invalid.
func parsePackID(v entity.Viewer, id string) (owner uint64, key pb.OwnStickerPackKey) {
	owner, key.Id = entity.UnsealID(v, packIDPurpose, id)
	return owner, key
}
