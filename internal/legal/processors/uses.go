package processors

import (
	"slices"

	"kith.example/actors/pb"
)

// These are the data categories shown to users. Their translations are in internal/legal/words.
var (
	account      = Field{"user_id", "Your user ID"}
	device       = Field{"device_id", "Your device ID"}
	where        = Field{"conversation", "Chat and message IDs"}
	events       = Field{"events", "Messages and their senders, members joining and leaving, and changes to groups and accounts"}
	hidden       = Field{"hidden_from", "Which recipient a direct message is hidden from"}
	draft        = Field{"draft", "Your messages, profile and other text you share, before others see them"}
	text         = Field{"text", "The message text"}
	language     = Field{"language", "The language to translate into"}
	reviewed     = Field{"text", "Your questions to assistants, their answers, and text that an AI model translates for you"}
	strict       = Field{"strict", "Whether the stricter rules for minors apply"}
	sound        = Field{"sound", "The audio, without its file name or metadata"}
	file         = Field{"file", "File contents"}
	everything   = Field{"backup", "All data on this server, including messages and files"}
	fileFacts    = Field{"file_facts", "File name, type and size"}
	token        = Field{"token", "Your device’s push token"}
	notification = Field{"notification", "The sender’s name and message text, unless you turn off previews"}
	sealed       = Field{"sealed_notification", "The notification, encrypted so that only your browser can read it"}
	call         = Field{"call", "When you receive a voice or video call"}
	unread       = Field{"badge", "Your unread message count"}
	mailAddress  = Field{"mail_address", "Your email address"}
	phoneNumber  = Field{"phone_number", "Your phone number"}
	code         = Field{"code", "Your sign-in code"}
	origin       = Field{"origin", "The operating system, city and network the code was requested from"}
	notice       = Field{"notice", "Security notices sent to you"}
	signsIn      = Field{"sign_in", "When you sign in to this server"}
	hasAccount   = Field{"has_account", "That you are still signed in to this server"}
	ipAddress    = Field{"ip_address", "Your IP address and browser type"}
	mapArea      = Field{"map_area", "The area shown on the map, which can be where you or the people you chat with are"}
	callActivity = Field{"call_activity", "The group’s ID, and when you join, speak, send video and leave"}
	purchase     = Field{"purchase", "The product, its price and the order ID"}
	cardDetails  = Field{"checkout", "The card and contact details that you enter at checkout"}
	hashStart    = Field{"password_hash", "Five characters of your password’s hash, which match many other passwords"}

	// impersonal marks a key that holds no personal data, such as the tenant's name.
	impersonal = Field{}
)

// Each Use maps the field names in an outgoing request to the data categories shown to users.
var (
	Translator = declare("Translation", "Translates messages you select, with your consent.",
		key{"text", text}, key{"language", language})
	Transcriber = declare("Voice transcription", "Transcribes voice messages and videos you select, with your consent.",
		key{"sound", sound})

	// PremiumBilling also covers what the user enters on the provider's own page.
	PremiumBilling = declare("Premium billing", "Charges your card if you subscribe to Premium.",
		key{"Reference", Field{"account_number", "A number that identifies your account"}},
		key{"checkout", cardDetails}, key{"address", ipAddress})
	AdBilling = declare("Ad billing", "Charges your card if you buy an ad.",
		key{"Reference", Field{"account_number", "A number that identifies your account"}},
		key{"checkout", cardDetails}, key{"address", ipAddress})
	PlanBilling = declare("Plan billing", "Charges your card if you choose a paid plan for an app.",
		key{"Reference", Field{"account_number", "A number that identifies your account"}},
		key{"Title", Field{"app_name", "The name of your app"}}, key{"checkout", cardDetails}, key{"address", ipAddress})

	// MCPServer covers the arguments of a tool call, and the context that is sent with them.
	MCPServer = declare("Assistant tools", "Runs the tools that an assistant uses to answer you, with your consent.",
		key{"arguments", Field{"tool_arguments", "The assistant’s requests, which can repeat your question and anything it has read"}},
		key{"user_id", account}, key{"conversation_id", where}, key{"external_id", where}, key{"custom_type", where},
		key{"tenant", impersonal}, key{"assistant", impersonal})

	Moderation = declare("Assistant moderation", "Checks questions and answers for prohibited content.",
		key{"input", reviewed}, key{"model", impersonal})
	Reviewer = declare(Moderation.title, Moderation.purpose,
		key{"text", reviewed}, key{"strict", strict}, key{"direction", impersonal})
	// ContentReview receives the same requests as Moderation or Reviewer, for other texts.
	ContentReview = declare("Content review", "Checks posts, comments and unencrypted messages for prohibited content.",
		key{"text", text})

	Webhook = declare("The operator's app", "Receives activity from all chats.",
		key{"event", events}, key{"user_id", account}, key{"conversation_id", where}, key{"in", where}, key{"hidden_from", hidden}, key{"tenant", impersonal})
	Checker = declare("Message screening", "Checks messages and other shared text before delivery and can change or reject them.",
		key{"content", draft}, key{"texts", draft}, key{"method", draft}, key{"user_id", account}, key{"conversation_id", where},
		key{"seq", where}, key{"in", where}, key{"tenant", impersonal}, key{"server_key", impersonal})
	// Callback covers both kinds of callbacks, which send the same fields.
	Callback = declare(Webhook.title, Webhook.purpose,
		key{"payload", text}, key{"from", account}, key{"to", account}, key{"eventType", events}, key{"timestamp", events},
		key{"chat_type", where}, key{"group_id", where}, key{"msg_id", where}, key{"recall_id", where},
		key{"callId", impersonal}, key{"appkey", impersonal}, key{"security", impersonal}, key{"securityVersion", impersonal})

	// BotPayments covers payment.CheckoutRequest, and what the user enters on the provider's own page.
	BotPayments = declare("Payments to bots", "Charges your card for the seller when you pay a bot’s invoice.",
		key{"Title", purchase}, key{"Currency", purchase}, key{"Amount", purchase}, key{"Interval", purchase}, key{"Reference", purchase},
		key{"IdempotencyKey", purchase}, key{"Customer", cardDetails}, key{"Email", cardDetails}, key{"address", ipAddress},
		key{"Owner", impersonal}, key{"Store", impersonal}, key{"ReturnURL", impersonal}, key{"WebhookURL", impersonal})

	Scanner = declare("File scanning", "Scans each file before others can download it.",
		key{"url", file}, key{"ref", file}, key{"name", fileFacts}, key{"mime", fileFacts}, key{"bytes", fileFacts},
		key{"user_id", account}, key{"tenant", impersonal})
	Storage = declare("File storage", "Stores photos, voice messages, videos and documents.",
		key{"object", file})
	Backups = declare("Backups", "Stores backups of this server.",
		key{"backup", everything})

	// CallRelay covers an external TURN server.
	CallRelay = declare("Call relay", "Forwards the encrypted audio and video of your calls. It cannot decrypt them.",
		key{"address", ipAddress}, key{"username", impersonal})

	// GroupCalls covers a LiveKit server.
	GroupCalls = declare("Group calls", CallRelay.purpose,
		key{"address", ipAddress}, key{"room", callActivity}, key{"identity", callActivity})

	// GIFSearch covers requests from the server, which name no user.
	GIFSearch = declare("GIF search", "Finds GIFs when you search for them.",
		key{"q", Field{"gif_query", "Your search words, without your name or IP address"}})

	// MapTiles covers the requests that browsers send directly to the tile host.
	MapTiles = declare("Street maps", "Sends map images to your browser when you view a map.",
		key{"address", ipAddress}, key{"tile", mapArea}, key{"Referer", impersonal})

	// WebPush covers browser push services. The capitalized keys are HTTP headers. Topic is a keyed hash
	// that reveals only which notifications replace each other.
	WebPush = declare("Browser notifications", "Delivers notifications to your browser, if you turn them on.",
		key{"token", token}, key{"notification", sealed}, key{"Topic", sealed}, key{"Urgency", sealed},
		key{"Authorization", impersonal}, key{"Content-Encoding", impersonal}, key{"Content-Type", impersonal}, key{"Ttl", impersonal})
	// Push covers FCM and APNs. All keys except token are fields of pb.PushNotification.
	Push = declare("App notifications", "Delivers notifications to your phone, if you turn them on.",
		key{"token", token}, key{"title", notification}, key{"body", notification}, key{"user_id", notification}, key{"badge", unread},
		key{"conversation_id", where}, key{"seq", where}, key{"post", where}, key{"tag", where}, key{"type", impersonal}, key{"silent", impersonal},
		key{"call_id", call}, key{"video", call}, key{"expires_at", call}, key{"language", notification}, key{"data", notification},
		key{"decrypt", impersonal})
	PushWebhook = declare(Push.title, Push.purpose,
		append([]key{{"user_id", account}, {"device_id", device}, {"notification", notification}, {"tenant", impersonal}}, Push.keys...)...)

	Mail = declare("Email delivery", "Sends you sign-in codes and security notices.",
		key{"to", mailAddress}, key{"code", code}, key{"text", origin}, key{"notice", notice}, key{"from", impersonal}, key{"tenant", impersonal})
	Phone = declare("SMS and phone call codes", "Sends you a code when you sign in with your phone number.",
		key{"to", phoneNumber}, key{"code", code}, key{"text", code}, key{"from", code}, key{"tenant", impersonal})
	SignIn = declare("Sign-in", "Verifies your identity if you sign in with this service.",
		key{"state", signsIn}, key{"nonce", signsIn}, key{"code_challenge", signsIn}, key{"code_challenge_method", impersonal},
		key{"client_id", impersonal}, key{"redirect_uri", impersonal}, key{"response_type", impersonal}, key{"scope", impersonal})
	// TeamSignIn is for a provider with a team's settings.
	TeamSignIn = declare("Single sign-on",
		"Verifies your identity, and tells this server your name, email address and groups. The server asks it again regularly, and your "+
			"access ends if it no longer confirms you.",
		append([]key{{"prompt", impersonal}, {"access_type", impersonal}, {"refresh_token", hasAccount}}, SignIn.keys...)...)
	Passwords = declare("Password breach check", "Checks whether your new password has appeared in a data breach.",
		key{"prefix", hashStart})
)

// anyAssistant declares all data that an assistant can receive. The uppercase keys match the field names
// in an answer's receipt.
var anyAssistant = declare("Assistant", "Answers your questions, with your consent.",
	key{"QUESTION", Field{"question", "Your question"}},
	key{"TALK", Field{"talk", "Your chat history with the assistant, including messages you forward to it"}},
	key{"MESSAGES", Field{"messages", "Messages that you or others allow the assistant to read, with timestamps and the chat name"}},
	key{"NAMES", Field{"names", "The first word of the name of each person who sent or is mentioned in those messages"}},
	key{"TAGS", Field{"tags", "Your interests, if you allow it"}},
	key{"AREA", Field{"area", "Your area, if you allow it"}},
	key{"RECOMMENDATIONS", Field{"recommendations", "Your recommendations, if you allow it"}},
	key{"IS_MINOR", strict},
	key{"TOOL_RESULTS", Field{"tool_results", "The results of the tools that the assistant uses, if it has any"}},
	key{"api", Field{"api", "Requests that apps send with your token, and the messages, chats, events and people the assistant looks up to answer them"}})

// Assistant returns the Use for an assistant that can be granted the given scopes.
func Assistant(scopes []pb.Grant_Scope) *Use {
	reads := slices.Contains(scopes, pb.Grant_CONVERSATION) || slices.Contains(scopes, pb.Grant_MESSAGES)
	withheld := map[string]bool{"MESSAGES": !reads, "NAMES": !reads}
	for _, scope := range []pb.Grant_Scope{pb.Grant_TAGS, pb.Grant_AREA, pb.Grant_RECOMMENDATIONS} {
		withheld[scope.String()] = !slices.Contains(scopes, scope)
	}
	u := *anyAssistant
	u.keys = slices.DeleteFunc(slices.Clone(u.keys), func(k key) bool { return withheld[k.name] })
	return &u
}
