package botapi

import "strings"

// listMethods returns the supported methods.
func listMethods() []*method {
	return []*method{
		// The bot and its commands.
		newMethod("getMe", getMe),
		newMethod("logOut", endSession),
		newMethod("close", endSession),
		newMethod("setMyCommands", setMyCommands),
		newMethod("getMyCommands", getMyCommands),
		newMethod("deleteMyCommands", deleteMyCommands),
		newMethod("setMyName", setMyName),
		newMethod("getMyName", getMyName),
		newMethod("setMyDescription", setMyDescription),
		newMethod("getMyDescription", getMyDescription),
		newMethod("setMyShortDescription", setMyShortDescription),
		newMethod("getMyShortDescription", getMyShortDescription),
		newMethod("setChatMenuButton", setChatMenuButton),
		newMethod("getChatMenuButton", getChatMenuButton),

		// Updates.
		newMethod("getUpdates", getUpdates),
		newMethod("setWebhook", setWebhook),
		newMethod("deleteWebhook", deleteWebhook),
		newMethod("getWebhookInfo", getWebhookInfo),

		// Text messages and keyboards.
		newMethod("sendMessage", sendMessage),
		newMethod("sendChatAction", sendChatAction),
		newMethod("editMessageText", editMessageText),
		newMethod("editMessageReplyMarkup", editMessageReplyMarkup),
		newMethod("deleteMessage", deleteMessage),
		newMethod("answerCallbackQuery", answerCallbackQuery),

		// Files and other content.
		newMethod("sendPhoto", sendFile(kindPhoto)),
		newMethod("sendVideo", sendFile(kindVideo)),
		newMethod("sendAnimation", sendFile(kindAnimation)),
		newMethod("sendAudio", sendFile(kindAudio)),
		newMethod("sendVoice", sendFile(kindVoice)),
		newMethod("sendDocument", sendFile(kindDocument)),
		newMethod("sendSticker", sendFile(kindSticker)),
		newMethod("sendMediaGroup", sendMediaGroup),
		newMethod("sendLocation", sendLocation),
		newMethod("sendPoll", sendPoll),
		newMethod("stopPoll", stopPoll),
		newMethod("editMessageCaption", editMessageCaption),
		newMethod("setMessageReaction", setMessageReaction),
		newMethod("forwardMessage", forwardMessage),
		newMethod("copyMessage", copyMessage),
		newMethod("getFile", getFile),
		newMethod("getUserProfilePhotos", getUserProfilePhotos),

		// Chats and their members.
		newMethod("getChat", getChat),
		newMethod("leaveChat", leaveChat),
		newMethod("pinChatMessage", pinChatMessage),
		newMethod("unpinChatMessage", unpinChatMessage),
		newMethod("getChatMember", getChatMember),
		newMethod("getChatAdministrators", getChatAdministrators),
		newMethod("getChatMemberCount", getChatMemberCount),
		newMethod("banChatMember", banChatMember),
		newMethod("unbanChatMember", unbanChatMember),
		newMethod("restrictChatMember", restrictChatMember),
		newMethod("createChatInviteLink", createChatInviteLink),
		newMethod("revokeChatInviteLink", revokeChatInviteLink),
		newMethod("approveChatJoinRequest", approveChatJoinRequest),
		newMethod("declineChatJoinRequest", declineChatJoinRequest),

		// Inline mode and drafts.
		newMethod("answerInlineQuery", answerInlineQuery),
		newMethod("sendMessageDraft", sendMessageDraft),

		// Payments.
		newMethod("sendInvoice", sendInvoice),
		newMethod("answerShippingQuery", answerShippingQuery),
		newMethod("answerPreCheckoutQuery", answerPreCheckoutQuery),
	}
}

// Methods returns the names of the supported methods.
func Methods() (names []string) {
	for _, m := range listMethods() {
		names = append(names, m.name)
	}
	return names
}

// A method is a method of the Bot API.
type method struct {
	name string
	run  func(*request, *form) (result any, err error)
}

// newMethod binds a name to a handler. Params is a struct that form.decode can fill, and Result is encoded
// as JSON.
func newMethod[Params, Result any](name string, handle func(*request, *Params) (Result, error)) *method {
	return &method{name, func(r *request, f *form) (any, error) {
		var p Params
		if err := f.decode(&p); err != nil {
			return nil, err
		}
		f.values = nil // A long poll must not keep a large body in memory.
		return handle(r, &p)
	}}
}

func methodsByName() map[string]*method {
	byName := map[string]*method{}
	for _, m := range listMethods() {
		byName[strings.ToLower(m.name)] = m
	}
	// Telegram still accepts these old names.
	byName["kickchatmember"] = byName["banchatmember"]
	byName["getchatmemberscount"] = byName["getchatmembercount"]
	return byName
}

// noParams is the parameter struct of a method without parameters.
type noParams struct{}

func getMe(r *request, _ *noParams) (*Me, error) {
	settings := r.bot.Info.GetSettings()
	return &Me{User: r.bot.user(), CanJoinGroups: true, CanReadAllGroupMessages: settings.GetReadsMessages(), SupportsInlineQueries: settings.GetInline()}, nil
}

// endSession implements logOut and close, which move a bot between Telegram's servers. Kith keeps no
// session for a bot, so there is nothing to end.
func endSession(*request, *noParams) (bool, error) { return true, nil }
