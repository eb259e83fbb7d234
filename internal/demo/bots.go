package demo

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/go-telegram/bot"
	"github.com/go-telegram/bot/models"

	"kith.example/actors/pb"
)

// botOwner is the resident who owns the demo's bots.
const botOwner = "tomas"

// A demoBot is a stateless bot that uses the public Bot API through an unmodified Telegram library.
type demoBot struct {
	username string
	settings *pb.BotSettings
	commands []models.BotCommand
	handle   func(context.Context, *bot.Bot, *models.Update) error
}

// setUpBots connects the demo's bots, unless the tenant has bots turned off.
func (t *Town) setUpBots(ctx context.Context) error {
	owned := &pb.ListBotsResponse{}
	if err := t.call(ctx, botOwner, "Bots.List", &pb.ListBotsRequest{}, owned); err != nil || !owned.Enabled {
		return err
	}
	for _, b := range []demoBot{shopBot, ferryBot} {
		token, err := t.botToken(ctx, b, owned.Bots)
		if err != nil {
			return err
		}
		api, err := bot.New(token, bot.WithServerURL(t.HTTP), bot.WithSkipGetMe(), bot.WithNotAsyncHandlers(),
			bot.WithErrorsHandler(func(error) {}), // Polls fail while a node stops, and the library retries them.
			bot.WithDefaultHandler(func(ctx context.Context, api *bot.Bot, u *models.Update) {
				t.report(ctx, b.handle(ctx, api, u))
			}))
		if err != nil {
			return err
		}
		if _, err := api.SetMyCommands(ctx, &bot.SetMyCommandsParams{Commands: b.commands}); err != nil {
			return err
		}
		t.bots = append(t.bots, api)
	}
	return nil
}

// botToken creates a bot and adds it to the visitors' chat lists. If the bot exists, botToken rotates its
// token instead, because the demo does not store tokens.
func (t *Town) botToken(ctx context.Context, b demoBot, owned []*pb.BotInfo) (string, error) {
	owner := t.people[botOwner]
	if i := slices.IndexFunc(owned, func(info *pb.BotInfo) bool { return info.Username == b.username }); i >= 0 {
		rotated := &pb.RotateBotTokenResponse{}
		err := t.callHTTP(ctx, owner, "BotTokens.Rotate", &pb.RotateBotTokenRequest{BotId: owned[i].BotId}, rotated)
		return rotated.Token, err
	}
	created := &pb.CreateBotResponse{}
	if err := t.callHTTP(ctx, owner, "BotTokens.CreateBot", &pb.CreateBotRequest{Username: b.username, Settings: b.settings}, created); err != nil {
		return "", err
	}
	return created.Token, forEachParallel(t.Script.People, func(p *Person) error {
		if !p.Visitor {
			return nil
		}
		return t.call(ctx, p.ID, "Directs.Open", &pb.OpenDirectRequest{UserId: created.Bot.BotId}, &pb.OpenDirectResponse{})
	})
}

// startBots runs the bots until ctx is canceled. It returns a function that waits for them to stop.
func (t *Town) startBots(ctx context.Context) (wait func()) {
	var running sync.WaitGroup
	for _, api := range t.bots {
		running.Go(func() { api.Start(ctx) })
	}
	return running.Wait
}

// commandOf returns the command that starts a message, such as "/help", or "".
func commandOf(m *models.Message) string {
	if !strings.HasPrefix(m.Text, "/") {
		return ""
	}
	command, _, _ := strings.Cut(strings.Fields(m.Text)[0], "@")
	return command
}

// expectsAnswer reports whether a bot should answer a message. In groups, the bots answer only commands.
func expectsAnswer(m *models.Message) bool {
	return m != nil && m.ViaBot == nil && (m.Chat.Type == models.ChatTypePrivate || commandOf(m) != "")
}

// sendHTML sends a formatted message to the chat of m. markup may be nil.
func sendHTML(ctx context.Context, api *bot.Bot, m *models.Message, text string, markup models.ReplyMarkup) error {
	_, err := api.SendMessage(ctx, &bot.SendMessageParams{ChatID: m.Chat.ID, Text: text, ParseMode: models.ParseModeHTML, ReplyMarkup: markup})
	return err
}
