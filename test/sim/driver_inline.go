package sim

import "kith.example/actors/pb"

// planInlineQuery plans a user who allows an inline bot, sends it a query, and sometimes revokes the consent.
func (d *driver) planInlineQuery() {
	bot, user, chat := d.planBot()
	d.planOwn(user, &pb.AllowInlineBotRequest{BotId: bot.User})
	d.pause()
	d.planOwn(user, &pb.StartInlineQueryRequest{QueryId: "1", Query: &pb.InlineQueryRequest{BotId: bot.User, ConversationId: chat, Query: "cats"}})
	d.planOwn(user, &pb.ListInlineBotsRequest{})
	if d.oneIn(2) {
		d.planOwn(user, &pb.RevokeInlineBotRequest{BotId: bot.User})
	}
}
