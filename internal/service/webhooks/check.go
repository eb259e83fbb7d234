package webhooks

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/wire"
	"kith.example/internal/legal/processors"
)

const (
	// checkTimeout limits how long a sender waits for a message check. It is shorter than the host's
	// timeout for asks, so that the Webhook.Check setting decides what happens when the endpoint does not
	// respond.
	checkTimeout = time.Second
	// maxChecks limits concurrent checks, each of which uses a goroutine and a connection. At 50 ms per
	// check, it allows 6,400 messages per second.
	maxChecks = 320
	// A sender's checks run one at a time, so that one user cannot overload the endpoint. Queued checks
	// wait up to checkQueueTimeout.
	checkQueueTimeout = 500 * time.Millisecond
	// parentTimeout limits the query of a thread's parent. It leaves the webhook its full time within preSendTimeout.
	parentTimeout = time.Second
	// preSendTimeout limits all requests of one check. It is shorter than the host's timeout for asks, so that
	// on_failure decides what happens when a callback hangs.
	preSendTimeout = 2800 * time.Millisecond
	// maxAnswerBytes limits a response. It fits the largest batch of forwarded messages with non-ASCII text escaped.
	maxAnswerBytes = 1 << 20
	// maxReasonLength limits the rejection reason shown to the sender, in characters.
	maxReasonLength = 200
)

// sender identifies a user whose messages are checked.
type sender struct {
	tenant entity.Tenant
	user   string
}

// senderChecks tracks one sender's checks in progress.
type senderChecks struct {
	checks int
	turn   chan struct{} // a semaphore, held while a check is in flight
}

// Answer asks a tenant's webhook and pre-send callbacks to accept, refuse or rewrite a text. It returns
// immediately, and calls done when the check completes.
func (w *Worker) Answer(q *entity.PendingAsk, done func()) {
	if w.hasNoChecker(q) {
		q.Answer(&pb.CheckMessageResponse{}, nil)
		go done() // The goroutine exits when done returns.
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	from := sender{q.To.Tenant, q.Caller.User}
	theirs := w.senders[from]
	if theirs == nil {
		theirs = &senderChecks{turn: make(chan struct{}, 1)}
	}
	tq := w.queue(q.To.Tenant)
	slot, err := w.checks.Take(limiter.Party{Tenant: q.To.Tenant, Account: q.Caller.Account()}, 1)
	if err != nil || w.stopped {
		slot.Release()
		if errors.Is(err, limiter.ErrShareExceeded) {
			q.Answer(nil, limiter.ErrShareExceeded)
		} else {
			q.Answer(&pb.CheckMessageResponse{Busy: true}, nil)
		}
		go done() // The goroutine exits when done returns.
		return
	}
	theirs.checks++
	w.senders[from] = theirs
	w.group.Go(func() { // Exits within preSendTimeout.
		var resp *pb.CheckMessageResponse
		err := w.group.Try(func() (err error) {
			resp, err = w.checkWithAll(tq, q, theirs)
			return err
		})
		slot.Release()
		w.mu.Lock()
		theirs.checks--
		if theirs.checks == 0 {
			delete(w.senders, from)
		}
		w.mu.Unlock()
		if err != nil {
			q.Answer(nil, errWebhookUnavailable)
		} else {
			q.Answer(resp, nil)
		}
		done()
	})
}

// hasNoChecker reports whether neither the webhook nor a callback would receive a check. It then needs no slot.
func (w *Worker) hasNoChecker(q *entity.PendingAsk) bool {
	req, ok := q.Req.(*pb.CheckMessageRequest)
	tenant := w.config.Tenants.Get(q.To.Tenant)
	return ok && tenant != nil && req.Callback == nil && !w.asksWebhook(tenant, req)
}

// asksWebhook reports whether the tenant's webhook receives a check.
func (w *Worker) asksWebhook(t *tenancy.Tenant, req *pb.CheckMessageRequest) bool {
	asked, _ := w.config.Webhook(t).Checks()
	return asked && (req.Forwarded == nil || req.Texts != nil)
}

// checkWithAll asks the webhook, and then each pre-send callback. An error means that the webhook did not respond.
func (w *Worker) checkWithAll(tq *tenantQueue, q *entity.PendingAsk, theirs *senderChecks) (resp *pb.CheckMessageResponse, err error) {
	req, ok := q.Req.(*pb.CheckMessageRequest)
	tenant := w.config.Tenants.Get(q.To.Tenant)
	if !ok || tenant == nil {
		return nil, errors.New("the check is unknown, or its tenant was removed")
	}
	ctx, cancel := context.WithTimeout(w.group.GraceContext(), preSendTimeout)
	defer cancel()
	if w.asksWebhook(tenant, req) {
		in, ok := w.withParentDetails(ctx, q.To.Tenant, req.Setting)
		if !ok {
			return &pb.CheckMessageResponse{Busy: true}, nil
		}
		resp, err = w.checkInTurn(tq, q, in, theirs)
	}
	if _, required := w.config.Webhook(tenant).Checks(); err != nil && required {
		return nil, err
	}
	resp = cmp.Or(resp, &pb.CheckMessageResponse{})
	if req.Callback == nil || resp.Refused || resp.Busy || resp.Invalid != "" {
		return resp, nil
	}
	return w.askCallbacks(ctx, q.To.Tenant, req, resp.Texts), nil
}

// withParentDetails adds the external ID and custom type of a thread's parent to its setting. It returns false if the
// parent does not answer, because the endpoint's rules may depend on them.
func (w *Worker) withParentDetails(ctx context.Context, t entity.Tenant, in *pb.WebhookSetting) (_ *pb.WebhookSetting, ok bool) {
	if in.GetType() != pb.Conversation_THREAD {
		return in, true
	}
	w.mu.Lock()
	node := w.node
	w.mu.Unlock()
	if node == nil {
		return nil, false
	}
	ctx, cancel := context.WithTimeout(ctx, parentTimeout)
	defer cancel()
	parent, err := invoke.Call[*pb.ShowWebhookResponse](ctx, node, w.config.Registry, entity.Caller{Tenant: t},
		&pb.ShowWebhookRequest{ConversationId: in.ParentId})
	if err != nil {
		return nil, false
	}
	in = proto.CloneOf(in)
	in.ExternalId = parent.Setting.GetExternalId()
	in.CustomType = parent.Setting.GetCustomType()
	return in, true
}

// checkInTurn runs a check after the sender's earlier checks finish. Server keys skip the queue, because
// they belong to the endpoint's owner.
func (w *Worker) checkInTurn(tq *tenantQueue, q *entity.PendingAsk, in *pb.WebhookSetting, theirs *senderChecks) (*pb.CheckMessageResponse, error) {
	if q.Caller.Key() == "" {
		select {
		case theirs.turn <- struct{}{}:
			defer func() { <-theirs.turn }()
		case <-time.After(checkQueueTimeout):
			return &pb.CheckMessageResponse{Busy: true}, nil
		}
	}
	return w.check(tq, q, in)
}

// failsAgain reports whether the circuit breaker should ignore a timeout or connection failure. That is
// the case if the breaker is already open, or if the previous failure had the same sender, who may be
// provoking it. Ignored failures still appear in the metrics.
func (w *Worker) failsAgain(tq *tenantQueue, user string, how outcome) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	again := (how == timedOut || how == unreachable) && tq.checks.failures > 0 && (tq.checked == user || w.now().Before(tq.checks.pausedUntil))
	tq.checked = user
	if again {
		w.count(tq, how)
	}
	return again
}

// check makes one attempt, or fails immediately if the circuit breaker is open.
func (w *Worker) check(tq *tenantQueue, q *entity.PendingAsk, in *pb.WebhookSetting) (*pb.CheckMessageResponse, error) {
	endpoint, err := w.availableEndpoint(tq, &tq.checks, entity.Ref{})
	switch {
	case err != nil:
		return nil, err
	case endpoint == nil:
		return nil, errors.New("the tenant has no webhook")
	}
	ctx, cancel := context.WithTimeout(w.group.GraceContext(), w.checkTimeout)
	defer cancel()
	resp, how, err := endpoint.check(ctx, q, in, w.now())
	if !w.failsAgain(tq, q.Caller.User, how) {
		w.updateHealth(tq, &tq.checks, how, err)()
	}
	if resp == nil {
		return nil, err
	}
	return resp, nil
}

// check posts a pending message to the endpoint and returns its verdict. If an HTTP status rejects the
// message, it also returns an error for the operator.
func (e *endpoint) check(ctx context.Context, q *entity.PendingAsk, in *pb.WebhookSetting, now time.Time) (*pb.CheckMessageResponse, outcome, error) {
	req := q.Req.(*pb.CheckMessageRequest)
	data := &pb.MessageCheckData{
		Tenant: e.tenant, ConversationId: req.ConversationId, UserId: &q.Caller.User, Seq: req.Seq, Method: req.Method,
		In: in, Content: req.Content, Texts: req.Texts, ServerKey: q.Caller.Key() != "",
	}
	if err := processors.Checker.Admit(data); err != nil {
		return nil, unreadable, err
	}
	body, err := wire.AppendJSON(nil, &pb.MessageCheck{Type: "message.check", Timestamp: timestamp(now), Data: data})
	if err != nil {
		return nil, unreadable, fmt.Errorf("encode the check: %w", err)
	}
	var answer checkAnswer
	id := fmt.Sprintf("chk_%d_%s", cmp.Or(req.ConversationId, q.Caller.Number), strconv.FormatInt(now.UnixNano(), 36))
	how, status, err := e.post(ctx, id, body, &answer)
	switch status { // Treat these as rejections, or a sender could bypass the check by triggering a firewall rule.
	case http.StatusBadRequest, http.StatusForbidden, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return &pb.CheckMessageResponse{Refused: true}, how, err
	}
	if err != nil {
		return nil, how, err
	}
	resp, err := parseVerdict(&answer, req.Texts)
	if errors.Is(err, errNoVerdict) {
		return nil, serverError, err
	}
	if err != nil { // The endpoint may have tried to rewrite the text.
		return &pb.CheckMessageResponse{Invalid: err.Error()}, serverError, err
	}
	return resp, how, nil
}

// A checkAnswer is the body of a response to a check.
type checkAnswer struct {
	bytes.Buffer
	isComplete bool // false if it was interrupted or exceeds maxAnswerBytes
}

func (a *checkAnswer) read(body io.Reader) {
	_, err := io.CopyN(&a.Buffer, body, maxAnswerBytes+1)
	a.isComplete = errors.Is(err, io.EOF)
}

var (
	errAnswerIncomplete = errors.New("the response was interrupted, or is larger than 1 MiB")
	errNoVerdict        = errors.New(`the endpoint's check response has neither "refused" nor "texts"`)
)

// rewriteKey matches a key that shows that a response was meant as a rewrite, even if it is malformed.
var rewriteKey = regexp.MustCompile(`(?i)"(texts?|field|content|caption)"`)

// parseVerdict parses a pb.MessageCheckResult for the texts that were asked. An empty body accepts them, and a refusal
// holds even if its other fields are malformed. Users see the errors, so they quote nothing from the response.
func parseVerdict(answer *checkAnswer, asked []*pb.CheckedText) (*pb.CheckMessageResponse, error) {
	if !answer.isComplete {
		return nil, errAnswerIncomplete
	}
	if len(bytes.TrimSpace(answer.Bytes())) == 0 {
		return &pb.CheckMessageResponse{}, nil
	}
	var lenient struct{ Refused, Reason any }
	if json.Unmarshal(answer.Bytes(), &lenient) == nil && lenient.Refused == true {
		return &pb.CheckMessageResponse{Refused: true, Reason: shortReason(stringOf(lenient.Reason))}, nil
	}
	var result pb.MessageCheckResult
	err := jsonv2.Unmarshal(answer.Bytes(), &result, jsonv2.RejectUnknownMembers(true))
	switch {
	case err == nil && (result.Reason == "" || lenient.Refused != nil):
	case rewriteKey.Match(answer.Bytes()):
		return nil, errors.New(`the response must be {"refused": …, "reason": …} or {"texts": [{"field": …, "text": …}]}`)
	case lenient.Refused == false: // It has other fields too.
		return &pb.CheckMessageResponse{}, nil
	default:
		return nil, errNoVerdict
	}
	fields := map[string]bool{}
	for _, t := range asked {
		fields[t.Field] = true
	}
	for _, t := range result.Texts {
		switch {
		case !fields[t.GetField()]:
			return nil, errors.New("the response has a field that is not in the request's texts")
		case t.Text == "":
			return nil, errors.New("the response has an empty text")
		}
	}
	return &pb.CheckMessageResponse{Texts: result.Texts}, nil
}

// shortReason returns an endpoint's reason as valid UTF-8 of limited length.
func shortReason(reason string) string {
	reason = strings.ToValidUTF8(reason, "�")
	if utf8.RuneCountInString(reason) > maxReasonLength {
		reason = string([]rune(reason)[:maxReasonLength]) + "…"
	}
	return reason
}
