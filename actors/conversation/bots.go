package conversation

import (
	"slices"
	"strings"
	"unicode"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxBots limits the bots in a conversation, as in Telegram. A message can cost one tell for each.
const maxBots = 20

// BotReadsMessages reports whether m is a bot that sees all new messages from users. A bot in a channel must
// be an admin, because the other subscribers are hidden. Such a bot bypasses EgressFilter, because a moderator bot
// that spammers can opt out of is useless.
func BotReadsMessages(v entity.Viewer, m *pb.Member) bool {
	if !entity.IsBot(m.GetUserId()) || !isCurrent(m) {
		return false
	}
	return Of(v).Type == pb.Conversation_DIRECT || m.Role >= pb.Role_ADMIN || m.ReadsMessages && !HidesMembers(v)
}

// botSees implements privacy mode. It reports whether a bot may see a message from its time as a member.
// See https://core.telegram.org/bots/features#privacy-mode.
func botSees(v entity.Viewer, bot *pb.Member, seq uint64, author string, sent *pb.MessageSent) bool {
	return botSeesMessage(v, bot.UserId, botReadsAll(v, bot, seq), author, sent)
}

// botReadsAll reports whether privacy mode was off for a bot at seq, and still is. A promotion does not reveal
// earlier messages, which were written while the member list said that the bot had no access.
func botReadsAll(v entity.Viewer, bot *pb.Member, seq uint64) bool {
	return seq > max(bot.Since, bot.ReadsAfter) && BotReadsMessages(v, bot)
}

func botSeesMessage(v entity.Viewer, botID string, readsAll bool, author string, sent *pb.MessageSent) bool {
	switch {
	case author == botID:
		return true
	case entity.IsAutomated(author), sent.Content.GetImage().GetOnce(), sent.Content.GetCall() != nil:
		return false
	case readsAll:
		return true
	case HidesMembers(v):
		return false
	}
	return sent.ViaBot == botID || isCommandFor(botID, PlainText(sent.Content)) || RepliedAuthor(v, sent) == botID
}

// isCommandFor reports whether the first word of text is a command for all bots, such as "/start", or for
// this bot, such as "/start@shop_bot".
func isCommandFor(botID, text string) bool {
	word, hasSlash := strings.CutPrefix(text, "/")
	if end := strings.IndexFunc(word, unicode.IsSpace); end >= 0 {
		word = word[:end]
	}
	name, username, isAddressed := strings.Cut(word, "@")
	return hasSlash && IsCommandName(strings.ToLower(name)) && (!isAddressed || strings.EqualFold(username, entity.BotUsername(botID)))
}

// IsCommandName reports whether name consists of one or more lowercase ASCII letters, digits and underscores.
func IsCommandName(name string) bool {
	return name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

// RepliedAuthor returns the author of the message that sent replies to, or "".
func RepliedAuthor(v entity.Viewer, sent *pb.MessageSent) string {
	if sent.ReplyTo == 0 {
		return ""
	}
	if replied := v.Event(sent.ReplyTo); replied != nil {
		return replied.By
	}
	return ""
}

// botScope applies privacy mode to all of a bot's reads. Unlike a user, a bot loses all access when it leaves.
func botScope(v *entity.View, bot *pb.Member) entity.ReadScope {
	if !isCurrent(bot) {
		return entity.ReadScope{}
	}
	return entity.ReadScope{Intervals: bot.Readable, Since: bot.Since, Hidden: func(seq uint64) bool {
		e := v.Event(seq)
		return isMessage(e) && !botSees(v, bot, seq, e.By, e.Body.(*pb.MessageSent))
	}}
}

// HasStartedBot reports whether the user of a direct conversation has written to the bot. Until then, the
// bot cannot detect the conversation.
func HasStartedBot(v entity.Viewer, user *pb.Member) bool {
	marker, _ := Markers.Get(v, pb.ReadMarkerKey{Member: user.GetNumber()})
	return marker.GetWrote() != 0
}

// requireBotAccess returns an error if the user of a direct conversation has not started the bot or has
// blocked it. Unlike users, bots learn of blocks, so that they stop sending.
func requireBotAccess(v entity.Viewer, bot *pb.Member) error {
	switch user := Peer(v, bot); {
	case Of(v).Type != pb.Conversation_DIRECT:
		return nil
	case !HasStartedBot(v, user):
		return ErrNotFound
	case !isCurrent(user):
		return errBotBlocked
	}
	return nil
}

// CurrentBots returns the bots that are current members. They are listed in the row that every command already
// loads, so a chat without bots does no extra work.
func CurrentBots(v entity.Viewer) (bots []*pb.Member) {
	for _, number := range Of(v).GetBots() {
		m, _ := Members.Get(v, pb.MemberKey{User: number})
		bots = append(bots, m)
	}
	return bots
}

// addBot records in info that a bot becomes a member, or returns an error if it cannot.
func addBot(info *pb.Conversation, number uint64) error {
	switch {
	case info.Encrypted:
		return ErrEncryptedChatUnsupported
	case info.Type != pb.Conversation_DIRECT && info.Type != pb.Conversation_GROUP && info.Type != pb.Conversation_CHANNEL:
		return errBotRequiresChat
	case len(info.Bots) >= maxBots:
		return errTooManyBotsInChat.With(maxBots)
	}
	info.Bots = append(info.Bots, number)
	return nil
}

// removeBot is the inverse of addBot. It does nothing for other members.
func removeBot(info *pb.Conversation, number uint64) {
	info.Bots = slices.DeleteFunc(info.Bots, func(n uint64) bool { return n == number })
}

// copyBotSettings stores the privacy mode of the bots among the new members, so that a bot's owner cannot
// gain access to a group by changing the setting later.
func copyBotSettings(tx *entity.Tx, users []string) error {
	var asks []*pb.GetBotRequest
	for _, id := range users {
		if entity.IsBot(id) {
			asks = append(asks, &pb.GetBotRequest{BotId: id})
		}
	}
	for i, answer := range entity.AskAll[*pb.GetBotResponse](tx, asks) {
		if answer.Err != nil {
			return answer.Err
		}
		key := memberKey(tx, asks[i].BotId)
		m := Members.Edit(tx, key)
		m.ReadsMessages = answer.Reply.Bot.Settings.ReadsMessages
		putMember(tx, key, m)
	}
	return nil
}
