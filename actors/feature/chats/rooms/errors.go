package rooms

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errRoomsDisabled = entity.DefineError(entity.Unsupported, "rooms_disabled",
		"rooms are turned off on this server")
	errRoomSenderRateLimited = entity.DefineError(entity.Exhausted, "room_sender_rate_limited",
		"you are sending messages too fast; wait a moment")
	errRoomRateLimited = entity.DefineError(entity.Exhausted, "room_rate_limited",
		"this room is receiving too many messages; try again in a moment")
	errInvalidRoomAttributeKey = entity.DefineError(entity.Invalid, "invalid_room_attribute_key",
		"an attribute key must be 1 to {max} characters long and contain no control characters")
	errTooManyRoomAttributes = entity.DefineError(entity.TooLarge, "too_many_room_attributes",
		"a room can have at most {limit} attributes; delete one first")
	errRoomPriorityDenied = entity.DefineError(entity.Denied, "room_priority_denied",
		"only admins can send high-priority messages")
	errRoomContentNotSupported = entity.DefineError(entity.Invalid, "room_content_not_supported",
		"rooms support only text and custom messages")
	errNotInRoom = entity.DefineError(entity.Denied, "not_in_room",
		"you are not in this room; enter it first")
	errRoomOfferNotFound = entity.DefineError(entity.NotFound, "room_offer_not_found",
		"this role offer is no longer available")
	errInvalidRoomCapacity = entity.DefineError(entity.Invalid, "invalid_room_capacity",
		"a room's capacity must be from 2 to {max}")
	errRoomOwnerRequired = entity.DefineError(entity.Denied, "room_owner_required",
		"a room must have an owner; transfer ownership to an admin first, or delete the room")
	errRoomOwnerMustBeAdmin = entity.DefineError(entity.Denied, "room_owner_must_be_admin",
		"ownership can be transferred only to an admin")
	errUserNotInRoom = entity.DefineError(entity.Denied, "user_not_in_room",
		"you can offer a role only to a user you can see in the room")
	errRoomUserIDCollision = entity.DefineError(entity.Conflict, "room_user_id_collision",
		"{user_id} cannot be given a status in this room, because their internal user number collides with another user's")
	errTooManyRoomAdmins = entity.DefineError(entity.TooLarge, "too_many_room_admins",
		"a room can have at most {limit} admins")
	errTooManyRoomStatuses = entity.DefineError(entity.TooLarge, "too_many_room_statuses",
		"a room can have at most {limit} banned, muted or allowlisted users; remove one from these lists first")
)
