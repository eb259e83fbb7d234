package conversation

import (
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The built-in sticker pack has no owner and no rows. internal/service/files embeds its images.
const (
	BuiltinPackID    = "builtin"
	BuiltinPackTitle = "Kit the Fox"
	// builtinPrefix differs from FilePrefix, so that these refs are not reference counted.
	builtinPrefix = "kith_sticker_"
)

// BuiltinStickers returns the stickers of the built-in pack. Never remove one, because messages refer to
// them.
func BuiltinStickers() (all []*pb.Sticker) {
	for _, s := range [...]struct{ name, emoji string }{
		{"hello", "👋"}, {"laugh", "😂"}, {"love", "😍"}, {"yes", "👍"}, {"party", "🥳"}, {"cool", "😎"},
		{"thanks", "🥰"}, {"think", "🤔"}, {"wow", "😮"}, {"cry", "😭"}, {"angry", "😠"}, {"sleep", "😴"},
	} {
		all = append(all, &pb.Sticker{Media: &pb.Media{Ref: builtinPrefix + s.name, Mime: "image/webp"}, Emoji: s.emoji, Pack: BuiltinPackID})
	}
	return all
}

// IsBuiltinSticker reports whether ref is reserved for the built-in pack.
func IsBuiltinSticker(ref string) bool { return strings.HasPrefix(ref, builtinPrefix) }

// FindSticker returns the sticker with the given ref, or nil if no pack contains it. Any user who knows
// such a ref may download and send the sticker.
func FindSticker(v entity.Viewer, ref string) *pb.Sticker {
	if owner, _ := ParseFileRef(v, ref); owner != 0 {
		return entity.AskOptional[*pb.FindStickerResponse](v, &pb.FindStickerRequest{Owner: owner, Ref: ref}).GetSticker()
	}
	for _, s := range BuiltinStickers() {
		if s.Media.Ref == ref {
			return s
		}
	}
	return nil
}

// acceptSticker is AcceptContent for a sticker. The server supplies all fields of a sticker from a pack.
// Any other file must be an image that the caller uploaded.
func acceptSticker(tx *entity.Tx, c, replaced *pb.Content) (*pb.Content, error) {
	ref := c.GetSticker().Media.Ref
	if !IsFile(ref) && !IsBuiltinSticker(ref) {
		return c, nil
	}
	if s := FindSticker(tx, ref); s != nil {
		return &pb.Content{Type: &pb.Content_Sticker{Sticker: s.CloneVT()}, Ext: c.Ext}, nil
	}
	owner, _ := ParseFileRef(tx, ref)
	if mine := owner != 0 && owner == tx.Caller().Number; !mine && ref != replaced.GetSticker().GetMedia().GetRef() {
		return nil, errStickerNotFound
	}
	c = c.CloneVT()
	c.GetSticker().Pack = ""
	return acceptFiles(tx, c, replaced)
}
