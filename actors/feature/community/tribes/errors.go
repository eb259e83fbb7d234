package tribes

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTribesDisabled = entity.DefineError(entity.Unsupported, "tribes_disabled",
		"tribes are turned off on this server")
	errTribeNotJoinable = entity.DefineError(entity.Denied, "tribe_not_joinable",
		"this tribe was deleted and is not accepting new members")
	errTribeGracePeriodRequired = entity.DefineError(entity.Invalid, "tribe_grace_period_required",
		"a tribe cannot be deleted immediately; use Tribes.Dissolve to start its grace period")
	errTooManyTribeGroups = entity.DefineError(entity.TooLarge, "too_many_tribe_groups",
		"a tribe can have at most {limit} groups")
	errTooManyOwnTribeGroups = entity.DefineError(entity.TooLarge, "too_many_own_tribe_groups",
		"only moderators can create more than {limit} groups in a tribe")
	errNotTribeMember = entity.DefineError(entity.Denied, "not_tribe_member",
		"{user_id} must join the tribe before joining this group")
	errTribeGroupNotFound = entity.DefineError(entity.NotFound, "tribe_group_not_found",
		"the group was not found in this tribe")
	errTooManyOwnedTribes = entity.DefineError(entity.TooLarge, "too_many_owned_tribes",
		"you can own at most {limit} tribes")
	errTooManyJoinedTribes = entity.DefineError(entity.TooLarge, "too_many_joined_tribes",
		"you can be a member of at most {limit} tribes; leave one first")
	errTribeNameTaken = entity.DefineError(entity.Conflict, "tribe_name_taken",
		"another tribe has the same or a similar name; choose a different name, or keep the tribe hidden")
	errTooManyTribeTags = entity.DefineError(entity.TooLarge, "too_many_tribe_tags",
		"a tribe can have at most {limit} tags")
	errTribeHasInactiveAdmins = entity.DefineError(entity.Denied, "tribe_has_inactive_admins",
		"the tribe cannot be made public while it has an admin who was added by someone else and has never participated")
	errTribeSettingAdultsOnly = entity.DefineError(entity.Denied, "tribe_setting_adults_only",
		"only adults can make a tribe discoverable or set its home area")
	errInvalidTribeCover = entity.DefineError(entity.Invalid, "invalid_tribe_cover",
		"the cover must be a photo that you uploaded to this server")
	errInvalidTribeNameLength = entity.DefineError(entity.Invalid, "invalid_tribe_name_length",
		"the tribe name must be {min} to {max} characters long")
	errTribeNameControlCharacters = entity.DefineError(entity.Invalid, "tribe_name_control_characters",
		"the tribe name must not contain line breaks or control characters")
	errTribeNameCheckMark = entity.DefineError(entity.Invalid, "tribe_name_check_mark",
		"the tribe name must not contain a check mark, which could be mistaken for a verification badge")
	errTribeNameBlank = entity.DefineError(entity.Invalid, "tribe_name_blank",
		"the tribe name must contain at least one letter, digit or symbol")
	errHiddenTribeInviteOnly = entity.DefineError(entity.Invalid, "hidden_tribe_invite_only",
		"a hidden tribe must be invite-only")
	errTribeRequired = entity.DefineError(entity.Invalid, "tribe_required",
		"this is available only in tribes")
)
