package server

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
)

const checkType = "message.check"

// maxWebhookBytes limits what an unauthenticated request can make the handler buffer. Kith's requests are far smaller.
const maxWebhookBytes = 4 << 20

// A Webhook is a verified request from Kith. Either Event or Check is set.
type Webhook struct {
	ID    string // an event can arrive more than once, with the same ID
	Type  string // such as "message.sent" or "message.check"
	Event *api.WebhookEventData
	Body  proto.Message // the body of Event.Event, such as *api.MessageSent; nil if its type is unknown to this SDK
	Check *api.MessageCheckData
}

// WebhookHandlers receive verified requests. If one returns an error, the response has the status 500.
type WebhookHandlers struct {
	// OnEvent is optional. Kith sends the event again if it fails, or takes more than 8 seconds.
	OnEvent func(context.Context, *Webhook) error
	// OnCheck must answer within a second. A nil result accepts the text. Without OnCheck, a check gets the status 500.
	OnCheck func(context.Context, *api.MessageCheckData) (*api.MessageCheckResult, error)
	// OnError receives the other handlers' errors, and why a request was rejected. The default logs them.
	OnError func(error)
}

// VerifyWebhook returns the event or check in a webhook request. It fails with [kith.CodeUnauthorized] if the
// signature is wrong, or is more than five minutes old.
func (c *Client) VerifyWebhook(body []byte, header http.Header) (*Webhook, error) {
	verifier, err := standardwebhooks.NewWebhook(strings.TrimSpace(c.WebhookSecret))
	if err != nil {
		return nil, invalid("the WebhookSecret is unusable: %v", err)
	}
	if err := verifier.Verify(body, header); err != nil {
		return nil, &kith.Error{Code: kith.CodeUnauthorized, Message: "the webhook request is not from Kith: " + err.Error()}
	}
	var envelope struct {
		Type string          `json:"type"`
		Data json.RawMessage `json:"data"`
	}
	if err := json.Unmarshal(body, &envelope); err != nil {
		return nil, invalid("decode the webhook request: %v", err)
	}
	hook := &Webhook{ID: header.Get("Webhook-Id"), Type: envelope.Type}
	if hook.Type == checkType {
		hook.Check = &api.MessageCheckData{}
		err = unmarshalJSON(envelope.Data, hook.Check)
	} else {
		hook.Event = &api.WebhookEventData{}
		err = unmarshalJSON(envelope.Data, hook.Event)
	}
	if err != nil {
		return nil, invalid("decode %s: %v", hook.Type, err)
	}
	hook.Body = EventBody(hook.Event.GetEvent())
	return hook, nil
}

// EventBody decodes an event's body, such as that of [api.MessagesUnread.Last]. It returns nil for a nil event, or a
// type that is unknown to this SDK.
func EventBody(e *api.Event) proto.Message {
	body := api.NewEventBody(e.GetType())
	if body == nil || proto.Unmarshal(e.GetBody(), body) != nil {
		return nil
	}
	return body
}

// WebhookHandler returns a handler that verifies Kith's requests, and answers them with handlers.
func (c *Client) WebhookHandler(handlers WebhookHandlers) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fail := func(status int, err error) {
			w.WriteHeader(status)
			if handlers.OnError != nil {
				handlers.OnError(err)
			} else {
				slog.ErrorContext(r.Context(), "kith webhook failed", "error", err)
			}
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxWebhookBytes))
		if err != nil {
			fail(http.StatusUnauthorized, err)
			return
		}
		hook, err := c.VerifyWebhook(body, r.Header)
		if err != nil {
			fail(http.StatusUnauthorized, err)
			return
		}
		answer, err := handlers.answer(r.Context(), hook)
		if err != nil {
			fail(http.StatusInternalServerError, err)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(answer) // Kith treats a lost response as a failure.
	})
}

// answer returns the body of a successful response.
func (h WebhookHandlers) answer(ctx context.Context, hook *Webhook) ([]byte, error) {
	switch {
	case hook.Check == nil && h.OnEvent == nil:
		return nil, nil
	case hook.Check == nil:
		return nil, h.OnEvent(ctx, hook)
	case h.OnCheck == nil:
		return nil, errors.New("the webhook's check is on, but there is no OnCheck handler")
	}
	result, err := h.OnCheck(ctx, hook.Check)
	if err != nil {
		return nil, err
	}
	return protojson.MarshalOptions{UseProtoNames: true}.Marshal(result)
}
