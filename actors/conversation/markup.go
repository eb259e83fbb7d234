package conversation

import (
	"cmp"
	"iter"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Limits of a keyboard. They follow the Telegram Bot API.
const (
	maxButtons           = 100
	maxButtonsPerRow     = 12
	maxCallbackDataBytes = 64
	maxPlaceholderChars  = 64
	maxMarkupBytes       = 10 << 10
)

// AcceptMarkup validates a bot's keyboard for a message from the caller, and returns a copy that names the
// bot. It returns nil if markup is nil or is a keyboard without buttons.
func AcceptMarkup(v entity.Viewer, markup *pb.ReplyMarkup, botID string) (*pb.ReplyMarkup, error) {
	if markup == nil {
		return nil, nil
	}
	if !entity.IsBot(botID) {
		return nil, entity.ErrFieldInvalid.With("markup", "can be set only by bots")
	}
	markup = markup.CloneVT()
	markup.BotId = botID
	markup.Rows = slices.DeleteFunc(markup.Rows, func(row *pb.KeyboardRow) bool { return len(row.GetButtons()) == 0 })
	switch isKeyboard := markup.Kind == pb.ReplyMarkup_INLINE_KEYBOARD || markup.Kind == pb.ReplyMarkup_REPLY_KEYBOARD; {
	case isKeyboard && len(markup.Rows) == 0:
		return nil, nil
	case markup.Kind == 0 || !isKeyboard && len(markup.Rows) > 0:
		return nil, entity.ErrFieldInvalid.With("markup.kind", "must be a keyboard")
	case markup.Kind != pb.ReplyMarkup_INLINE_KEYBOARD && HidesMembers(v):
		return nil, ErrInlineKeyboardRequired
	}
	return markup, cmp.Or(ValidateTextField("markup.placeholder", markup.Placeholder, maxPlaceholderChars), validateButtons(v, markup))
}

// Buttons yields all buttons of a keyboard, which may be nil.
func Buttons(markup *pb.ReplyMarkup) iter.Seq[*pb.KeyboardButton] {
	return func(yield func(*pb.KeyboardButton) bool) {
		for _, row := range markup.GetRows() {
			for _, button := range row.Buttons {
				if !yield(button) {
					return
				}
			}
		}
	}
}

func validateButtons(v entity.Viewer, markup *pb.ReplyMarkup) error {
	buttons := slices.Collect(Buttons(markup))
	tooWide := slices.ContainsFunc(markup.Rows, func(row *pb.KeyboardRow) bool { return len(row.Buttons) > maxButtonsPerRow })
	if tooWide || len(buttons) > maxButtons || validateSize(markup, maxMarkupBytes) != nil {
		return errKeyboardTooLarge
	}
	for _, button := range buttons {
		if err := validateButton(v, markup.Kind, button); err != nil {
			return err
		}
	}
	return nil
}

func validateButton(v entity.Viewer, kind pb.ReplyMarkup_Kind, button *pb.KeyboardButton) error {
	isRequest := button.GetRequestContact() || button.GetRequestLocation()
	switch {
	case button.GetText() == "":
		return entity.ErrFieldRequired.With("button.text")
	case (kind == pb.ReplyMarkup_REPLY_KEYBOARD) != (isRequest || button.Action == nil):
		return entity.ErrFieldInvalid.With("button.action", "does not fit this kind of keyboard")
	case isRequest && Of(v).GetType() != pb.Conversation_DIRECT:
		return entity.ErrFieldInvalid.With("button.action", "can request a phone number or location only in a private chat")
	}
	switch action := button.Action.(type) {
	case *pb.KeyboardButton_CallbackData:
		if action.CallbackData == "" || len(action.CallbackData) > maxCallbackDataBytes {
			return errInvalidCallbackData.With(maxCallbackDataBytes)
		}
	case *pb.KeyboardButton_Url:
		return cmp.Or(ValidateURL("button.url", action.Url), RequireContent(v, pb.TextContent(action.Url)))
	}
	return nil
}
