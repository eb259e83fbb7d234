package botupdates

import (
	"slices"
	"strings"

	"kith.example/actors/pb"
)

// updateTypes returns the names that Telegram accepts in allowed_updates, including types that Kith never sends.
func updateTypes() []string {
	return []string{
		"message", "edited_message", "channel_post", "edited_channel_post", "business_connection", "business_message",
		"edited_business_message", "deleted_business_messages", "guest_message", "message_reaction", "message_reaction_count",
		"inline_query", "chosen_inline_result", "callback_query", "shipping_query", "pre_checkout_query", "purchased_paid_media",
		"poll", "poll_answer", "my_chat_member", "chat_member", "chat_join_request", "chat_boost", "removed_chat_boost", "managed_bot",
		"stopped_message_generation",
	}
}

// setAllowed applies allowed_updates unless it is nil, and reports whether q has changed. Like Telegram, it
// ignores case and unknown names.
func setAllowed(q *pb.BotQueue, allowed *pb.BotUpdateTypes) (changed bool) {
	if allowed == nil {
		return false
	}
	var known []string
	for _, name := range updateTypes() {
		if slices.ContainsFunc(allowed.Names, func(s string) bool { return strings.EqualFold(s, name) }) {
			known = append(known, name)
		}
	}
	changed = !slices.Equal(q.Allowed, known)
	q.Allowed = known
	return changed
}

// isAllowed reports whether the bot wants a kind of update. Apart from service messages, each kind is named
// after its Telegram update type.
func isAllowed(q *pb.BotQueue, kind pb.BotUpdate_Kind) bool {
	switch kind {
	case pb.BotUpdate_MEMBERS_JOINED, pb.BotUpdate_MEMBER_LEFT, pb.BotUpdate_SUCCESSFUL_PAYMENT:
		kind = pb.BotUpdate_MESSAGE
	}
	return len(q.Allowed) == 0 || slices.Contains(q.Allowed, strings.ToLower(kind.String()))
}
