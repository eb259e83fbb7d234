package reactions

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errOnlyLikesAllowed = entity.DefineError(entity.Invalid, "only_likes_allowed",
		"the only reaction allowed on tribe posts and comments is {emoji}")
	errTooManyReactions = entity.DefineError(entity.TooLarge, "too_many_reactions",
		"you can add at most {limit} reactions to a message; remove one first")
	errReactionNotEmoji = entity.DefineError(entity.Invalid, "reaction_not_emoji",
		"a reaction must be a single emoji, without letters or digits")
	errTooManyDistinctReactions = entity.DefineError(entity.TooLarge, "too_many_distinct_reactions",
		"a message can have at most {limit} different reactions; choose an existing one")
	errCommentReactorsHidden = entity.DefineError(entity.Denied, "comment_reactors_hidden",
		"likes on comments are anonymous")
	errPostReactorsHidden = entity.DefineError(entity.Denied, "post_reactors_hidden",
		"only the author can see who liked a post")
)
