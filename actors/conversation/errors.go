package conversation

import "kith/actors/entity"

// Errors that clients can receive.
var (
	ErrInvalidCoordinates = entity.DefineError(entity.Invalid, "invalid_coordinates",
		"latitude must be from -90 to 90, and longitude from -180 to 180")
	ErrMessageNotFound = entity.DefineError(entity.NotFound, "message_not_found",
		"message {seq} was not found")
	ErrNotGroupOrChannel = entity.DefineError(entity.Invalid, "not_group_or_channel",
		"this is available only in groups and channels")
	ErrRoleNotAssignable = entity.DefineError(entity.Denied, "role_not_assignable",
		"this user cannot be given a role")
	ErrSubscribersHidden = entity.DefineError(entity.Denied, "subscribers_hidden",
		"only admins can see a channel's subscribers")
	// ErrNotFound is the same for non-members and for missing conversations, so that callers cannot
	// probe which conversations exist.
	ErrNotFound = entity.DefineError(entity.NotFound, "conversation_not_found",
		"the chat does not exist, or you are not a member")
	ErrAlbumItemNotFound = entity.DefineError(entity.NotFound, "album_item_not_found",
		"this item is not in the album")
	ErrCalendarNotFound = entity.DefineError(entity.NotFound, "calendar_not_found",
		"the calendar was not found; its link may have changed")
	ErrRevoked = entity.DefineError(entity.NotFound, "message_revoked",
		"message {seq} was deleted")
	ErrPostNotFound = entity.DefineError(entity.NotFound, "post_not_found",
		"the post does not exist, or you cannot view it")
	ErrRoomNotFound = entity.DefineError(entity.NotFound, "room_not_found",
		"the room does not exist or was deleted")
)
