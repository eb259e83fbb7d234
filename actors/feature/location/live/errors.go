package live

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errLiveLocationsDisabled = entity.DefineError(entity.Unsupported, "live_locations_disabled",
		"live location sharing is turned off on this server")
	errLiveLocationNotAllowed = entity.DefineError(entity.Denied, "live_location_not_allowed",
		"you can share your live location only in direct chats and groups")
	errLiveLocationGroupTooLarge = entity.DefineError(entity.TooLarge, "live_location_group_too_large",
		"this group is too large for live location sharing")
	errInvalidLiveLocationDuration = entity.DefineError(entity.Invalid, "invalid_live_location_duration",
		"you can share your live location for 1 to {max_minutes} minutes")
	errTooManyLiveLocationsInChat = entity.DefineError(entity.TooLarge, "too_many_live_locations_in_chat",
		"at most {limit} members of a chat can share their live location at once")
	errLiveLocationConsentRequired = entity.DefineError(entity.Denied, "live_location_consent_required",
		"agree to live location sharing first")
	errTooManyLiveLocations = entity.DefineError(entity.TooLarge, "too_many_live_locations",
		"you can share your live location in at most {limit} chats at once; stop sharing in one first")
	errLiveLocationEnded = entity.DefineError(entity.NotFound, "live_location_ended",
		"this live location has ended")
)
