package webhooks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
	"kith.example/internal/legal/processors"
	"kith.example/internal/outbound"
)

const (
	// These methods read an event for delivery.
	showMethod        = "Webhooks.Show"
	showAccountMethod = "Webhooks.ShowAccount"
	showReportMethod  = "Webhooks.ShowReport"

	// attemptTimeout limits a delivery attempt, from reading the event to the end of the response. An
	// endpoint that needs longer should respond first and process the event asynchronously.
	attemptTimeout = 10 * time.Second
)

// An endpoint is one tenant's webhook or callback. It is immutable.
type endpoint struct {
	hook      outbound.Webhook
	rule      outbound.Callback // zero for a webhook
	tenant    string            // the tenant's name
	url       string
	agent     string
	transport *http.Transport
	now       func() time.Time // the clock for signature timestamps
}

// attempt tries once to deliver an event.
func (w *Worker) attempt(tq *tenantQueue, e *endpoint, event entity.JournalEntry) (how outcome, err error) {
	if e == nil {
		return unconfigured, nil
	}
	ctx, cancel := context.WithTimeout(w.group.GraceContext(), w.attemptTimeout)
	defer cancel()
	shown, err := w.read(ctx, event)
	switch {
	case err != nil && w.group.GraceContext().Err() != nil:
		return interrupted, errStopping
	case err != nil:
		return unreadable, err
	case shown.Event == nil:
		return vanished, nil
	}
	a := Attempt{At: time.Now(), Type: shown.Type, Seq: event.Seq}
	if event.Ref.Kind == pb.Kind_CONVERSATION {
		a.ConversationID = event.Ref.ID
	}
	body, err := envelope(e.tenant, cmp.Or(a.ConversationID, shown.ConversationId), shown)
	if err != nil {
		return unreadable, err
	}
	how, a.Status, err = e.post(ctx, messageID(event.Ref.ID, shown.Event), body, io.Discard)
	w.recordAttempt(tq, a, err)
	if err != nil && w.group.GraceContext().Err() != nil {
		return interrupted, errStopping
	}
	return how, err
}

// read returns the event in its current state.
func (w *Worker) read(ctx context.Context, event entity.JournalEntry) (*pb.ShowWebhookResponse, error) {
	call := &entity.Call{
		Method: w.show, To: event.Ref, Caller: entity.Caller{Tenant: event.Ref.Tenant},
		Req: &pb.ShowWebhookRequest{ConversationId: event.Ref.ID, Seq: event.Seq},
	}
	switch event.Ref.Kind {
	case pb.Kind_USER:
		call.Method = w.showAccount
		call.Req = &pb.ShowAccountWebhookRequest{Seq: event.Seq}
	case pb.Kind_NAME:
		call.Method = w.showReport
		call.Req = &pb.ShowReportWebhookRequest{Seq: event.Seq}
	}
	shown, err := invoke.Await[*pb.ShowWebhookResponse](ctx, invoke.Submit(w.node, call))
	if err != nil {
		return nil, fmt.Errorf("read the event: %w", err)
	}
	return shown, nil
}

// messageID returns a delivery's ID, which is stable across retries. It includes the event's time, because
// a seq can be reused after a restore.
func messageID(of uint64, e *pb.Event) string {
	return fmt.Sprintf("msg_%d_%d_%s", of, e.Seq, strconv.FormatInt(e.At, 36))
}

// envelope returns the body of a delivery.
func envelope(tenant string, conversation uint64, shown *pb.ShowWebhookResponse) ([]byte, error) {
	data := &pb.WebhookEventData{
		Tenant: tenant, ConversationId: conversation, UserId: shown.UserId, HiddenFrom: shown.HiddenFrom, In: shown.Setting, Event: shown.Event,
	}
	if err := processors.Webhook.Admit(data); err != nil {
		return nil, err
	}
	body, err := wire.AppendJSON(nil, &pb.WebhookEvent{Type: shown.Type, Timestamp: timestamp(time.UnixMilli(shown.Event.At)), Data: data})
	if err != nil {
		return nil, fmt.Errorf("encode the delivery: %w", err)
	}
	return body, nil
}

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// post signs and sends one request, and copies the response body to answer.
func (e *endpoint) post(ctx context.Context, id string, body []byte, answer io.Writer) (how outcome, status int, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return unreadable, 0, errors.New("invalid webhook URL") // The original error would contain the URL.
	}
	if err := e.hook.Sign(req.Header, id, e.now(), body); err != nil {
		return unreadable, 0, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", e.agent)
	resp, err := e.transport.RoundTrip(req)
	if err != nil {
		label, err := outbound.Classify(err)
		return outcome(label), 0, err
	}
	// Only the status determines the outcome. An error while reading or closing the body just prevents
	// reuse of the connection.
	if verdict, ok := answer.(*checkAnswer); ok {
		verdict.read(resp.Body)
	} else {
		_, _ = io.CopyN(answer, resp.Body, outbound.MaxResponseBytes)
	}
	_ = resp.Body.Close()
	how, err = classifyStatus(resp.StatusCode)
	return how, resp.StatusCode, err
}

// classifyStatus returns the outcome for an HTTP status, and an error unless it is 2xx.
func classifyStatus(status int) (outcome, error) {
	err := fmt.Errorf("the endpoint returned %d", status)
	switch {
	case status >= 200 && status <= 299:
		return delivered, nil
	case status >= 300 && status <= 399:
		return redirected, fmt.Errorf("%w; redirects are not followed", err)
	case status == http.StatusGone:
		return gone, fmt.Errorf("%w, so it no longer accepts events", err)
	case status >= 400 && status <= 499:
		return refused, err
	default:
		return serverError, err
	}
}

// Post signs body, sends it to a webhook immediately and returns the response body. It neither queues nor
// retries, so it suits short-lived secrets such as verification codes.
func (w *Worker) Post(ctx context.Context, hook outbound.Webhook, id string, body []byte) ([]byte, error) {
	var answer bytes.Buffer
	err := hook.Validate()
	if err == nil {
		_, _, err = w.endpoint("", hook).post(ctx, id, body, &answer)
	}
	return answer.Bytes(), err
}
