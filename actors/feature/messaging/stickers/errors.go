package stickers

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errStickerPackNotFound = entity.DefineError(entity.NotFound, "sticker_pack_not_found",
		"this sticker pack does not exist or was deleted")
	errNotStickerPackCreator = entity.DefineError(entity.Denied, "not_sticker_pack_creator",
		"only its creator can change a sticker pack")
	errStickerPackNotRemovable = entity.DefineError(entity.Conflict, "sticker_pack_not_removable",
		"the built-in pack and your own packs cannot be uninstalled")
	errTooManyStickerPacks = entity.DefineError(entity.TooLarge, "too_many_sticker_packs",
		"you can have at most {limit} sticker packs; remove one first")
	errStickerNotImage = entity.DefineError(entity.Invalid, "sticker_not_image",
		"sticker {position} must be an image that you uploaded; upload it again")
	errStickerTooLarge = entity.DefineError(entity.TooLarge, "sticker_too_large",
		"sticker {position} is too large; the limit is {pixels} pixels per side and {limit_mib} MB")
	errStickerAlreadyInPack = entity.DefineError(entity.Conflict, "sticker_already_in_pack",
		"sticker {position} is already in a pack; upload it again to add a copy")
)
