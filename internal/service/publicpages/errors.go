package publicpages

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errPublicPageNotFound = entity.DefineError(entity.NotFound, "public_page_not_found",
		"the page or image was not found")
	errInviteNotFound = entity.DefineError(entity.NotFound, "invite_not_found",
		"this invite link does not work; ask for a new one")
	errTooManyInvitePreviews = entity.DefineError(entity.Exhausted, "invite_preview_rate_limited",
		"too many invite links were opened from this network; try again in a moment")
)
