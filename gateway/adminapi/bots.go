package adminapi

// A BotRequest is the body of POST /admin/bots/token and POST /admin/bots/delete.
type BotRequest struct {
	Tenant   string `json:"tenant"` // optional if the server has only one tenant
	Username string `json:"username"`
}

// A CreateBotRequest is the body of POST /admin/bots/create.
type CreateBotRequest struct {
	BotRequest
	BotOptions
}

// BotOptions are the settings that an operator chooses for a bot.
type BotOptions struct {
	Name          string `json:"name"`
	Owner         string `json:"owner,omitempty"` // a user ID; requests can also give an @username
	ReadsMessages bool   `json:"reads_messages"`
	Inline        bool   `json:"inline"`
	InsecureURLs  bool   `json:"insecure_urls"`
}

// A BotIdentity is the response of the endpoints that act on one bot.
type BotIdentity struct {
	Token    string `json:"token,omitempty"` // set only when it is issued
	ID       uint64 `json:"id"`              // in the Bot API
	UserID   string `json:"user_id"`         // in native methods
	Username string `json:"username"`
}

// A BotsRequest is the body of POST /admin/bots.
type BotsRequest struct {
	Tenant string `json:"tenant"` // optional if the server has only one tenant
	Cursor string `json:"cursor"`
}

// A BotPage is the response of POST /admin/bots.
type BotPage struct {
	Bots   []Bot  `json:"bots"`
	Cursor string `json:"cursor,omitempty"` // omitted on the last page
}

// A Bot is an entry in a BotPage.
type Bot struct {
	BotIdentity
	BotOptions
}

// A BotPaymentsRequest is the body of POST /admin/bots/payments.
type BotPaymentsRequest struct {
	BotRequest
	Key           string `json:"key"` // empty to disconnect the provider
	WebhookSecret string `json:"webhook_secret"`
}

// BotPayments is the response of POST /admin/bots/payments.
type BotPayments struct {
	ProviderToken string `json:"provider_token"`
	WebhookURL    string `json:"webhook_url"`
}
