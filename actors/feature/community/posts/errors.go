package posts

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errCannotComment = entity.DefineError(entity.Denied, "cannot_comment",
		"you cannot comment on this post")
	errTooManyHashtags = entity.DefineError(entity.TooLarge, "too_many_hashtags",
		"a post can have at most {limit} hashtags")
	errInvalidPostType = entity.DefineError(entity.Invalid, "invalid_post_type",
		"live locations and view-once photos cannot be posted")
	errPostChangeDenied = entity.DefineError(entity.Denied, "post_change_denied",
		"only the author can change who sees a post, and only the author or a moderator can turn its comments on or off")
	errCommentsLockedByModerator = entity.DefineError(entity.Denied, "comments_locked_by_moderator",
		"a moderator turned off comments; only a moderator can turn them back on")
	errCannotReopenComments = entity.DefineError(entity.Denied, "cannot_reopen_comments",
		"you need permission to comment before you can turn comments back on")
	errCannotWidenAudience = entity.DefineError(entity.Denied, "cannot_widen_audience",
		"you can no longer post here, so you can only narrow this post's audience")
	errPostHasResponses = entity.DefineError(entity.Denied, "post_has_responses",
		"you cannot widen the audience of a post that already has votes or RSVPs")
	errAlbumHasContributions = entity.DefineError(entity.Denied, "album_has_contributions",
		"you cannot widen the audience of an album that other users have added to")
	errPostHasComments = entity.DefineError(entity.Denied, "post_has_comments",
		"you cannot widen the audience of a post that already has comments")
	errPostsNotSupported = entity.DefineError(entity.Invalid, "posts_not_supported",
		"posts are available only in tribes and on pages")
)
