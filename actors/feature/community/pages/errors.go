package pages

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errFollowersDisabled = entity.DefineError(entity.Unsupported, "followers_disabled",
		"pages and followers are turned off on this server")
	errCannotFollowBlockedUser = entity.DefineError(entity.Denied, "cannot_follow_blocked_user",
		"you have blocked this user; unblock them to follow them")
	errDailyFollowRequestLimitReached = entity.DefineError(entity.TooLarge, "daily_follow_request_limit_reached",
		"you have sent too many requests today; try again tomorrow")
	errTooManyFollowers = entity.DefineError(entity.TooLarge, "too_many_followers",
		"a user can have at most {limit} followers")
	errNoFollowers = entity.DefineError(entity.NotFound, "no_followers",
		"you have no followers or follow requests")
	errPageIDCollision = entity.DefineError(entity.Conflict, "page_id_collision",
		"a page cannot be created for {user_id} because of an internal ID conflict")
	errFollowsHidden = entity.DefineError(entity.Denied, "follows_hidden",
		"this user's follower and following lists are private")
)
