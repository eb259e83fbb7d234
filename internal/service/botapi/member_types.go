package botapi

// ChatFullInfo is a Chat with the fields that only getChat returns.
type ChatFullInfo struct {
	*Chat
	AccentColorID     int               `json:"accent_color_id"`
	MaxReactionCount  int               `json:"max_reaction_count"`
	AcceptedGiftTypes AcceptedGiftTypes `json:"accepted_gift_types"`
	Description       string            `json:"description,omitempty"`
	PinnedMessage     *Message          `json:"pinned_message,omitempty"`
	Permissions       *ChatPermissions  `json:"permissions,omitempty"`
	SlowModeDelay     uint32            `json:"slow_mode_delay,omitempty"` // in seconds
	JoinByRequest     bool              `json:"join_by_request,omitempty"`
	HasVisibleHistory bool              `json:"has_visible_history,omitempty"`
}

// AcceptedGiftTypes is required by Telegram's schema. Kith has no gifts.
type AcceptedGiftTypes struct {
	UnlimitedGifts      bool `json:"unlimited_gifts"`
	LimitedGifts        bool `json:"limited_gifts"`
	UniqueGifts         bool `json:"unique_gifts"`
	PremiumSubscription bool `json:"premium_subscription"`
	GiftsFromChannels   bool `json:"gifts_from_channels"`
}

// ChatPermissions lists what an ordinary member can do.
type ChatPermissions struct {
	CanSendMessages       bool `json:"can_send_messages"`
	CanSendAudios         bool `json:"can_send_audios"`
	CanSendDocuments      bool `json:"can_send_documents"`
	CanSendPhotos         bool `json:"can_send_photos"`
	CanSendVideos         bool `json:"can_send_videos"`
	CanSendVideoNotes     bool `json:"can_send_video_notes"`
	CanSendVoiceNotes     bool `json:"can_send_voice_notes"`
	CanSendPolls          bool `json:"can_send_polls"`
	CanSendOtherMessages  bool `json:"can_send_other_messages"`
	CanAddWebPagePreviews bool `json:"can_add_web_page_previews"`
	CanReactToMessages    bool `json:"can_react_to_messages"`
	CanEditTag            bool `json:"can_edit_tag"`
	CanChangeInfo         bool `json:"can_change_info"`
	CanInviteUsers        bool `json:"can_invite_users"`
	CanPinMessages        bool `json:"can_pin_messages"`
	CanManageTopics       bool `json:"can_manage_topics"`
}

// A ChatMember is a memberBase, for the statuses "member" and "left", or a type that embeds it.
type ChatMember any

type memberBase struct {
	Status      string `json:"status"`
	User        *User  `json:"user"`
	CustomTitle string `json:"custom_title,omitempty"` // an admin's title
	Tag         string `json:"tag,omitempty"`          // any other member's title
}

// ChatMemberOwner is a ChatMember with the status "creator".
type ChatMemberOwner struct {
	memberBase
	IsAnonymous bool `json:"is_anonymous"`
}

// ChatMemberAdministrator is a ChatMember with the status "administrator".
type ChatMemberAdministrator struct {
	memberBase
	CanManageChat      bool `json:"can_manage_chat"`
	CanDeleteMessages  bool `json:"can_delete_messages"`
	CanRestrictMembers bool `json:"can_restrict_members"`
	CanChangeInfo      bool `json:"can_change_info"`
	CanInviteUsers     bool `json:"can_invite_users"`
	CanPinMessages     bool `json:"can_pin_messages"`
	CanPostMessages    bool `json:"can_post_messages,omitempty"` // only in channels

	// These fields are required, and always false.
	CanBeEdited            bool `json:"can_be_edited"`
	IsAnonymous            bool `json:"is_anonymous"`
	CanPromoteMembers      bool `json:"can_promote_members"`
	CanManageVideoChats    bool `json:"can_manage_video_chats"`
	CanAddProfilePosts     bool `json:"can_post_stories"`
	CanEditProfilePosts    bool `json:"can_edit_stories"`
	CanDeleteProfilePosts  bool `json:"can_delete_stories"`
	CanSendWelcomeMessages bool `json:"can_send_welcome_messages"` // Libraries for Bot API 10.3 require it.
}

// ChatMemberRestricted is a ChatMember with the status "restricted".
type ChatMemberRestricted struct {
	memberBase
	*ChatPermissions
	IsMember  bool  `json:"is_member"`
	UntilDate int64 `json:"until_date"` // Unix seconds, or 0 for forever
}

// ChatMemberBanned is a ChatMember with the status "kicked".
type ChatMemberBanned struct {
	memberBase
	UntilDate int64 `json:"until_date"` // Unix seconds, or 0 for forever
}

// ChatMemberUpdated is a change of the bot's status in a chat.
type ChatMemberUpdated struct {
	Chat          *Chat      `json:"chat"`
	From          *User      `json:"from"`
	Date          int64      `json:"date"`
	OldChatMember ChatMember `json:"old_chat_member"`
	NewChatMember ChatMember `json:"new_chat_member"`
}

// A ChatInviteLink is a link to the web client that lets users join a chat.
type ChatInviteLink struct {
	InviteLink         string `json:"invite_link"`
	Creator            *User  `json:"creator"`
	CreatesJoinRequest bool   `json:"creates_join_request"`
	IsPrimary          bool   `json:"is_primary"`
	IsRevoked          bool   `json:"is_revoked"`
	Name               string `json:"name,omitempty"`
	ExpireDate         int64  `json:"expire_date,omitempty"`
	MemberLimit        uint32 `json:"member_limit,omitempty"`
}

// A ChatJoinRequest is a user's request to join a chat.
type ChatJoinRequest struct {
	Chat       *Chat           `json:"chat"`
	From       *User           `json:"from"`
	UserChatID int64           `json:"user_chat_id"`
	Date       int64           `json:"date"`
	InviteLink *ChatInviteLink `json:"invite_link,omitempty"`
}
