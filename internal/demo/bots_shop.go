package demo

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-telegram/bot"
	"github.com/go-telegram/bot/models"

	"kith.example/actors/pb"
)

// shopBot demonstrates payments. It has no provider account, so `kith dev` uses the fake provider.
var shopBot = demoBot{
	username: "shop_bot",
	settings: &pb.BotSettings{Name: "Quayside Shop", Description: "Buy the regatta T-shirt with a test card. This is a demo: nothing is charged or shipped."},
	commands: []models.BotCommand{{Command: "buy", Description: "Buy a T-shirt"}},
	handle:   handleShopUpdate,
}

const shopMenuText = "👕 <b>Regatta T-shirt, $19.00</b>\nChoose a size, then pay with the test card <code>4242 4242 4242 4242</code>."

var (
	shirtSizes = models.InlineKeyboardMarkup{InlineKeyboard: [][]models.InlineKeyboardButton{{
		{Text: "S", CallbackData: "S"}, {Text: "M", CallbackData: "M"}, {Text: "L", CallbackData: "L"}, {Text: "XL", CallbackData: "XL"},
	}}}
	shippingOptions = []models.ShippingOption{
		{ID: "standard", Title: "Standard, 5 days", Prices: []models.LabeledPrice{{Label: "Shipping", Amount: 400}}},
		{ID: "express", Title: "Express, next day", Prices: []models.LabeledPrice{{Label: "Shipping", Amount: 900}}},
	}
)

func handleShopUpdate(ctx context.Context, api *bot.Bot, u *models.Update) (err error) {
	switch m := u.Message; {
	case u.CallbackQuery != nil && u.CallbackQuery.Message.Message != nil:
		err = sendShirtInvoice(ctx, api, u.CallbackQuery)
	case u.ShippingQuery != nil:
		_, err = api.AnswerShippingQuery(ctx, &bot.AnswerShippingQueryParams{ShippingQueryID: u.ShippingQuery.ID, OK: true, ShippingOptions: shippingOptions})
	case u.PreCheckoutQuery != nil:
		_, err = api.AnswerPreCheckoutQuery(ctx, &bot.AnswerPreCheckoutQueryParams{PreCheckoutQueryID: u.PreCheckoutQuery.ID, OK: true})
	case m != nil && m.SuccessfulPayment != nil:
		err = sendHTML(
			ctx,
			api,
			m,
			fmt.Sprintf("Thank you for ordering a T-shirt in size %s! Use /buy to order another.",
				m.SuccessfulPayment.InvoicePayload),
			nil,
		)
	case expectsAnswer(m):
		err = sendHTML(ctx, api, m, shopMenuText, shirtSizes)
	}
	return err
}

// sendShirtInvoice sends an invoice for the size in the callback data.
func sendShirtInvoice(ctx context.Context, api *bot.Bot, q *models.CallbackQuery) error {
	_, sendErr := api.SendInvoice(ctx, &bot.SendInvoiceParams{
		ChatID: q.Message.Message.Chat.ID, Payload: q.Data, ProviderToken: "TEST",
		Title: "Regatta T-shirt, size " + q.Data, Description: "Navy cotton, with the lighthouse on the back.",
		Currency: "USD", Prices: []models.LabeledPrice{{Label: "T-shirt", Amount: 1900}},
		NeedName: true, NeedShippingAddress: true, IsFlexible: true,
	})
	_, err := api.AnswerCallbackQuery(ctx, &bot.AnswerCallbackQueryParams{CallbackQueryID: q.ID})
	return errors.Join(sendErr, err)
}
