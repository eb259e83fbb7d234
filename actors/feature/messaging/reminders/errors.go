package reminders

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errInvalidReminderTime = entity.DefineError(entity.Invalid, "invalid_reminder_time",
		"choose a reminder time within the next {days} days")
	errTooManyReminders = entity.DefineError(entity.TooLarge, "too_many_reminders",
		"you can have at most {limit} reminders; delete one first")
)
