package friends

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errFriendsDisabled = entity.DefineError(entity.Unsupported, "friends_disabled",
		"friends are turned off on this server")
	errFriendshipNotAllowed = entity.DefineError(entity.Denied, "friendship_not_allowed",
		"these users cannot be made friends, because one has blocked the other or only one is a minor")
	errFriendRequestToBlockedUser = entity.DefineError(entity.Denied, "friend_request_to_blocked_user",
		"you have blocked this user; unblock them to send a friend request")
	errTooManyWrongFriendAnswers = entity.DefineError(entity.TooLarge, "too_many_wrong_friend_answers",
		"you answered this user's questions incorrectly {limit} times; try again tomorrow")
	errTooManyFriendRequests = entity.DefineError(entity.TooLarge, "too_many_friend_requests",
		"you have sent {limit} friend requests in the last 24 hours; try again tomorrow")
	errTooManyPendingFriendRequests = entity.DefineError(entity.TooLarge, "too_many_pending_friend_requests",
		"you have {limit} unanswered friend requests; cancel one first")
	errTooManyFriends = entity.DefineError(entity.TooLarge, "too_many_friends",
		"you have reached the limit of {limit} friends; remove one first")
	errFriendApprovalRequired = entity.DefineError(entity.Denied, "friend_approval_required",
		"users under 16 must approve each friend request")
	errInvalidFriendQuestionCount = entity.DefineError(entity.Invalid, "invalid_friend_question_count",
		"add 1 to {max} questions to use this setting")
	errFriendQuestionEmpty = entity.DefineError(entity.Invalid, "friend_question_empty",
		"a question cannot be empty")
	errInvalidFriendQuestionAnswer = entity.DefineError(entity.Invalid, "invalid_friend_question_answer",
		"enter the correct answer to each question, or leave all answers empty if you review requests yourself")
	errFriendTextTooLong = entity.DefineError(entity.TooLarge, "friend_text_too_long",
		"a friend request's note, questions and answers can each be at most {limit} characters long")
	errInvalidFriendText = entity.DefineError(entity.Invalid, "invalid_friend_text",
		"a friend request's note, questions and answers cannot contain line breaks or control characters")
	errFriendRequestsDisabled = entity.DefineError(entity.Denied, "friend_requests_disabled",
		"this user does not accept friend requests")
	errFriendAnswersRequired = entity.DefineError(entity.Conflict, "friend_answers_required",
		"send one answer for each of this user's questions ({count} expected); the questions may have changed")
	errFriendNotFound = entity.DefineError(entity.NotFound, "friend_not_found",
		"this user is not your friend")
	errTooManyFriendTags = entity.DefineError(entity.TooLarge, "too_many_friend_tags",
		"a friend can have at most {limit} tags")
	errFriendTagTooLong = entity.DefineError(entity.TooLarge, "friend_tag_too_long",
		"a tag can be at most {limit} characters long")
	errInvalidFriendTag = entity.DefineError(entity.Invalid, "invalid_friend_tag",
		"a tag cannot be empty or contain control characters")
)
