package botapi

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
)

// An apiError is an error in Telegram's format. Bots match on descriptions, so use Telegram's text if it
// has one.
type apiError struct {
	code        int // the HTTP status
	description string
	retryAfter  int // in seconds, or 0
}

func (e *apiError) Error() string { return e.description }

// newError returns an error whose description starts with the status text, as in "Conflict: ...".
func newError(code int, format string, args ...any) *apiError {
	return &apiError{code: code, description: http.StatusText(code) + ": " + fmt.Sprintf(format, args...)}
}

func badRequest(format string, args ...any) *apiError {
	return newError(http.StatusBadRequest, format, args...)
}

func forbidden(format string, args ...any) *apiError {
	return newError(http.StatusForbidden, format, args...)
}

// unsupported rejects a part of Telegram's API that would be unsafe or confusing to ignore.
func unsupported(what string) *apiError {
	return badRequest("%s is not supported by this server", what)
}

func tooManyRequests(wait time.Duration) *apiError {
	seconds := max(1, int(math.Ceil(wait.Seconds())))
	e := newError(http.StatusTooManyRequests, "retry after %d", seconds)
	e.retryAfter = seconds
	return e
}

var (
	errUnauthorized   = &apiError{code: http.StatusUnauthorized, description: "Unauthorized"}
	errTooLarge       = &apiError{code: http.StatusRequestEntityTooLarge, description: "Request Entity Too Large"}
	errTimeout        = &apiError{code: http.StatusGatewayTimeout, description: "Gateway Timeout"}
	errMethodNotFound = newError(http.StatusNotFound, "method not found")
	errChatNotFound   = badRequest("chat not found")
	errUserNotFound   = badRequest("user not found")
	errMemberNotFound = badRequest("member not found")
	errTextEmpty      = badRequest("message text is empty")
	errCannotEdit     = badRequest("message can't be edited")
	errCannotDelete   = badRequest("message can't be deleted")
	errQueryExpired   = badRequest("query is too old and response timeout expired or query ID is invalid")
	errNotModified    = badRequest("message is not modified: specified new message content and reply markup are exactly the same " +
		"as a current content and reply markup of the message")
)

// errorsByReason translates native errors. Any other native error keeps its message.
var errorsByReason = map[string]*apiError{
	// Bots, users and chats.
	"conversation_not_found": errChatNotFound,
	"user_not_found":         errUserNotFound,
	"bot_not_found":          errUnauthorized,
	"bot_blocked":            forbidden("bot was blocked by the user"),
	"bot_query_expired":      errQueryExpired,
	"invalid_bot_command":    badRequest("BOT_COMMAND_INVALID"),
	"recipient_deleted":      forbidden("user is deactivated"),

	// Updates.
	"bot_webhook_active": errWebhookActive,

	// Text messages and keyboards.
	"keyboard_too_large":              badRequest("reply markup is too long"),
	"invalid_callback_data":           badRequest("BUTTON_DATA_INVALID"),
	"inline_keyboard_required":        errInlineKeyboardExpected,
	"text_empty":                      errTextEmpty,
	"message_too_long":                badRequest("message is too long"),
	"caption_too_long":                badRequest("message caption is too long"),
	"message_not_found":               badRequest("message not found"),
	"message_revoked":                 badRequest("message not found"),
	"edit_requires_author":            errCannotEdit,
	"edit_disabled":                   errCannotEdit,
	"message_not_editable":            errCannotEdit,
	"forwarded_message_not_editable":  errCannotEdit,
	"revoke_requires_author":          errCannotDelete,
	"revoke_requires_author_or_admin": errCannotDelete,
	"revoke_disabled":                 errCannotDelete,
	"revoke_window_expired":           badRequest("message can't be deleted for everyone"),

	// Files and other content.
	"file_empty":         badRequest("file must be non-empty"),
	"file_too_large":     errFileTooBig,
	"upload_not_found":   errWrongFile,
	"file_type_mismatch": badRequest("type of file mismatch"),
	"invalid_image":      badRequest("IMAGE_PROCESS_FAILED"),
	"too_many_pixels":    badRequest("PHOTO_INVALID_DIMENSIONS"),
	"chat_protected":     badRequest("message has protected content and can't be forwarded"),
	"reaction_not_emoji": errReactionInvalid,
	"too_many_reactions": badRequest("REACTIONS_TOO_MANY"),

	// Chat members.
	"group_member_not_found":    errMemberNotFound,
	"cannot_remove_self":        badRequest("can't restrict self"),
	"cannot_moderate_self":      badRequest("can't restrict self"),
	"cannot_moderate_owner":     badRequest("can't remove chat owner"),
	"cannot_moderate_admin":     badRequest("user is an administrator of the chat"),
	"cannot_moderate_moderator": badRequest("user is an administrator of the chat"),
	"join_request_not_found":    badRequest("HIDE_REQUESTER_MISSING"),

	// Payments.
	"payment_provider_invalid": badRequest("PAYMENT_PROVIDER_INVALID"),
	"invalid_currency":         badRequest("CURRENCY_INVALID"),
	"invalid_total_amount":     errInvalidTotal,
}

// Errors that users can receive.
var (
	errInlineQueryUnanswered = entity.DefineError(entity.Expired, "inline_query_unanswered",
		"the bot did not answer; try again")
	errInlineFileUnavailable = entity.DefineError(entity.NotFound, "inline_file_unavailable",
		"the bot's file could not be loaded; choose another result")
)

// translateError returns any error in Telegram's format.
func translateError(err error) *apiError {
	if e, ok := errors.AsType[*apiError](err); ok {
		return e
	}
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		return errTimeout
	}
	native := entity.Public(err)
	if e := errorsByReason[native.Reason]; e != nil {
		return e
	}
	switch {
	case native.Code == entity.Exhausted, native.Code == entity.Overloaded: // The call had no effect, so a retry is safe.
		return tooManyRequests(time.Second)
	case native.RetryAfter() > 0: // A daily budget or quota is used up.
		e := newError(native.Code.HTTP(), "%s", native.Msg)
		e.retryAfter = int(native.RetryAfter() / time.Second)
		return e
	case native.Code.HTTP() >= http.StatusInternalServerError:
		return newError(native.Code.HTTP(), "%s", native.Msg)
	case lacksRight(native):
		return badRequest("not enough rights: %s", native.Msg)
	}
	// Never default to 403, on which bots remove the chat from their records.
	return badRequest("%s", native.Msg)
}

// hasReason reports whether err is a native error with one of the reasons.
func hasReason(err error, reasons ...string) bool {
	return err != nil && slices.Contains(reasons, entity.Public(err).Reason)
}

func isNotFound(err error) bool { return err != nil && entity.Public(err).Code == entity.NotFound }

// isMessageMissing reports whether err means that a message is deleted or hidden from the bot.
func isMessageMissing(err error) bool { return hasReason(err, "message_not_found", "message_revoked") }

// lacksRight reports whether err means that the bot lacks a right in a chat.
func lacksRight(err error) bool {
	native := entity.Public(err)
	return native != nil && native.Code == entity.Denied && native.Params["right"] != ""
}

// problemOf returns the problem for a route whose WriteError is writeError.
func problemOf(err error) *httpapi.Problem {
	e := translateError(err)
	p := &httpapi.Problem{Status: e.code}
	if native, ok := errors.AsType[*entity.Error](err); ok {
		p = httpapi.NewProblem(e.code, native) // The log shows the native reason.
	}
	p.Extra = e
	p.RetryAfter = time.Duration(e.retryAfter) * time.Second
	return p
}

// writeError writes a problem in Telegram's envelope.
func writeError(x *httpapi.Exchange, p *httpapi.Problem) {
	e, ok := p.Extra.(*apiError)
	switch {
	case ok:
	case p.Status == http.StatusTooManyRequests:
		e = tooManyRequests(p.RetryAfter)
	default:
		e = newError(p.Status, "%s", p.Detail)
	}
	body := response{ErrorCode: e.code, Description: e.description}
	if e.retryAfter > 0 {
		body.Parameters = &responseParameters{e.retryAfter}
	}
	_ = x.WriteJSON(body) // Encoding strings and numbers cannot fail.
}
