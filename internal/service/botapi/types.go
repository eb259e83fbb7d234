package botapi

// The types in this file have the names and fields of Telegram's. A field that Telegram requires has no
// omitempty, because some libraries validate responses.

// An Update is an event for a bot. Exactly one field besides UpdateID is set.
type Update struct {
	UpdateID          int64          `json:"update_id"`
	Message           *Message       `json:"message,omitempty"`
	EditedMessage     *Message       `json:"edited_message,omitempty"`
	ChannelPost       *Message       `json:"channel_post,omitempty"`
	EditedChannelPost *Message       `json:"edited_channel_post,omitempty"`
	CallbackQuery     *CallbackQuery `json:"callback_query,omitempty"`

	// Drafts.
	StoppedMessageGeneration *MessageGenerationStopped `json:"stopped_message_generation,omitempty"`

	// Polls.
	PollAnswer *PollAnswer `json:"poll_answer,omitempty"`

	// Chat members.
	MyChatMember    *ChatMemberUpdated `json:"my_chat_member,omitempty"`
	ChatJoinRequest *ChatJoinRequest   `json:"chat_join_request,omitempty"`

	// Inline mode.
	InlineQuery *InlineQuery `json:"inline_query,omitempty"`

	// Payments.
	ShippingQuery    *ShippingQuery    `json:"shipping_query,omitempty"`
	PreCheckoutQuery *PreCheckoutQuery `json:"pre_checkout_query,omitempty"`
}

// A User is a person or a bot.
type User struct {
	ID        int64  `json:"id"` // the user number
	IsBot     bool   `json:"is_bot"`
	FirstName string `json:"first_name"`
	LastName  string `json:"last_name,omitempty"`
	Username  string `json:"username,omitempty"`
}

// Me is a User with the fields that only getMe returns.
type Me struct {
	*User
	CanJoinGroups           bool `json:"can_join_groups"`
	CanReadAllGroupMessages bool `json:"can_read_all_group_messages"`
	SupportsInlineQueries   bool `json:"supports_inline_queries"`
	CanConnectToBusiness    bool `json:"can_connect_to_business"`
	HasMainWebApp           bool `json:"has_main_web_app"`
}

// A Chat is a direct conversation, a group or a channel.
type Chat struct {
	ID        int64  `json:"id"` // the user number, or the negated conversation ID
	Type      string `json:"type"`
	Title     string `json:"title,omitempty"`
	Username  string `json:"username,omitempty"`
	FirstName string `json:"first_name,omitempty"`
	LastName  string `json:"last_name,omitempty"`
}

// A Message is a message or a service message.
type Message struct {
	MessageID       int64                 `json:"message_id"` // the seq, except in a thread
	MessageThreadID int64                 `json:"message_thread_id,omitempty"`
	From            *User                 `json:"from,omitempty"`
	SenderChat      *Chat                 `json:"sender_chat,omitempty"`
	Chat            *Chat                 `json:"chat"`
	Date            int64                 `json:"date"` // Unix seconds, or 0 if the message is inaccessible
	EditDate        int64                 `json:"edit_date,omitempty"`
	ForwardOrigin   *MessageOrigin        `json:"forward_origin,omitempty"`
	ReplyToMessage  *Message              `json:"reply_to_message,omitempty"`
	Quote           *TextQuote            `json:"quote,omitempty"`
	ViaBot          *User                 `json:"via_bot,omitempty"`
	Text            string                `json:"text,omitempty"`
	Entities        []MessageEntity       `json:"entities,omitempty"`
	NewChatMembers  []*User               `json:"new_chat_members,omitempty"`
	LeftChatMember  *User                 `json:"left_chat_member,omitempty"`
	ReplyMarkup     *InlineKeyboardMarkup `json:"reply_markup,omitempty"`

	// Files and other content.
	MediaGroupID    string          `json:"media_group_id,omitempty"`
	Photo           []PhotoSize     `json:"photo,omitempty"`
	Video           *Video          `json:"video,omitempty"`
	Animation       *Video          `json:"animation,omitempty"`
	Audio           *Audio          `json:"audio,omitempty"`
	Voice           *Audio          `json:"voice,omitempty"`
	Document        *Document       `json:"document,omitempty"`
	Sticker         *Sticker        `json:"sticker,omitempty"`
	Caption         string          `json:"caption,omitempty"`
	CaptionEntities []MessageEntity `json:"caption_entities,omitempty"`
	Location        *Location       `json:"location,omitempty"`
	Contact         *Contact        `json:"contact,omitempty"`
	Poll            *Poll           `json:"poll,omitempty"`

	// Payments.
	Invoice           *Invoice           `json:"invoice,omitempty"`
	SuccessfulPayment *SuccessfulPayment `json:"successful_payment,omitempty"`
}

// A MessageOrigin describes the original of a forwarded message.
type MessageOrigin struct {
	Type           string `json:"type"` // "user" or "hidden_user"
	Date           int64  `json:"date"`
	SenderUser     *User  `json:"sender_user,omitempty"`
	SenderUserName string `json:"sender_user_name,omitempty"`
}

// A TextQuote is the part of a message that a reply quotes.
type TextQuote struct {
	Text     string `json:"text"`
	Position int    `json:"position"` // in UTF-16 code units
	IsManual bool   `json:"is_manual,omitempty"`
}

// A MessageEntity marks a range of a text, in UTF-16 code units.
type MessageEntity struct {
	Type     string `json:"type"`
	Offset   int    `json:"offset"`
	Length   int    `json:"length"`
	URL      string `json:"url,omitempty"`
	User     *User  `json:"user,omitempty"`
	Language string `json:"language,omitempty"`
}

// An InlineKeyboardMarkup contains the rows of buttons below a message.
type InlineKeyboardMarkup struct {
	InlineKeyboard [][]InlineKeyboardButton `json:"inline_keyboard"`
}

// An InlineKeyboardButton has a text and one action.
type InlineKeyboardButton struct {
	Text                         string          `json:"text"`
	Style                        string          `json:"style,omitempty"`
	URL                          string          `json:"url,omitempty"`
	CallbackData                 string          `json:"callback_data,omitempty"`
	SwitchInlineQuery            *string         `json:"switch_inline_query,omitempty"`
	SwitchInlineQueryCurrentChat *string         `json:"switch_inline_query_current_chat,omitempty"`
	CopyText                     *CopyTextButton `json:"copy_text,omitempty"`
	Pay                          bool            `json:"pay,omitempty"`
}

// A CopyTextButton copies a text to the clipboard.
type CopyTextButton struct {
	Text string `json:"text"`
}

// A CallbackQuery is a press of a button.
type CallbackQuery struct {
	ID              string   `json:"id"`
	From            *User    `json:"from"`
	Message         *Message `json:"message,omitempty"`
	InlineMessageID string   `json:"inline_message_id,omitempty"`
	ChatInstance    string   `json:"chat_instance"`
	Data            string   `json:"data"`
}

// A BotCommand is an entry in a bot's command menu.
type BotCommand struct {
	Command     string `json:"command"`
	Description string `json:"description"`
}
