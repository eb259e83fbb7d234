package groups

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errBannedFromConversationUntil = entity.DefineError(entity.Denied, "banned_from_conversation_until",
		"an admin has banned you until {until}")
	errBannedFromConversation = entity.DefineError(entity.Denied, "banned_from_conversation",
		"an admin has banned you; only an admin can invite you back")
	errCannotRemoveSelf = entity.DefineError(entity.Invalid, "cannot_remove_self",
		"you cannot remove yourself; leave instead")
	errCannotRemoveOwner = entity.DefineError(entity.Denied, "cannot_remove_owner",
		"the owner cannot be removed; suspend their account, or use Groups.Dissolve")
	errCannotRemoveTribeModerator = entity.DefineError(entity.Denied, "cannot_remove_tribe_moderator",
		"tribe moderators cannot be removed from an open group; make the group private first")
	errTitleNotAssignable = entity.DefineError(entity.Denied, "title_not_assignable",
		"this user cannot be given a title")
	errAttributesNotAssignable = entity.DefineError(entity.Denied, "attributes_not_assignable",
		"you cannot set attributes for this user")
	errTooManyMemberAttributes = entity.DefineError(entity.TooLarge, "too_many_member_attributes",
		"a member can have at most {limit} attributes, totaling {max_bytes} bytes")
	errPublicChatsDisabled = entity.DefineError(entity.Denied, "public_chats_disabled",
		"public groups and channels are turned off on this server")
	errPublicChatAdultsOnly = entity.DefineError(entity.Denied, "public_chat_adults_only",
		"only adults can make a group or channel public")
	errTribeCannotHaveUsername = entity.DefineError(entity.Invalid, "tribe_cannot_have_username",
		"tribes and their groups cannot have a username")
	errTooManyChatUsernames = entity.DefineError(entity.TooLarge, "too_many_chat_usernames",
		"you have claimed too many usernames today; try again later")
	errGroupHasInactiveAdmins = entity.DefineError(entity.Denied, "group_has_inactive_admins",
		"the group cannot be made public while it has an admin who was added by someone else and has never participated")
	errNotAvailableForPages = entity.DefineError(entity.Invalid, "not_available_for_pages",
		"this method does not support pages; use the Pages service")
	errTooManyPendingInvitations = entity.DefineError(entity.TooLarge, "too_many_pending_invitations",
		"at most {limit} invitations can be pending; wait until some are accepted or expire")
	errChannelInvitationLimitReached = entity.DefineError(entity.TooLarge, "channel_invitation_limit_reached",
		"this channel has reached its daily invitation limit; try again tomorrow")
	errTooManyInvitees = entity.DefineError(entity.TooLarge, "too_many_invitees",
		"you can invite at most {limit} users at a time")
	errCannotInviteSubscribers = entity.DefineError(entity.Denied, "cannot_invite_subscribers",
		"you cannot invite all subscribers of a channel; choose a group instead")
	errBulkInviteDenied = entity.DefineError(entity.Denied, "bulk_invite_denied",
		"only admins can invite everyone from a chat with more than {limit} members")
	errTooManyMembers = entity.DefineError(entity.TooLarge, "too_many_members",
		"the limit of {limit} members has been reached")
	errImportTargetDeleted = entity.DefineError(entity.Conflict, "import_target_deleted",
		"the chat that was imported with this source_id was deleted, or you have left it; use another source_id")
	errApprovalRequired = entity.DefineError(entity.Denied, "approval_required",
		"new members need a moderator's approval; send a join request")
	errInviteLinkInvalid = entity.DefineError(entity.NotFound, "invite_link_invalid",
		"this invite link is not valid; it may have expired, been revoked or reached its usage limit")
	errAlreadyMember = entity.DefineError(entity.Conflict, "already_member",
		"you are already a member")
	errApprovalNotRequired = entity.DefineError(entity.Invalid, "approval_not_required",
		"no join request is needed; you can join directly")
	errJoinRequestTooLong = entity.DefineError(entity.TooLarge, "join_request_too_long",
		"the join request is too long; use at most {limit} characters")
	errJoinRequestDeclined = entity.DefineError(entity.Denied, "join_request_declined",
		"your join request was declined; you can ask again after 24 hours")
	errTooManyOwnJoinRequests = entity.DefineError(entity.TooLarge, "too_many_own_join_requests",
		"you can have at most {limit} pending join requests; cancel one first")
	errTooManyJoinRequests = entity.DefineError(entity.TooLarge, "too_many_join_requests",
		"{limit} join requests are already waiting for approval; try again later")
	errOwnJoinRequestNotFound = entity.DefineError(entity.NotFound, "own_join_request_not_found",
		"you have no pending join request here")
	errJoinRequestNotFound = entity.DefineError(entity.NotFound, "join_request_not_found",
		"this user has no pending join request")
	errClosedToNewMembers = entity.DefineError(entity.Denied, "closed_to_new_members",
		"new members can no longer join")
	errInvalidInviteLinkExpiry = entity.DefineError(entity.Invalid, "invalid_invite_link_expiry",
		"the link's expiration date must be within the next {days} days")
	errInviteLinkLimitTooHigh = entity.DefineError(entity.TooLarge, "invite_link_limit_too_high",
		"the link's usage limit can be at most {max}")
	errTooManyOwnInviteLinks = entity.DefineError(entity.TooLarge, "too_many_own_invite_links",
		"you can have at most {limit} invite links here; revoke one first")
	errTooManyInviteLinks = entity.DefineError(entity.TooLarge, "too_many_invite_links",
		"there are too many invite links; some must be revoked first")
	errInviteLinkNotFound = entity.DefineError(entity.NotFound, "invite_link_not_found",
		"the invite link does not exist, or you cannot revoke it")
	errOwnerCannotStepDown = entity.DefineError(entity.Invalid, "owner_cannot_step_down",
		"you cannot step down as owner; transfer ownership to another member instead")
	errTooManyAdmins = entity.DefineError(entity.TooLarge, "too_many_admins",
		"there can be at most {limit} admins, including the owner")
	errOwnerCannotLeave = entity.DefineError(entity.Denied, "owner_cannot_leave",
		"transfer ownership to another member before you leave")
	errGroupMemberNotFound = entity.DefineError(entity.NotFound, "group_member_not_found",
		"this user is not a member")
	errDailyInvitationLimitReached = entity.DefineError(entity.TooLarge, "daily_invitation_limit_reached",
		"you have reached your daily invitation limit; try again tomorrow")
	errTooManyRoles = entity.DefineError(entity.TooLarge, "too_many_roles",
		"there can be at most {limit} roles; delete one first")
	errRoleAlreadyAssigned = entity.DefineError(entity.Denied, "role_already_assigned",
		"moderator permissions cannot be added to a role that has already been assigned; create a new role")
	errCannotChangeOwnRole = entity.DefineError(entity.Denied, "cannot_change_own_role",
		"you cannot edit or delete a role that is assigned to you")
	errRoleHolderNotOutranked = entity.DefineError(entity.Denied, "role_holder_not_outranked",
		"you cannot edit or delete this role because a member of equal or higher rank has it")
	errRoleNotFound = entity.DefineError(entity.NotFound, "role_not_found",
		"role {role_id} was not found")
	errRoleNameRequired = entity.DefineError(entity.Invalid, "role_name_required",
		"enter a name for the role")
	errConflictingRoleRights = entity.DefineError(entity.Invalid, "conflicting_role_rights",
		"a role cannot both allow and deny {right}")
	errRoleNameTaken = entity.DefineError(entity.Conflict, "role_name_taken",
		"a role with this name already exists")
	errSubscriberRoleDenied = entity.DefineError(entity.Denied, "subscriber_role_denied",
		"subscribers cannot be given extra permissions; make this user an admin first")
	errTooManyModerators = entity.DefineError(entity.TooLarge, "too_many_moderators",
		"at most {limit} members can have a moderator role")
	errExternalIDRetired = entity.DefineError(entity.Conflict, "external_id_retired",
		"the group with this external_id has been dissolved or closed; use another external_id")
	errExternalIDCollision = entity.DefineError(entity.Conflict, "external_id_collision",
		"this external_id has the same hash as another conversation; use another external_id")
	errCannotModerateSelf = entity.DefineError(entity.Denied, "cannot_moderate_self",
		"you cannot perform this action on yourself")
	errCannotModerateOwner = entity.DefineError(entity.Denied, "cannot_moderate_owner",
		"you cannot perform this action on the owner")
	errCannotModerateAdmin = entity.DefineError(entity.Denied, "cannot_moderate_admin",
		"only the owner can perform this action on an admin")
	errCannotModerateModerator = entity.DefineError(entity.Denied, "cannot_moderate_moderator",
		"only admins can perform this action on a moderator")
)
