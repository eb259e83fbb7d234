package conversation

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	ErrInvalidCoordinates = entity.DefineError(entity.Invalid, "invalid_coordinates",
		"latitude must be from -90 to 90, and longitude from -180 to 180")
	ErrMessageNotFound = entity.DefineError(entity.NotFound, "message_not_found",
		"message {seq} was not found")
	ErrDelisted = entity.DefineError(entity.Denied, "conversation_delisted",
		"moderators have delisted this chat, tribe or page, so nothing in it can be made public")
	ErrNotGroupOrChannel = entity.DefineError(entity.Invalid, "not_group_or_channel",
		"this is available only in groups and channels")
	ErrRoleNotAssignable = entity.DefineError(entity.Denied, "role_not_assignable",
		"this user cannot be given a role")
	ErrSubscribersHidden = entity.DefineError(entity.Denied, "subscribers_hidden",
		"only admins can see a channel's subscribers")
	// ErrNotFound is the same for non-members and for missing conversations, so that callers cannot
	// probe which conversations exist.
	ErrNotFound = entity.DefineError(entity.NotFound, "conversation_not_found",
		"the chat does not exist, or you are not a member")
	ErrAlbumItemNotFound = entity.DefineError(entity.NotFound, "album_item_not_found",
		"this item is not in the album")
	ErrCalendarNotFound = entity.DefineError(entity.NotFound, "calendar_not_found",
		"the calendar was not found; its link may have changed")
	ErrRevoked = entity.DefineError(entity.NotFound, "message_revoked",
		"message {seq} was deleted")
	ErrThreadNotFound = entity.DefineError(entity.NotFound, "thread_not_found",
		"the thread was deleted, or you do not have access to it")
	ErrPostNotFound = entity.DefineError(entity.NotFound, "post_not_found",
		"the post does not exist, or you cannot view it")
	ErrRoomNotFound = entity.DefineError(entity.NotFound, "room_not_found",
		"the room does not exist or was deleted")
	errPaymentContentNotSendable = entity.DefineError(entity.Denied, "payment_content_not_sendable",
		"you cannot send or forward invoices and receipts")
	errLiveLocationNotSendable = entity.DefineError(entity.Denied, "live_location_not_sendable",
		"a live location cannot be sent as a message; use Live.Start")
	errCallRecordNotSendable = entity.DefineError(entity.Denied, "call_record_not_sendable",
		"a call record cannot be sent or forwarded")
	errTextEmpty = entity.DefineError(entity.Invalid, "text_empty",
		"the message cannot be empty")
	errPostContentNotAllowed = entity.DefineError(entity.Invalid, "post_content_not_allowed",
		"posts can be published only in a tribe or on a page")
	errPostEmpty = entity.DefineError(entity.Invalid, "post_empty",
		"the post is empty; add text, a photo or a link")
	errPostTooLong = entity.DefineError(entity.TooLarge, "post_too_long",
		"the post is too long; use at most {limit} characters")
	errTooManyPostItems = entity.DefineError(entity.TooLarge, "too_many_post_items",
		"a post can have at most {limit} photos and videos")
	errTooManyTextEntities = entity.DefineError(entity.TooLarge, "too_many_text_entities",
		"the text has too much formatting; use at most {limit} styles, links and mentions")
	errRosterChanged = entity.DefineError(entity.Conflict, "roster_changed",
		"the members of this chat or their devices have changed; encrypt the message again")
	errSlowModeWait = entity.DefineError(entity.TooLarge, "slow_mode_wait",
		"slow mode is on; you can send your next message in {seconds}")
	errMentionAllWait = entity.DefineError(entity.TooLarge, "mention_all_wait",
		"all members were mentioned recently; try again in {seconds}")
	errTooManyMentions = entity.DefineError(entity.TooLarge, "too_many_mentions",
		"a message can have at most {limit} mentions")
	errMessageTooLarge = entity.DefineError(entity.TooLarge, "message_too_large",
		"the message is too large; the limit is {limit} bytes")
	errTooManyEscapedCharacters = entity.DefineError(entity.TooLarge, "too_many_escaped_characters",
		"the message has too many control characters or quotation marks; encode data as base64")
	errMessageTooLong = entity.DefineError(entity.TooLarge, "message_too_long",
		"the message is too long; use at most {limit} characters")
	ErrMessageCheckOverloaded = entity.DefineError(entity.Overloaded, "message_check_overloaded",
		"too many messages are waiting for a content check; try again in a moment")
	ErrMessageRejected = entity.DefineError(entity.Denied, "message_rejected",
		"this content was rejected by moderation")
	ErrMessageRejectedWithReason = entity.DefineError(entity.Denied, "message_rejected_with_reason",
		"{detail}")
	errCaptionTooLong = entity.DefineError(entity.TooLarge, "caption_too_long",
		"the caption is too long; use at most {limit} characters")
	errUnsafeURL = entity.DefineError(entity.Invalid, "unsafe_url",
		"a link must be a valid URL that starts with https:// or http://")
	errOverlappingTextEntities = entity.DefineError(entity.Invalid, "overlapping_text_entities",
		"formatted ranges must not overlap partially; nest one inside the other, or split it")
	errMetadataTooDeep = entity.DefineError(entity.TooLarge, "metadata_too_deep",
		"the JSON in details.metadata is nested too deeply; use at most {limit} levels")
	errReservedContentType = entity.DefineError(entity.Denied, "reserved_content_type",
		"messages of type \"{type}\" can be created only by the server")
	errReservedTextEntityType = entity.DefineError(entity.Denied, "reserved_text_entity_type",
		"text entities of type \"{type}\" can be created only by the server")
	errViewOnceNotForwardable = entity.DefineError(entity.Denied, "view_once_not_forwardable",
		"view-once photos cannot be forwarded")
	errLiveLocationNotForwardable = entity.DefineError(entity.Denied, "live_location_not_forwardable",
		"a live location cannot be forwarded")
	errDirectChatClosed = entity.DefineError(entity.Denied, "direct_chat_closed",
		"you closed this chat; unblock the user or reopen the chat")
	errAuthorDisallowsAI = entity.DefineError(entity.Denied, "author_disallows_ai",
		"the author does not allow this message to be sent to AI or translation services")
	errAnswerQuotesRestrictedContent = entity.DefineError(entity.Denied, "answer_quotes_restricted_content",
		"this answer may quote messages that cannot be sent to AI or translation services")
	errProtectedChatDisallowsAI = entity.DefineError(entity.Denied, "protected_chat_disallows_ai",
		"messages in a protected chat cannot be sent to AI or translation services")
	errDisappearingMessageDisallowsAI = entity.DefineError(entity.Denied, "disappearing_message_disallows_ai",
		"disappearing messages cannot be sent to AI or translation services")
	errAutoDeleteTimerChanged = entity.DefineError(entity.Conflict, "auto_delete_timer_changed",
		"the disappearing message timer was extended or turned off; check it and send again")
	errMessageExpiresEarlier = entity.DefineError(entity.Conflict, "message_expires_earlier",
		"this message disappears after {seconds}; choose an earlier time")
	errAttachmentRequiresUser = entity.DefineError(entity.Denied, "attachment_requires_user",
		"files must be sent on behalf of a user; set the Kith-User header")
	errRemovedFromChat = entity.DefineError(entity.Denied, "removed_from_chat",
		"you were removed from this chat, so you can only read the text of earlier messages")
	errStickerNotFound = entity.DefineError(entity.NotFound, "sticker_not_found",
		"this sticker is no longer available")
	// ErrFileTypeMismatch means that a file is not the image, video or audio that its content requires.
	ErrFileTypeMismatch = entity.DefineError(entity.Invalid, "file_type_mismatch",
		"this is not a supported {type} format; send it as a file instead")
	errInvalidEmbeddedImage = entity.DefineError(entity.Invalid, "invalid_embedded_image",
		"album photos and video covers cannot have their own caption or be view-once")
	errInvalidAlbumSize = entity.DefineError(entity.Invalid, "invalid_album_size",
		"an album must have 2 to {max} photos and videos")
	errQuoteOutOfRange = entity.DefineError(entity.Invalid, "quote_out_of_range",
		"the quote is outside the text of message {seq}")
	errMemberNumberCollision = entity.DefineError(entity.Conflict, "member_number_collision",
		"{user_id} cannot join this chat because their internal ID collides with another member's")
	errTooManyRejoins = entity.DefineError(entity.TooLarge, "too_many_rejoins",
		"{user_id} has left and rejoined this chat too many times")
	errAssistantRequiresGroup = entity.DefineError(entity.Invalid, "assistant_requires_group",
		"assistants can be added only to groups")
	errChatProtected = entity.DefineError(entity.Denied, "chat_protected",
		"messages in a protected chat cannot be forwarded")
	errPublicPostRequiresPublicTribe = entity.DefineError(entity.Denied, "public_post_requires_public_tribe",
		"only public tribes can have public posts")
	errFormerMemberCannotChooseReaders = entity.DefineError(entity.Denied, "former_member_cannot_choose_readers",
		"you cannot choose readers because you are no longer a member")
	errTooManyChosenReaders = entity.DefineError(entity.TooLarge, "too_many_chosen_readers",
		"you can choose at most {limit} readers")
	errReaderNotMember = entity.DefineError(entity.Invalid, "reader_not_member",
		"reader {position} in your list is not a member or follower; remove them and try again")
	errRightNotGrantable = entity.DefineError(entity.Denied, "right_not_grantable",
		"you cannot {right}, so you cannot change that permission for others")
	errAdminPermissionsRequireAdmin = entity.DefineError(entity.Denied, "admin_permissions_require_admin",
		"only admins can change admin permissions")
	errUnknownRight = entity.DefineError(entity.Invalid, "unknown_right",
		"{right} is not a known permission")
	errRightRequired = entity.DefineError(entity.Denied, "right_required",
		"you cannot {right}")
	errTribeReadOnly = entity.DefineError(entity.Denied, "tribe_read_only",
		"this tribe is being deleted and is read-only, so you cannot {right}")
	errMemberRestricted = entity.DefineError(entity.Denied, "member_restricted",
		"a moderator has restricted you, so you cannot {right}")
	errRightDeniedByRole = entity.DefineError(entity.Denied, "right_denied_by_role",
		"your role does not allow you to {right}")
	errRightDeniedByTribe = entity.DefineError(entity.Denied, "right_denied_by_tribe",
		"the tribe does not allow you to {right}")
	errRightRequiresOwner = entity.DefineError(entity.Denied, "right_requires_owner",
		"only the owner can {right}")
	errRightRequiresAdmin = entity.DefineError(entity.Denied, "right_requires_admin",
		"only admins can {right}")
	errNotConversationOwner = entity.DefineError(entity.Denied, "not_conversation_owner",
		"only the owner can do this")
	errBannedFromRoom = entity.DefineError(entity.Denied, "banned_from_room",
		"an admin removed you from this room")
	errRoomRestrictedForMinors = entity.DefineError(entity.Denied, "room_restricted_for_minors",
		"until you are 18, you can join only rooms owned by your friends, contacts or guardian")
	errSettingRequiresPrivateChat = entity.DefineError(entity.Invalid, "setting_requires_private_chat",
		"make the chat private before you hide its history or require an invitation")
	errChatNameRequired = entity.DefineError(entity.Invalid, "chat_name_required",
		"enter a name")
	errChatNameTooLong = entity.DefineError(entity.TooLarge, "chat_name_too_long",
		"the name is too long; use at most {limit} characters")
	errAnnouncementTooLong = entity.DefineError(entity.TooLarge, "announcement_too_long",
		"the announcement is too long; use at most {limit} characters")
	errInvalidTag = entity.DefineError(entity.Invalid, "invalid_tag",
		"a tag must be 1 to {max} letters, digits, hyphens or spaces")
	errCommentsClosed = entity.DefineError(entity.Denied, "comments_closed",
		"comments are turned off for this post")
	errCommentRequiresFollow = entity.DefineError(entity.Denied, "comment_requires_follow",
		"follow this user to comment on their posts")
	errCommentRequiresMembership = entity.DefineError(entity.Denied, "comment_requires_membership",
		"join the tribe to comment")
	errBotBlocked = entity.DefineError(entity.Denied, "bot_blocked",
		"the user has blocked this bot")
	errBotRequiresChat = entity.DefineError(entity.Invalid, "bot_requires_chat",
		"bots can be added only to groups and channels")
	errInlineRequiresChat = entity.DefineError(entity.Invalid, "inline_requires_chat",
		"inline bots cannot be used in posts or comments")
	// ErrInlineResultExpired is also returned for a forged or modified result.
	ErrInlineResultExpired = entity.DefineError(entity.Expired, "inline_result_expired",
		"this result is no longer valid; ask the bot again")
	errTooManyBotsInChat = entity.DefineError(entity.TooLarge, "too_many_bots_in_chat",
		"a chat can have at most {limit} bots")
	errKeyboardTooLarge = entity.DefineError(entity.TooLarge, "keyboard_too_large",
		"the keyboard has too many buttons or too much text")
	errInvalidCallbackData = entity.DefineError(entity.Invalid, "invalid_callback_data",
		"the callback data of a button must be 1 to {max} bytes long")
	// ErrInlineKeyboardRequired rejects other kinds of markup in channels and edits.
	ErrInlineKeyboardRequired = entity.DefineError(entity.Invalid, "inline_keyboard_required",
		"only an inline keyboard can be used here")
)

var (
	// ErrEncryptedChatUnsupported means that a request needs content that the server cannot have.
	ErrEncryptedChatUnsupported = entity.DefineError(entity.Denied, "encrypted_chat_unsupported",
		"this is not available in end-to-end encrypted chats, because the server cannot read them")
	// ErrChatNotEncrypted means that a request is valid only for an end-to-end encrypted conversation.
	ErrChatNotEncrypted = entity.DefineError(entity.Invalid, "chat_not_encrypted",
		"this chat is not end-to-end encrypted")
)

// Errors of imports, and of adding members with a server key.
var (
	ErrUserImportsDisabled = entity.DefineError(entity.Denied, "user_imports_disabled",
		"importing chats is turned off for this app")
	ErrImportRequiresNewChat = entity.DefineError(entity.Conflict, "import_requires_new_chat",
		"history can be imported only into a new chat, before anyone sends a message or turns on auto-delete")
	ErrUserNotAddable = entity.DefineError(entity.Denied, "user_not_addable",
		"{user_id} cannot be added, because of a ban or a block, or because they are a minor who does not know the owner")
)
