package places

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errPlacesAdultsOnly = entity.DefineError(entity.Denied, "places_adults_only",
		"the map is available only to adults")
	errTooManyPlaces = entity.DefineError(entity.TooLarge, "too_many_places",
		"you can put at most {limit} groups and channels on the map; remove one first")
	errPlaceAdminRequired = entity.DefineError(entity.Denied, "place_admin_required",
		"only admins can put a group or channel on the map")
	errPlaceNotOpen = entity.DefineError(entity.Denied, "place_not_open",
		"only groups and channels that anyone can join can be put on the map")
	errPlaceHistoryVisible = entity.DefineError(entity.Denied, "place_history_visible",
		"hide the chat history from new members before putting this group on the map")
	errInvalidPlaceExpiry = entity.DefineError(entity.Invalid, "invalid_place_expiry",
		"the end time must be in the future and at most a year from now")
	errPlacesDisabled = entity.DefineError(entity.Unsupported, "places_disabled",
		"the map is turned off on this server")
	errPlaceIsTribe = entity.DefineError(entity.Invalid, "place_is_tribe",
		"a tribe cannot be added to the map directly; set its location in the tribe's settings")
	errPlaceIsTribeGroup = entity.DefineError(entity.Invalid, "place_is_tribe_group",
		"groups that belong to a tribe cannot be put on the map")
)
