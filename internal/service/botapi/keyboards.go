package botapi

import (
	"strings"

	"kith.example/actors/pb"
)

var errInlineKeyboardExpected = badRequest("inline keyboard expected")

// replyMarkup is the union of the four types of the reply_markup parameter.
type replyMarkup struct {
	InlineKeyboard        [][]button `json:"inline_keyboard"`
	Keyboard              [][]button `json:"keyboard"`
	RemoveKeyboard        bool       `json:"remove_keyboard"`
	ForceReply            bool       `json:"force_reply"`
	OneTimeKeyboard       bool       `json:"one_time_keyboard"`
	InputFieldPlaceholder string     `json:"input_field_placeholder"`
	Selective             bool       `json:"selective"`
}

// A button is the union of Telegram's InlineKeyboardButton and KeyboardButton. It can also be given as a
// string, which is its text.
type button struct {
	InlineKeyboardButton
	RequestContact  bool `json:"request_contact"`
	RequestLocation bool `json:"request_location"`

	// These actions are rejected, because the button would do something else than the bot expects.
	WebApp            any `json:"web_app"`
	LoginURL          any `json:"login_url"`
	CallbackGame      any `json:"callback_game"`
	ChosenChat        any `json:"switch_inline_query_chosen_chat"`
	RequestUsers      any `json:"request_users"`
	RequestChat       any `json:"request_chat"`
	RequestPoll       any `json:"request_poll"`
	RequestManagedBot any `json:"request_managed_bot"`
}

// native converts the markup. It returns nil if m is nil or empty.
func (m *replyMarkup) native() (out *pb.ReplyMarkup, err error) {
	if m == nil {
		return nil, nil
	}
	out = &pb.ReplyMarkup{OneTime: m.OneTimeKeyboard, Placeholder: m.InputFieldPlaceholder, Selective: m.Selective}
	switch {
	case len(m.Keyboard) > 0:
		out.Kind = pb.ReplyMarkup_REPLY_KEYBOARD
		out.Rows, err = nativeRows(m.Keyboard, (*button).setReplyAction)
	case len(m.InlineKeyboard) > 0:
		out = &pb.ReplyMarkup{Kind: pb.ReplyMarkup_INLINE_KEYBOARD}
		out.Rows, err = nativeRows(m.InlineKeyboard, (*button).setInlineAction)
	case m.RemoveKeyboard:
		out.Kind = pb.ReplyMarkup_REMOVE_KEYBOARD
	case m.ForceReply:
		out.Kind = pb.ReplyMarkup_FORCE_REPLY
	default:
		return nil, nil
	}
	return out, err
}

// nativeInline is like native, but accepts only an inline keyboard.
func (m *replyMarkup) nativeInline() (*pb.ReplyMarkup, error) {
	out, err := m.native()
	if out != nil && out.Kind != pb.ReplyMarkup_INLINE_KEYBOARD {
		return nil, errInlineKeyboardExpected
	}
	return out, err
}

func nativeRows(rows [][]button, setAction func(*button, *pb.KeyboardButton) error) (out []*pb.KeyboardRow, err error) {
	for _, buttons := range rows {
		row := &pb.KeyboardRow{}
		for _, b := range buttons {
			if action := b.unsupportedAction(); action != "" {
				return nil, unsupported("a button with " + action)
			}
			converted := &pb.KeyboardButton{Text: b.Text}
			switch style := strings.ToLower(b.Style); style {
			case "primary", "success", "danger":
				converted.Style = style
			}
			if err := setAction(&b, converted); err != nil {
				return nil, err
			}
			row.Buttons = append(row.Buttons, converted)
		}
		out = append(out, row)
	}
	return out, nil
}

func (b *button) unsupportedAction() string {
	switch {
	case b.WebApp != nil:
		return "web_app"
	case b.LoginURL != nil:
		return "login_url"
	case b.CallbackGame != nil:
		return "callback_game"
	case b.ChosenChat != nil:
		return "switch_inline_query_chosen_chat"
	case b.RequestUsers != nil:
		return "request_users"
	case b.RequestChat != nil:
		return "request_chat"
	case b.RequestPoll != nil:
		return "request_poll"
	case b.RequestManagedBot != nil:
		return "request_managed_bot"
	case strings.HasPrefix(b.URL, "tg:"):
		return "a tg:// URL"
	}
	return ""
}

func (b *button) setReplyAction(out *pb.KeyboardButton) error {
	if b.RequestContact {
		out.Action = &pb.KeyboardButton_RequestContact{RequestContact: true}
	} else if b.RequestLocation {
		out.Action = &pb.KeyboardButton_RequestLocation{RequestLocation: true}
	}
	return nil
}

// setInlineAction uses the first action in Telegram's order, because Go libraries also send the zero values
// of the others.
func (b *button) setInlineAction(out *pb.KeyboardButton) error {
	switch {
	case b.URL != "":
		link := normalizeURL(b.URL)
		if link == "" {
			return badRequest("BUTTON_URL_INVALID")
		}
		out.Action = &pb.KeyboardButton_Url{Url: link}
	case b.CallbackData != "":
		out.Action = &pb.KeyboardButton_CallbackData{CallbackData: b.CallbackData}
	case b.Pay:
		out.Action = &pb.KeyboardButton_Pay{Pay: true}
	case b.SwitchInlineQuery != nil:
		out.Action = &pb.KeyboardButton_SwitchInlineQuery{SwitchInlineQuery: *b.SwitchInlineQuery}
	case b.SwitchInlineQueryCurrentChat != nil:
		out.Action = &pb.KeyboardButton_SwitchInlineQueryCurrentChat{SwitchInlineQueryCurrentChat: *b.SwitchInlineQueryCurrentChat}
	case b.CopyText != nil && b.CopyText.Text != "":
		out.Action = &pb.KeyboardButton_CopyText{CopyText: b.CopyText.Text}
	default:
		return badRequest("can't parse inline keyboard button: Text buttons are unallowed in the inline keyboard")
	}
	return nil
}

// renderKeyboard returns nil unless markup is an inline keyboard, the only kind that a Message includes.
func renderKeyboard(markup *pb.ReplyMarkup) *InlineKeyboardMarkup {
	if markup.GetKind() != pb.ReplyMarkup_INLINE_KEYBOARD {
		return nil
	}
	rows := make([][]InlineKeyboardButton, len(markup.Rows))
	for i, row := range markup.Rows {
		for _, b := range row.Buttons {
			out := InlineKeyboardButton{Text: b.Text, Style: b.Style, URL: b.GetUrl(), CallbackData: b.GetCallbackData(), Pay: b.GetPay()}
			switch action := b.Action.(type) {
			case *pb.KeyboardButton_SwitchInlineQuery:
				out.SwitchInlineQuery = &action.SwitchInlineQuery
			case *pb.KeyboardButton_SwitchInlineQueryCurrentChat:
				out.SwitchInlineQueryCurrentChat = &action.SwitchInlineQueryCurrentChat
			case *pb.KeyboardButton_CopyText:
				out.CopyText = &CopyTextButton{action.CopyText}
			}
			rows[i] = append(rows[i], out)
		}
	}
	return &InlineKeyboardMarkup{rows}
}

type answerCallbackQueryParams struct {
	CallbackQueryID string `json:"callback_query_id"`
	Text            string `json:"text"`
	ShowAlert       bool   `json:"show_alert"`
	URL             string `json:"url"`
}

func answerCallbackQuery(r *request, p *answerCallbackQueryParams) (bool, error) {
	if p.URL != "" {
		return false, unsupported("url")
	}
	answer := &pb.CallbackAnswered{QueryId: p.CallbackQueryID, Text: p.Text, ShowAlert: p.ShowAlert}
	_, err := call[*pb.AnswerCallbackResponse](r, &pb.AnswerCallbackRequest{Answer: answer})
	if hasReason(err, "field_too_long") {
		return false, badRequest("MESSAGE_TOO_LONG")
	}
	return true, err
}
