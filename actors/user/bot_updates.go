package user

import (
	"cmp"

	"kith.example/actors/pb"
)

const (
	// MaxBotUpdates is the most updates that BotUpdates.Read returns, and Telegram's limit for getUpdates.
	MaxBotUpdates = 100
	// BotQueueWindow limits the updates that BotUpdates.Read examines to half of the lowest step_reads.
	BotQueueWindow = 1000
)

// BotUpdateChat returns the key within which a webhook receives updates in order. Inline and payment queries use
// their sender, because they would expire behind a chat's backlog.
func BotUpdateChat(u *pb.BotUpdate) uint64 {
	switch u.Kind {
	case pb.BotUpdate_INLINE_QUERY, pb.BotUpdate_SHIPPING_QUERY, pb.BotUpdate_PRE_CHECKOUT_QUERY:
		return u.User
	}
	return cmp.Or(u.ConversationId, u.User)
}
