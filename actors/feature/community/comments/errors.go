package comments

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errThreadIDCollision = entity.DefineError(entity.Conflict, "thread_id_collision",
		"comments are unavailable for this post because of an internal ID conflict")
	errInvalidCommentType = entity.DefineError(entity.Invalid, "invalid_comment_type",
		"a comment must be text, a photo, a sticker or a shared post")
	errCommentTooLong = entity.DefineError(entity.TooLarge, "comment_too_long",
		"the comment is too long; use at most {limit} characters")
	errCommentNotFound = entity.DefineError(entity.NotFound, "comment_not_found",
		"comment {seq} was not found")
)
