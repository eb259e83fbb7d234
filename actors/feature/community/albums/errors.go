package albums

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAlbumsNotSupported = entity.DefineError(entity.Invalid, "albums_not_supported",
		"albums are available only in tribes and on pages")
	errPageAlbumNotShareable = entity.DefineError(entity.Invalid, "page_album_not_shareable",
		"shared albums are available only in tribes")
	errInvalidAlbumTitle = entity.DefineError(entity.Invalid, "invalid_album_title",
		"the album title must be a single line of 1 to {max} characters")
	errAlbumNotFound = entity.DefineError(entity.NotFound, "album_not_found",
		"the album does not exist, or you cannot view it")
	errNotAlbumCreator = entity.DefineError(entity.Denied, "not_album_creator",
		"only the album's creator can edit it")
	errInvalidAlbumItemCount = entity.DefineError(entity.Invalid, "invalid_album_item_count",
		"add 1 to {max} photos or videos at a time")
	errAlbumFull = entity.DefineError(entity.TooLarge, "album_full",
		"an album can hold at most {limit} photos and videos; create another album")
	errTooManyAlbumContributions = entity.DefineError(entity.TooLarge, "too_many_album_contributions",
		"you can add at most {limit} photos and videos to another user's album; create your own album")
	errAlbumFileBanned = entity.DefineError(entity.Denied, "album_file_banned",
		"this photo or video was removed from the album and cannot be added again")
	errAlbumMembersOnly = entity.DefineError(entity.Denied, "album_members_only",
		"only members can add to an album")
	errAlbumNotShared = entity.DefineError(entity.Denied, "album_not_shared",
		"only the album's creator can add to it")
	errInvalidAlbumFile = entity.DefineError(entity.Invalid, "invalid_album_file",
		"only photos and videos that you uploaded to this server can be added to an album")
	errAlbumItemViewOnce = entity.DefineError(entity.Invalid, "album_item_view_once",
		"view-once photos cannot be added to an album")
	errInvalidAlbumCaption = entity.DefineError(entity.Invalid, "invalid_album_caption",
		"the caption must be a single line of at most {limit} characters")
	errNotAlbumItemUploader = entity.DefineError(entity.Denied, "not_album_item_uploader",
		"you can edit captions only on items that you added")
	errAlbumItemRemovalDenied = entity.DefineError(entity.Denied, "album_item_removal_denied",
		"only the uploader, the album's creator or a moderator can remove this item; request removal instead")
)
