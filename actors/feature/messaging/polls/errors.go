package polls

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAnonymousPollInDirectChat = entity.DefineError(entity.Invalid, "anonymous_poll_in_direct_chat",
		"polls in one-to-one chats cannot be anonymous")
	errInvalidPollQuestion = entity.DefineError(entity.Invalid, "invalid_poll_question",
		"the question must be 1 to {max} characters long")
	errInvalidPollOptionCount = entity.DefineError(entity.Invalid, "invalid_poll_option_count",
		"a poll must have 1 to {max} options")
	errPollDurationTooLong = entity.DefineError(entity.TooLarge, "poll_duration_too_long",
		"a poll's time limit can be at most {seconds} seconds")
	errInvalidPollOption = entity.DefineError(entity.Invalid, "invalid_poll_option",
		"each option must be 1 to {max} characters long")
	errQuizMultipleAnswers = entity.DefineError(entity.Invalid, "quiz_multiple_answers",
		"a quiz cannot allow multiple answers")
	errInvalidQuizAnswer = entity.DefineError(entity.Invalid, "invalid_quiz_answer",
		"choose the correct answer from options 1 to {max}")
	errQuizExplanationTooLong = entity.DefineError(entity.TooLarge, "quiz_explanation_too_long",
		"the explanation is too long; use at most {limit} characters")
	errPollNotFound = entity.DefineError(entity.NotFound, "poll_not_found",
		"message {seq} is not a poll, or it was deleted")
	errPollClosed = entity.DefineError(entity.Expired, "poll_closed",
		"the poll is closed")
	errQuizAlreadyAnswered = entity.DefineError(entity.Denied, "quiz_already_answered",
		"you cannot change your answer in a quiz")
	errPollSingleChoice = entity.DefineError(entity.Invalid, "poll_single_choice",
		"you can choose only one option in this poll")
	errNotPollAuthor = entity.DefineError(entity.Denied, "not_poll_author",
		"only the poll's author or an admin can close it")
	errPollAnonymous = entity.DefineError(entity.Denied, "poll_anonymous",
		"this poll is anonymous, so its voters are hidden")
)
