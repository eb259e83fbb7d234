package botapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

const (
	// webhookTimeout limits one attempt. Bots usually handle an update before they respond.
	webhookTimeout = 30 * time.Second
	// maxWebhookReplyBytes limits the method call in a response, so that all deliveries buffer at most 128 MiB.
	maxWebhookReplyBytes = 256 << 10
)

var (
	errWebhookReplyTooLarge = fmt.Errorf("the webhook's response was ignored because it exceeds %d KiB; call the method in a separate request",
		maxWebhookReplyBytes>>10)
	errWebhookReplyIncomplete = errors.New("the webhook's response was ignored because its body is incomplete")
)

// A webhookReply is the body of a webhook's successful response.
type webhookReply struct {
	contentType string
	body        []byte
	err         error // why the body was dropped
}

// deliver makes one attempt to deliver an update, and confirms it on success. ctx aborts only the HTTP request.
func (r *request) deliver(ctx context.Context, webhook *pb.BotWebhook, u *Update) error {
	reply, err := r.postUpdate(ctx, webhook, u)
	if err != nil {
		if ctx.Err() != nil || errors.Is(err, outbound.ErrPoolBusy) {
			return err
		}
		r.metrics.webhookAttempts.WithLabelValues("failed").Inc()
		return errors.Join(err, r.recordWebhookFailure(err))
	}
	r.metrics.webhookAttempts.WithLabelValues("delivered").Inc()
	r.recordOwnerUse(r.bot)
	if reply.err != nil {
		_ = r.recordWebhookFailure(reply.err) // The status has confirmed the update, so it must not be sent again.
	}
	if len(reply.body) > 0 && r.reauthenticate() == nil {
		_ = r.runWebhookReply(reply.contentType, reply.body) // As in Telegram, the bot cannot learn the result.
	}
	if err := r.ctx.Err(); err != nil { // Shutdown may have interrupted the reply, so deliver the update again.
		return err
	}
	return r.confirmUpdates(uint64(u.UpdateID))
}

// recordWebhookFailure stores an error for getWebhookInfo.
func (r *request) recordWebhookFailure(cause error) error {
	_, err := callAs[*pb.RecordBotWebhookFailureResponse](r.Service, r.bot.caller, &pb.RecordBotWebhookFailureRequest{Reason: cause.Error()})
	return err
}

// postUpdate sends an update without following redirects. getWebhookInfo shows its errors to the bot.
func (r *request) postUpdate(ctx context.Context, webhook *pb.BotWebhook, u *Update) (webhookReply, error) {
	ctx, cancel := context.WithTimeout(ctx, webhookTimeout)
	defer cancel()
	req, err := newWebhookRequest(ctx, webhook, u)
	if err != nil {
		return webhookReply{}, err
	}
	resp, err := r.webhooks.pool.Transport(r.bot.party(), r.bot.InsecureUrls).RoundTrip(req)
	if err != nil {
		return webhookReply{}, describeTransportError(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		return webhookReply{}, webhookStatusError(resp.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxWebhookReplyBytes+1))
	switch {
	case len(body) > maxWebhookReplyBytes:
		return webhookReply{err: errWebhookReplyTooLarge}, nil
	case err != nil && !errors.Is(ctx.Err(), context.Canceled):
		return webhookReply{err: errWebhookReplyIncomplete}, nil
	case err != nil:
		return webhookReply{}, nil
	}
	return webhookReply{contentType: resp.Header.Get("Content-Type"), body: body}, nil
}

func newWebhookRequest(ctx context.Context, webhook *pb.BotWebhook, u *Update) (*http.Request, error) {
	body, err := json.Marshal(u)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, webhook.Url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	if webhook.SecretToken != "" {
		req.Header.Set("X-Telegram-Bot-Api-Secret-Token", webhook.SecretToken)
	}
	if user := req.URL.User; user != nil {
		password, _ := user.Password()
		req.SetBasicAuth(user.Username(), password)
	}
	return req, nil
}

// describeTransportError returns an error that contains no addresses of the server's own network.
func describeTransportError(err error) error {
	label, err := outbound.Classify(err)
	if label == outbound.Timeout || label == outbound.Untrusted || errors.Is(err, outbound.ErrPoolBusy) {
		return err
	}
	return errors.New("the connection to the endpoint failed")
}

// A webhookStatusError is an unsuccessful HTTP status, with Telegram's message.
type webhookStatusError int

func (e webhookStatusError) Error() string {
	return fmt.Sprintf("Wrong response from the webhook: %d %s", int(e), http.StatusText(int(e)))
}
