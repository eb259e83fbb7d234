package demo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-telegram/bot"
	"github.com/go-telegram/bot/models"

	"kith.example/actors/pb"
)

// ferryBot demonstrates commands, both kinds of keyboards, edits and inline mode.
var ferryBot = demoBot{
	username: "ferry_bot",
	settings: &pb.BotSettings{Name: "Ferry Times", Inline: true,
		Description: "Timetables and fares for the ferries from the harbor. Type @ferry_bot in any chat to share a timetable."},
	commands: []models.BotCommand{
		{Command: "routes", Description: "Choose a destination"},
		{Command: "keyboard", Description: "Show destination shortcuts"},
		{Command: "hide", Description: "Remove the shortcuts"},
	},
	handle: handleFerryUpdate,
}

type ferryRoute struct{ name, departures, fare string }

var ferryRoutes = []ferryRoute{
	{"Central", "07:10, 09:30, 12:15, 17:45, 21:00", "$4.50"},
	{"Lighthouse", "10:00, 14:00, 16:30", "$3.00"},
	{"North Cove", "08:20, 13:20, 18:20", "$2.50"},
}

const ferryMenuText = "<b>Where would you like to go?</b>\nUse /keyboard for shortcuts, or /routes to see this menu again."

func handleFerryUpdate(ctx context.Context, api *bot.Bot, u *models.Update) error {
	switch {
	case u.InlineQuery != nil:
		return searchRoutes(ctx, api, u.InlineQuery)
	case u.CallbackQuery != nil:
		return pressFerryButton(ctx, api, u.CallbackQuery)
	case u.Message == nil:
		return nil
	}
	switch route, isRoute := findRoute(u.Message.Text); {
	case isRoute:
		return sendHTML(ctx, api, u.Message, route.timetable(), route.buttons())
	case commandOf(u.Message) == "/keyboard":
		return sendHTML(ctx, api, u.Message, "Choose a destination below. Use /hide to remove the shortcuts.", ferryShortcuts())
	case commandOf(u.Message) == "/hide":
		return sendHTML(ctx, api, u.Message, "Shortcuts removed.", models.ReplyKeyboardRemove{RemoveKeyboard: true})
	case expectsAnswer(u.Message):
		return sendHTML(ctx, api, u.Message, ferryMenuText, ferryMenu())
	}
	return nil
}

func searchRoutes(ctx context.Context, api *bot.Bot, q *models.InlineQuery) error {
	results := []models.InlineQueryResult{}
	for _, r := range ferryRoutes {
		if strings.Contains(strings.ToLower(r.name), strings.ToLower(strings.TrimSpace(q.Query))) {
			results = append(results, &models.InlineQueryResultArticle{ID: r.name, Title: r.name, Description: r.departures,
				InputMessageContent: &models.InputTextMessageContent{MessageText: r.timetable(), ParseMode: models.ParseModeHTML}})
		}
	}
	_, err := api.AnswerInlineQuery(ctx, &bot.AnswerInlineQueryParams{InlineQueryID: q.ID, Results: results})
	return err
}

// pressFerryButton handles the callback data "menu", "route:NAME" and "fare:NAME".
func pressFerryButton(ctx context.Context, api *bot.Bot, q *models.CallbackQuery) error {
	action, name, _ := strings.Cut(q.Data, ":")
	route, _ := findRoute(name)
	answer := &bot.AnswerCallbackQueryParams{CallbackQueryID: q.ID}
	var editErr error
	if action == "fare" {
		answer.Text = fmt.Sprintf("A ticket to %s costs %s. Kayaks ride free.", route.name, route.fare)
		answer.ShowAlert = true
	} else if m := q.Message.Message; m != nil {
		edit := &bot.EditMessageTextParams{ChatID: m.Chat.ID, MessageID: m.ID, ParseMode: models.ParseModeHTML, Text: ferryMenuText, ReplyMarkup: ferryMenu()}
		if action == "route" {
			edit.Text = route.timetable()
			edit.ReplyMarkup = route.buttons()
		}
		_, editErr = api.EditMessageText(ctx, edit)
	}
	_, err := api.AnswerCallbackQuery(ctx, answer)
	return errors.Join(editErr, err)
}

func findRoute(name string) (ferryRoute, bool) {
	i := slices.IndexFunc(ferryRoutes, func(r ferryRoute) bool { return strings.EqualFold(r.name, name) })
	if i < 0 {
		return ferryRoute{}, false
	}
	return ferryRoutes[i], true
}

func ferryMenu() (menu models.InlineKeyboardMarkup) {
	for _, r := range ferryRoutes {
		menu.InlineKeyboard = append(menu.InlineKeyboard, []models.InlineKeyboardButton{{Text: r.name, CallbackData: "route:" + r.name}})
	}
	return menu
}

func ferryShortcuts() models.ReplyKeyboardMarkup {
	var row []models.KeyboardButton
	for _, r := range ferryRoutes {
		row = append(row, models.KeyboardButton{Text: r.name})
	}
	return models.ReplyKeyboardMarkup{Keyboard: [][]models.KeyboardButton{row}, InputFieldPlaceholder: "Where to?"}
}

func (r ferryRoute) timetable() string {
	return fmt.Sprintf("<b>Harbor → %s</b>\nDaily at %s", r.name, r.departures)
}

func (r ferryRoute) buttons() models.InlineKeyboardMarkup {
	return models.InlineKeyboardMarkup{InlineKeyboard: [][]models.InlineKeyboardButton{
		{{Text: "Fare", CallbackData: "fare:" + r.name}, {Text: "Copy times", CopyText: &models.CopyTextButton{Text: r.departures}}},
		{{Text: "‹ All routes", CallbackData: "menu"}, {Text: "Share", SwitchInlineQuery: new(r.name)}},
	}}
}
