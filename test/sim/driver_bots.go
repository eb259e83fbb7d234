package sim

import (
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planBot plans a new bot, and a direct conversation in which its owner has started it. Both accounts are
// new, because the oracle does not model privacy mode. If no call is lost, the next message has seq 3.
func (d *driver) planBot() (bot, owner entity.Caller, chat uint64) {
	tenant, _ := d.w.core.Tenant("east")
	d.nonce++
	username := fmt.Sprint("shop", d.nonce, "_bot")
	owner = entity.UserCaller(tenant, fmt.Sprint("developer", d.nonce), "phone")
	bot = entity.BotCaller(tenant, entity.BotPrefix+username, "")
	d.planOwn(entity.KeyCaller(tenant, "shop", ""), &pb.CreateUserRequest{UserId: owner.User})
	d.pause()
	d.planOwn(owner, &pb.RegisterBotRequest{Username: username, OwnerId: owner.User, Settings: &pb.BotSettings{Name: "Shop", Inline: true}})
	d.pause()
	open := d.ownCall(owner, &pb.OpenDirectRequest{UserId: bot.User})
	d.planned = append(d.planned, open)
	d.planOwn(owner, &pb.SendRequest{ConversationId: open.To.ID, Content: pb.TextContent("/start")})
	d.pause()
	return bot, owner, open.To.ID
}

// planBotChat plans a bot that shows both kinds of keyboard, and is deleted if erasures are being simulated.
func (d *driver) planBotChat() {
	bot, owner, chat := d.planBot()
	sendKeyboard := func(kind pb.ReplyMarkup_Kind, button *pb.KeyboardButton) {
		markup := &pb.ReplyMarkup{Kind: kind, Rows: []*pb.KeyboardRow{{Buttons: []*pb.KeyboardButton{button}}}}
		d.planOwn(bot, &pb.SendRequest{ConversationId: chat, Content: pb.TextContent("Choose"), Markup: markup})
	}
	sendKeyboard(pb.ReplyMarkup_INLINE_KEYBOARD, &pb.KeyboardButton{Text: "Yes", Action: &pb.KeyboardButton_CallbackData{CallbackData: "yes"}})
	sendKeyboard(pb.ReplyMarkup_REPLY_KEYBOARD, &pb.KeyboardButton{Text: "Help"})
	d.planOwn(bot, &pb.SetBotCommandsRequest{Commands: []*pb.BotCommand{{Command: "help", Description: "Help"}}})
	d.planOwn(bot, &pb.PollBotUpdatesRequest{Offset: 2})
	d.planOwn(bot, &pb.SetBotWebhookRequest{Webhook: &pb.BotWebhook{Url: "https://example.com/hook", MaxConnections: 1}})
	d.planOwn(bot, &pb.SetBotWebhookRequest{})
	d.planOwn(owner, &pb.PressButtonRequest{ConversationId: chat, Seq: 3, Data: "yes"})
	d.planOwn(owner, &pb.DisclosedMessagesRequest{ConversationId: chat, BotId: bot.User})
	d.planOwn(owner, &pb.ChangeBotRequest{BotId: bot.User, Settings: &pb.BotSettings{Name: "Store"}})
	d.planOwn(owner, &pb.GetBotRequest{BotId: bot.User})
	d.pause()
	if d.w.check.oracleOff { // The oracle does not model erasure.
		d.planOwn(owner, &pb.DeleteBotRequest{BotId: bot.User})
	}
}
