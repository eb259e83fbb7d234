package server

import (
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

// botHandlers returns the endpoints of `kith bot`, keyed by path under /admin/.
func (o Operator) botHandlers() map[string]httpapi.ConsoleHandler {
	return map[string]httpapi.ConsoleHandler{
		"bots":          httpapi.JSONHandler(o.listBots),
		"bots/create":   httpapi.JSONHandler(o.createBot),
		"bots/token":    httpapi.JSONHandler(o.rotateBotToken),
		"bots/payments": httpapi.JSONHandler(o.setBotPayments),
		"bots/delete":   httpapi.JSONHandler(o.deleteBot),
	}
}

// botManager returns the caller that can manage all bots of a tenant.
func (o Operator) botManager(tenant string) (entity.Caller, error) {
	t, err := o.tenantNamed(tenant)
	if err != nil {
		return entity.Caller{}, err
	}
	return entity.KeyCaller(t.Number, "operator", ""), nil
}

func (o Operator) listBots(_ string, req httpapi.BotsRequest) (page httpapi.BotPage, err error) {
	manager, err := o.botManager(req.Tenant)
	if err != nil {
		return page, err
	}
	found, err := operatorCall[*pb.ListAllBotsResponse](o, manager, &pb.ListAllBotsRequest{Cursor: req.Cursor})
	page = httpapi.BotPage{Bots: []httpapi.Bot{}, Cursor: found.GetCursor()}
	for _, b := range found.GetBots() {
		settings := b.Info.Settings
		page.Bots = append(page.Bots, httpapi.Bot{BotIdentity: botIdentity(manager.Tenant, b.Info, ""), BotOptions: httpapi.BotOptions{
			Name: settings.GetName(), Owner: b.OwnerId, ReadsMessages: settings.GetReadsMessages(), Inline: settings.GetInline(), InsecureURLs: b.InsecureUrls,
		}})
	}
	return page, err
}

func (o Operator) createBot(operator string, req httpapi.CreateBotRequest) (none httpapi.BotIdentity, err error) {
	manager, err := o.botManager(req.Tenant)
	if err != nil {
		return none, err
	}
	if username, ok := strings.CutPrefix(req.Owner, "@"); ok {
		found, err := operatorCall[*pb.FindNameResponse](o, manager, &pb.FindNameRequest{Username: username})
		if err != nil {
			return none, err
		}
		req.Owner = found.UserId
	}
	username := strings.TrimPrefix(req.Username, "@")
	if err := o.record(manager.Tenant, httpapi.OperatorAction{Operator: operator, Action: "bot.create", User: req.Owner, Detail: username}); err != nil {
		return none, err
	}
	created, err := o.Bots.CreateBot(manager, &pb.RegisterBotRequest{
		Username: username, OwnerId: req.Owner, InsecureUrls: req.InsecureURLs,
		Settings: &pb.BotSettings{Name: req.Name, ReadsMessages: req.ReadsMessages, Inline: req.Inline},
	})
	return botIdentity(manager.Tenant, created.GetBot(), created.GetToken()), err
}

func (o Operator) rotateBotToken(operator string, req httpapi.BotRequest) (none httpapi.BotIdentity, err error) {
	manager, bot, err := o.beginBotAction(operator, "bot.token", req)
	if err != nil {
		return none, err
	}
	token, err := o.Bots.RotateToken(manager, bot.BotId)
	return botIdentity(manager.Tenant, bot, token), err
}

func (o Operator) setBotPayments(operator string, req httpapi.BotPaymentsRequest) (none httpapi.BotPayments, err error) {
	manager, bot, err := o.beginBotAction(operator, "bot.payments", req.BotRequest)
	if err != nil {
		return none, err
	}
	info, err := operatorCall[*pb.PaymentProviderInfo](o, manager, &pb.SetPaymentProviderRequest{
		BotId:         bot.BotId,
		Key:           req.Key,
		WebhookSecret: req.WebhookSecret,
	})
	return httpapi.BotPayments{ProviderToken: info.GetToken(), WebhookURL: o.baseURL(manager.Tenant) + info.GetWebhookPath()}, err
}

func (o Operator) deleteBot(operator string, req httpapi.BotRequest) (none httpapi.BotIdentity, err error) {
	manager, bot, err := o.beginBotAction(operator, "bot.delete", req)
	if err != nil {
		return none, err
	}
	_, err = operatorCall[*pb.DeleteBotResponse](o, manager, &pb.DeleteBotRequest{BotId: bot.BotId})
	return botIdentity(manager.Tenant, bot, ""), err
}

// beginBotAction finds a bot, and records the action in the audit log, where the bot's owner can see it.
func (o Operator) beginBotAction(operator, action string, req httpapi.BotRequest) (manager entity.Caller, bot *pb.BotInfo, err error) {
	if manager, err = o.botManager(req.Tenant); err != nil {
		return manager, nil, err
	}
	found, err := operatorCall[*pb.FindNameResponse](o, manager, &pb.FindNameRequest{Username: strings.TrimPrefix(req.Username, "@")})
	if err != nil {
		return manager, nil, err
	}
	loaded, err := operatorCall[*pb.LoadBotResponse](o, manager, &pb.LoadBotRequest{Bot: entity.UserNumber(manager.Tenant, found.UserId)})
	if err != nil {
		return manager, nil, err
	}
	bot = loaded.Bot.Info
	return manager, bot, o.record(manager.Tenant, httpapi.OperatorAction{Operator: operator, Action: action, User: loaded.Bot.OwnerId, Detail: bot.Username})
}

func botIdentity(t entity.Tenant, bot *pb.BotInfo, token string) httpapi.BotIdentity {
	return httpapi.BotIdentity{Token: token, ID: entity.UserNumber(t, bot.GetBotId()), UserID: bot.GetBotId(), Username: bot.GetUsername()}
}
