package meetups

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAttendeeListRestricted = entity.DefineError(entity.Denied, "attendee_list_restricted",
		"only the organizer can see who is on the waitlist or not going")
	errAttendeeNotFound = entity.DefineError(entity.NotFound, "attendee_not_found",
		"this user is not on the attendee list or the waitlist")
	errCannotRemoveOrganizer = entity.DefineError(entity.Invalid, "cannot_remove_organizer",
		"you cannot remove yourself from your own event; change your RSVP instead")
	errCheckInNotOpen = entity.DefineError(entity.Denied, "check_in_not_open",
		"check-in opens {hours} hours before the event starts")
	errReservationNotFound = entity.DefineError(entity.NotFound, "reservation_not_found",
		"no matching reservation was found for this date")
	errCalendarTribeNotFound = entity.DefineError(entity.NotFound, "calendar_tribe_not_found",
		"the tribe does not exist, or you are not a member")
	errMeetupOutlivesPost = entity.DefineError(entity.Conflict, "meetup_outlives_post",
		"this post will be deleted automatically after {seconds}; the event must end before then")
	errMeetupEndsBeforeStart = entity.DefineError(entity.Invalid, "meetup_ends_before_start",
		"the event must end after it starts")
	errMeetupTooLong = entity.DefineError(entity.TooLarge, "meetup_too_long",
		"an event can last at most {days} days")
	errMeetupInPast = entity.DefineError(entity.Invalid, "meetup_in_past",
		"this time is in the past; choose a later time")
	errMeetupTooFarAhead = entity.DefineError(entity.TooLarge, "meetup_too_far_ahead",
		"the event must start within 2 years")
	errNonexistentLocalTime = entity.DefineError(entity.Invalid, "nonexistent_local_time",
		"{time} does not exist on that date because of daylight saving time; choose another time")
	errMeetupDateNotFound = entity.DefineError(entity.NotFound, "meetup_date_not_found",
		"the event has no date number {date}")
	errMeetupOver = entity.DefineError(entity.Expired, "meetup_over",
		"this event has ended or was canceled")
	errMeetupsNotSupported = entity.DefineError(entity.Invalid, "meetups_not_supported",
		"events are available only in tribes")
	errMeetupOrganizerUnderage = entity.DefineError(entity.Denied, "meetup_organizer_underage",
		"minors can create events only in hidden tribes")
	errTooManyOwnMeetups = entity.DefineError(entity.TooLarge, "too_many_own_meetups",
		"you can have at most {limit} upcoming and recent events in a tribe; delete one first")
	errTooManyMeetups = entity.DefineError(entity.TooLarge, "too_many_meetups",
		"this tribe has reached its limit of upcoming and recent events")
	errInvalidMeetupTitle = entity.DefineError(entity.Invalid, "invalid_meetup_title",
		"enter a single-line title for the event")
	errTooManySeats = entity.DefineError(entity.TooLarge, "too_many_seats",
		"an event can have at most {max} seats; lower the number or remove the limit")
	errGuestLimitTooHigh = entity.DefineError(entity.TooLarge, "guest_limit_too_high",
		"you can allow at most {max} guests per attendee")
	errGuestLimitExceedsSeats = entity.DefineError(entity.Invalid, "guest_limit_exceeds_seats",
		"the number of seats must be greater than the number of guests per attendee")
	errSeatsAlreadyTaken = entity.DefineError(entity.Conflict, "seats_already_taken",
		"the number of seats cannot be less than the {min} already taken; remove some attendees first")
	errMeetupDateOutOfOrder = entity.DefineError(entity.Invalid, "meetup_date_out_of_order",
		"the new date must be between the previous and next dates in the series")
	errMeetupCancelDenied = entity.DefineError(entity.Denied, "meetup_cancel_denied",
		"only the organizer or a moderator can cancel an event")
	errMeetupNotFound = entity.DefineError(entity.NotFound, "meetup_not_found",
		"post {seq} is not an event")
	errNotMeetupOrganizer = entity.DefineError(entity.Denied, "not_meetup_organizer",
		"only the organizer can manage this event")
	errRecurrenceStartMismatch = entity.DefineError(entity.Invalid, "recurrence_start_mismatch",
		"the start date must match the repeat schedule; the next matching time is {time}")
	errInvalidRecurrenceDay = entity.DefineError(entity.Invalid, "invalid_recurrence_day",
		"a monthly event must repeat on a day from 1 to {max}, or on the last day of the month")
	errInvalidRecurrence = entity.DefineError(entity.Invalid, "invalid_recurrence",
		"recurrence must be a rule such as \"FREQ=MONTHLY;BYDAY=2TU;COUNT=6\", using only FREQ (DAILY, WEEKLY or MONTHLY), INTERVAL, COUNT, UNTIL, BYDAY, BYMONTHDAY and WKST")
	errInvalidRecurrenceCount = entity.DefineError(entity.Invalid, "invalid_recurrence_count",
		"a recurring event must have 2 to {max} dates; set either a count or an end date")
	errRecurrenceTooLong = entity.DefineError(entity.TooLarge, "recurrence_too_long",
		"the last date must be within {days} days of the first")
	errTooManyRsvps = entity.DefineError(entity.TooLarge, "too_many_rsvps",
		"you can RSVP to at most {limit} events in a tribe; cancel an RSVP first")
	errRSVPTribeDissolved = entity.DefineError(entity.Denied, "rsvp_tribe_dissolved",
		"this tribe was deleted; you can only cancel your RSVP")
	errRSVPDenied = entity.DefineError(entity.Denied, "rsvp_denied",
		"you cannot attend this event")
	errRSVPUnderage = entity.DefineError(entity.Denied, "rsvp_underage",
		"minors can attend an event at a private address only if the organizer is a moderator or someone they know")
	errRemovedFromMeetup = entity.DefineError(entity.Denied, "removed_from_meetup",
		"the organizer has removed you from this event")
	errAlreadyCheckedIn = entity.DefineError(entity.Denied, "already_checked_in",
		"you cannot change your RSVP after checking in")
	errTooManyGuests = entity.DefineError(entity.TooLarge, "too_many_guests",
		"too many guests; the limit is {limit} per attendee")
	errNoSeatsForGuests = entity.DefineError(entity.Conflict, "no_seats_for_guests",
		"there are no seats for more guests; your RSVP is unchanged")
	errWaitlistGuestsLocked = entity.DefineError(entity.Conflict, "waitlist_guests_locked",
		"you cannot add guests while on the waitlist; cancel your RSVP and join the waitlist again")
	errWaitlistFull = entity.DefineError(entity.TooLarge, "waitlist_full",
		"the event is full, and its waitlist has reached the limit of {limit}")
)
