package invitations

import "kith.example/actors/entity"

var (
	errInvitationInvalid = entity.DefineError(entity.NotFound, "invitation_invalid",
		"this invitation cannot create an account; it may have expired, been revoked or been used, so ask for a new one")
	errInvitationLimitReached = entity.DefineError(entity.TooLarge, "invitation_limit_reached",
		"too many people have signed up with this person's links today; try again tomorrow, or ask for another link")
	errOneTimeInvitationNotFound = entity.DefineError(entity.NotFound, "one_time_invitation_not_found",
		"there is no such invitation; it may have been used or have expired")
	errTooManyOneTimeInvitations = entity.DefineError(entity.TooLarge, "too_many_one_time_invitations",
		"there can be at most {max} unused invitations; revoke some")
)
