package timers

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errInvalidAutoDeleteTimer = entity.DefineError(entity.Invalid, "invalid_auto_delete_timer",
		"the timer must be a multiple of {step_seconds} and at most {max_seconds}")
	errAutoDeleteChangedTooOften = entity.DefineError(entity.TooLarge, "auto_delete_changed_too_often",
		"the timer has been changed too many times; try again after older messages disappear")
	errDailyScheduleLimitReached = entity.DefineError(entity.TooLarge, "daily_schedule_limit_reached",
		"you have scheduled too many messages for that day; choose another day")
	errCommentNotSchedulable = entity.DefineError(entity.Invalid, "comment_not_schedulable",
		"comments cannot be scheduled")
	errTooManyScheduledMessages = entity.DefineError(entity.TooLarge, "too_many_scheduled_messages",
		"you can have at most {limit} scheduled messages in a chat; delete one first")
	errScheduleTimeInPast = entity.DefineError(entity.Invalid, "schedule_time_in_past",
		"choose a time in the future")
	errViewOnceNotSchedulable = entity.DefineError(entity.Invalid, "view_once_not_schedulable",
		"view-once photos cannot be scheduled")
	errScheduleTimeTooFar = entity.DefineError(entity.TooLarge, "schedule_time_too_far",
		"you can schedule a message at most {seconds} ahead")
	errScheduledFilesExpire = entity.DefineError(entity.Conflict, "scheduled_files_expire",
		"files are deleted {seconds} after upload; choose an earlier time")
	errScheduledRecipientDeleted = entity.DefineError(entity.Denied, "scheduled_recipient_deleted",
		"this message cannot be sent, because its recipient has deleted their account")
	errScheduledMessageNotFound = entity.DefineError(entity.NotFound, "scheduled_message_not_found",
		"scheduled message {id} was not found; it may have already been sent")
)
