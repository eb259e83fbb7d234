package outbound

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"

	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/processors"
	"kith/gateway/wire"
)

const (
	// showMethod and showAccountMethod return an event as it is to be sent.
	showMethod        = "Webhooks.Show"
	showAccountMethod = "Webhooks.ShowAccount"

	// attemptTimeout bounds an attempt, from reading the event to the end of the
	// response. 10 s: an endpoint that needs longer should respond first and process
	// the event afterwards.
	attemptTimeout = 10 * time.Second
	// connectTimeout bounds resolving the name and connecting, and then the TLS
	// handshake. 5 s: a lost SYN is sent again after one and after three seconds.
	connectTimeout = 5 * time.Second
	// headerTimeout bounds the wait for a response after everything was sent. 8 s:
	// shorter than attemptTimeout, so that the log can distinguish a slow endpoint from
	// an unreachable one.
	headerTimeout = 8 * time.Second
	// maxAnswerBytes bounds how much of a response's header and of its body is read.
	// The body is ignored; it is only read so that the connection can be reused.
	maxAnswerBytes = 64 << 10
	// maxIdle bounds the idle connections of a transport, and idleTimeout how long each
	// of them is kept.
	maxIdle     = 128
	idleTimeout = 30 * time.Second
	// maxReasonBytes bounds the length of an error in the log: names in certificates
	// may have any length.
	maxReasonBytes = 300
)

// newTransport returns the transport for endpoints. It follows no redirects, uses no
// proxy and decompresses nothing.
func newTransport(control func(network, address string, c syscall.RawConn) error) *http.Transport {
	dialer := &net.Dialer{Timeout: connectTimeout, Control: control}
	return &http.Transport{
		DialContext:            dialer.DialContext,
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:    connectTimeout,
		ResponseHeaderTimeout:  headerTimeout,
		MaxResponseHeaderBytes: maxAnswerBytes,
		MaxIdleConns:           maxIdle,
		MaxIdleConnsPerHost:    maxInFlightPerTenant,
		IdleConnTimeout:        idleTimeout,
		DisableCompression:     true,
	}
}

// An endpoint is the webhook of one tenant. It never changes.
type endpoint struct {
	hook      Webhook
	tenant    string // its name
	url       string
	agent     string
	signers   []*signer.Webhook
	transport *http.Transport
	now       func() time.Time // for signatures
}

// attempt tries once to deliver an event.
func (w *Worker) attempt(e *endpoint, event entity.Entry) (how outcome, err error) {
	defer func() {
		if p := recover(); p != nil { // A panic would repeat at every start, because the event is stored.
			how, err = unread, fmt.Errorf("the delivery panicked: %v\n%s", p, debug.Stack())
		}
	}()
	if e == nil {
		return unconfigured, nil
	}
	ctx, cancel := context.WithTimeout(w.ctx, w.attemptTimeout)
	defer cancel()
	shown, err := w.read(ctx, event)
	switch {
	case err != nil && w.ctx.Err() != nil:
		return interrupted, errStopping
	case err != nil:
		return unread, err
	case shown.Event == nil:
		return vanished, nil
	}
	a := Attempt{At: time.Now(), Type: shown.Type, Seq: event.Seq}
	if event.Ref.Kind == pb.Kind_CONVERSATION {
		a.ConversationID = event.Ref.ID
	}
	body, err := envelope(e.tenant, a.ConversationID, shown)
	if err != nil {
		return unread, err
	}
	how, a.Status, err = e.post(ctx, messageID(event.Ref.ID, shown.Event), body, io.Discard)
	w.remember(event.Ref.Tenant, a, err)
	if err != nil && w.ctx.Err() != nil {
		return interrupted, errStopping
	}
	return how, err
}

// read returns the event in its current state.
func (w *Worker) read(ctx context.Context, event entity.Entry) (*pb.ShowWebhookResponse, error) {
	results := make(chan entity.Result, 1) // There is exactly one result.
	call := &entity.Call{
		Method: w.show, To: event.Ref, Caller: entity.Caller{Tenant: event.Ref.Tenant},
		Req: &pb.ShowWebhookRequest{ConversationId: event.Ref.ID, Seq: event.Seq},
	}
	if event.Ref.Kind == pb.Kind_USER {
		call.Method, call.Req = w.showAccount, &pb.ShowAccountWebhookRequest{Seq: event.Seq}
	}
	w.node.Submit(call, func(r entity.Result) { results <- r })
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("read the event: %w", ctx.Err())
	case r := <-results:
		if r.Err != nil {
			return nil, fmt.Errorf("read the event: %w", r.Err)
		}
		return r.Reply.(*pb.ShowWebhookResponse), nil
	}
}

// messageID identifies a delivery. It is the same in each attempt. It contains the
// time, because after a restore another event may get the same seq.
func messageID(of uint64, e *pb.Event) string {
	return fmt.Sprintf("msg_%d_%d_%s", of, e.Seq, strconv.FormatInt(e.At, 36))
}

// A message is the body of a delivery.
type message struct {
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"` // of the event
	Data      data      `json:"data"`
}

type data struct {
	Tenant         string          `json:"tenant"`
	ConversationID uint64          `json:"conversation_id,omitempty"`
	UserID         string          `json:"user_id,omitempty"` // instead, for an event of an account
	HiddenFrom     []string        `json:"hidden_from,omitempty"`
	Event          json.RawMessage `json:"event"` // as clients receive it
}

func envelope(tenant string, conversation uint64, shown *pb.ShowWebhookResponse) ([]byte, error) {
	event, err := wire.AppendJSON(nil, shown.Event)
	if err != nil {
		return nil, fmt.Errorf("encode the event: %w", err)
	}
	leaves := data{tenant, conversation, shown.UserId, shown.HiddenFrom, event}
	if err := processors.Webhook.Admit(leaves); err != nil {
		return nil, err
	}
	body, err := json.Marshal(message{shown.Type, time.UnixMilli(shown.Event.At).UTC(), leaves})
	if err != nil {
		return nil, fmt.Errorf("encode the delivery: %w", err)
	}
	return body, nil
}

// post sends a body once. The answer's body is written to answer.
func (e *endpoint) post(ctx context.Context, id string, body []byte, answer io.Writer) (how outcome, status int, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return unread, 0, errors.New("the URL cannot be used") // The original error would contain the URL.
	}
	if err := sign(req.Header, e.signers, id, e.now(), body); err != nil {
		return unread, 0, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", e.agent)
	resp, err := e.transport.RoundTrip(req)
	if err != nil {
		how, err = explain(err)
		return how, 0, err
	}
	// The status alone decides. If the body ends early or late, or if Close fails, only
	// the connection is lost.
	_, _ = io.CopyN(answer, resp.Body, maxAnswerBytes)
	_ = resp.Body.Close()
	how, err = judge(resp.StatusCode)
	return how, resp.StatusCode, err
}

// sign adds the headers of Standard Webhooks.
func sign(h http.Header, signers []*signer.Webhook, id string, now time.Time, body []byte) error {
	var signatures []string
	for _, s := range signers {
		signature, err := s.Sign(id, now, body)
		if err != nil {
			return fmt.Errorf("sign the delivery: %w", err)
		}
		signatures = append(signatures, signature)
	}
	h.Set(signer.HeaderWebhookID, id)
	h.Set(signer.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	h.Set(signer.HeaderWebhookSignature, strings.Join(signatures, " "))
	return nil
}

// judge returns the outcome for a status.
func judge(status int) (outcome, error) {
	err := fmt.Errorf("the endpoint answered %d", status)
	switch {
	case status >= 200 && status <= 299:
		return delivered, nil
	case status >= 300 && status <= 399:
		return redirected, fmt.Errorf("%w, a redirect, which is not followed", err)
	case status == http.StatusGone:
		return gone, fmt.Errorf("%w, which says that it wants no more events", err)
	case status >= 400 && status <= 499:
		return refused, err
	default:
		return broken, err
	}
}

// explain returns the outcome for a request without a response. The errors contain
// nothing that the endpoint has sent, because that may repeat the event.
func explain(err error) (outcome, error) {
	var private *notPublicError
	var timeout interface{ Timeout() bool }
	var certificate *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	var network *net.OpError
	switch {
	case errors.As(err, &private):
		return notPublic, private
	case errors.As(err, &timeout) && timeout.Timeout():
		return late, errors.New("the endpoint did not answer in time")
	case errors.As(err, &certificate):
		return untrusted, reason("the endpoint's certificate was refused: ", certificate.Err)
	case errors.As(err, &record):
		return untrusted, errors.New("the endpoint does not support TLS")
	case errors.As(err, &network):
		return unreachable, reason("the endpoint was not reached: ", network)
	}
	return unreachable, errors.New("the endpoint closed the connection or did not answer in HTTP")
}

// reason returns an error of bounded length.
func reason(what string, err error) error {
	text := err.Error()
	if len(text) > maxReasonBytes {
		text = text[:maxReasonBytes] + "…"
	}
	return errors.New(what + strings.ToValidUTF8(text, "�"))
}

// Post signs a body and sends it to a webhook once, at once. It is for what must not be stored, and is
// useless later.
func (w *Worker) Post(ctx context.Context, hook Webhook, id string, body []byte) ([]byte, error) {
	var answer bytes.Buffer
	e, err := w.endpoint("", hook)
	if err == nil {
		_, _, err = e.post(ctx, id, body, &answer)
	}
	return answer.Bytes(), err
}
