package admin

import (
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/hostcall"
)

// botHandlers returns the endpoints of `kith bot`, keyed by path under /admin/.
func (o *Operator) botHandlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"bots":          adminapi.JSONHandler(o.listBots),
		"bots/create":   adminapi.JSONHandler(o.createBot),
		"bots/token":    adminapi.JSONHandler(o.rotateBotToken),
		"bots/payments": adminapi.JSONHandler(o.setBotPayments),
		"bots/delete":   adminapi.JSONHandler(o.deleteBot),
	}
}

// botManager returns the caller that can manage all bots of a tenant.
func (o *Operator) botManager(tenant string) (entity.Caller, error) {
	t, err := adminapi.FindTenant(o.Tenants, tenant)
	if err != nil {
		return entity.Caller{}, err
	}
	return entity.KeyCaller(t.Number, "operator", ""), nil
}

func (o *Operator) listBots(_ string, req adminapi.BotsRequest) (page adminapi.BotPage, err error) {
	manager, err := o.botManager(req.Tenant)
	if err != nil {
		return page, err
	}
	found, err := hostcall.Typed[*pb.ListAllBotsResponse](o.Host, manager, &pb.ListAllBotsRequest{Cursor: req.Cursor})
	page = adminapi.BotPage{Bots: []adminapi.Bot{}, Cursor: found.GetCursor()}
	for _, b := range found.GetBots() {
		settings := b.Info.Settings
		page.Bots = append(page.Bots, adminapi.Bot{BotIdentity: botIdentity(manager.Tenant, b.Info, ""), BotOptions: adminapi.BotOptions{
			Name: settings.GetName(), Owner: b.OwnerId, ReadsMessages: settings.GetReadsMessages(), Inline: settings.GetInline(), InsecureURLs: b.InsecureUrls,
		}})
	}
	return page, err
}

func (o *Operator) createBot(operator string, req adminapi.CreateBotRequest) (none adminapi.BotIdentity, err error) {
	manager, err := o.botManager(req.Tenant)
	if err != nil {
		return none, err
	}
	if username, ok := strings.CutPrefix(req.Owner, "@"); ok {
		found, err := hostcall.Typed[*pb.FindNameResponse](o.Host, manager, &pb.FindNameRequest{Username: username})
		if err != nil {
			return none, err
		}
		req.Owner = found.UserId
	}
	username := strings.TrimPrefix(req.Username, "@")
	entry := adminapi.OperatorAction{Operator: operator, Action: "bot.create", User: req.Owner, Detail: username}
	if err := o.Audit.RecordIn(manager.Tenant, entry); err != nil {
		return none, err
	}
	created, err := o.Bots.CreateBot(manager, &pb.RegisterBotRequest{
		Username: username, OwnerId: req.Owner, InsecureUrls: req.InsecureURLs,
		Settings: &pb.BotSettings{Name: req.Name, ReadsMessages: req.ReadsMessages, Inline: req.Inline},
	})
	return botIdentity(manager.Tenant, created.GetBot(), created.GetToken()), err
}

func (o *Operator) rotateBotToken(operator string, req adminapi.BotRequest) (none adminapi.BotIdentity, err error) {
	manager, bot, err := o.beginBotAction(operator, "bot.token", req)
	if err != nil {
		return none, err
	}
	token, err := o.Bots.RotateToken(manager, bot.BotId)
	return botIdentity(manager.Tenant, bot, token), err
}

func (o *Operator) setBotPayments(operator string, req adminapi.BotPaymentsRequest) (none adminapi.BotPayments, err error) {
	manager, bot, err := o.beginBotAction(operator, "bot.payments", req.BotRequest)
	if err != nil {
		return none, err
	}
	info, err := hostcall.Typed[*pb.PaymentProviderInfo](o.Host, manager, &pb.SetPaymentProviderRequest{
		BotId:         bot.BotId,
		Key:           req.Key,
		WebhookSecret: req.WebhookSecret,
	})
	return adminapi.BotPayments{ProviderToken: info.GetToken(), WebhookURL: o.BaseURL(manager.Tenant) + info.GetWebhookPath()}, err
}

func (o *Operator) deleteBot(operator string, req adminapi.BotRequest) (none adminapi.BotIdentity, err error) {
	manager, bot, err := o.beginBotAction(operator, "bot.delete", req)
	if err != nil {
		return none, err
	}
	_, err = hostcall.Typed[*pb.DeleteBotResponse](o.Host, manager, &pb.DeleteBotRequest{BotId: bot.BotId})
	return botIdentity(manager.Tenant, bot, ""), err
}

// beginBotAction finds a bot, and records the action in the audit log, where the bot's owner can see it.
func (o *Operator) beginBotAction(operator, action string, req adminapi.BotRequest) (manager entity.Caller, bot *pb.BotInfo, err error) {
	if manager, err = o.botManager(req.Tenant); err != nil {
		return manager, nil, err
	}
	found, err := hostcall.Typed[*pb.FindNameResponse](o.Host, manager, &pb.FindNameRequest{Username: strings.TrimPrefix(req.Username, "@")})
	if err != nil {
		return manager, nil, err
	}
	loaded, err := hostcall.Typed[*pb.LoadBotResponse](o.Host, manager, &pb.LoadBotRequest{Bot: entity.UserNumber(manager.Tenant, found.UserId)})
	if err != nil {
		return manager, nil, err
	}
	bot = loaded.Bot.Info
	entry := adminapi.OperatorAction{Operator: operator, Action: action, User: loaded.Bot.OwnerId, Detail: bot.Username}
	return manager, bot, o.Audit.RecordIn(manager.Tenant, entry)
}

func botIdentity(t entity.Tenant, bot *pb.BotInfo, token string) adminapi.BotIdentity {
	return adminapi.BotIdentity{Token: token, ID: entity.UserNumber(t, bot.GetBotId()), UserID: bot.GetBotId(), Username: bot.GetUsername()}
}
