package webhooks

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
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

// Answer asks a tenant's webhook or pre-send callbacks whether a message may be sent. It returns
// immediately, and calls done when the check completes.
func (w *Worker) Answer(q *entity.PendingAsk, done func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	from := sender{q.To.Tenant, q.Caller.User}
	theirs := w.senders[from]
	if theirs == nil {
		theirs = &senderChecks{turn: make(chan struct{}, 1)}
	}
	tq := w.queue(q.To.Tenant)
	preSend, isCallback := q.Req.(*pb.PreSendRequest)
	slot, err := w.checks.Take(limiter.Party{Tenant: q.To.Tenant, Account: q.Caller.Account()}, 1)
	if err != nil || w.stopped || isCallback && w.node == nil {
		slot.Release()
		switch {
		case errors.Is(err, limiter.ErrShareExceeded):
			q.Answer(nil, limiter.ErrShareExceeded)
		case isCallback:
			q.Answer(&pb.PreSendResponse{Busy: true}, nil)
		default:
			q.Answer(&pb.CheckMessageResponse{Busy: true}, nil)
		}
		go done() // The goroutine exits when done returns.
		return
	}
	theirs.checks++
	w.senders[from] = theirs
	w.group.Go(func() { // Exits within checkQueueTimeout plus checkTimeout, or within preSendTimeout.
		var resp proto.Message
		err := w.group.Try(func() (err error) {
			if isCallback {
				resp = w.preSend(q.To.Tenant, preSend)
				return nil
			}
			resp, err = w.checkInTurn(tq, q, theirs)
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

// checkInTurn runs a check after the sender's earlier checks finish. Server keys skip the queue, because
// they belong to the endpoint's owner.
func (w *Worker) checkInTurn(tq *tenantQueue, q *entity.PendingAsk, theirs *senderChecks) (*pb.CheckMessageResponse, error) {
	if q.Caller.Key() == "" {
		select {
		case theirs.turn <- struct{}{}:
			defer func() { <-theirs.turn }()
		case <-time.After(checkQueueTimeout):
			return &pb.CheckMessageResponse{Busy: true}, nil
		}
	}
	return w.check(tq, q)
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
func (w *Worker) check(tq *tenantQueue, q *entity.PendingAsk) (*pb.CheckMessageResponse, error) {
	endpoint, err := w.availableEndpoint(tq, &tq.checks, entity.Ref{})
	switch {
	case err != nil:
		return nil, err
	case endpoint == nil:
		return nil, errors.New("the tenant has no webhook")
	}
	ctx, cancel := context.WithTimeout(w.group.GraceContext(), w.checkTimeout)
	defer cancel()
	resp, how, err := endpoint.check(ctx, q, w.now())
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
func (e *endpoint) check(ctx context.Context, q *entity.PendingAsk, now time.Time) (*pb.CheckMessageResponse, outcome, error) {
	req, ok := q.Req.(*pb.CheckMessageRequest)
	if !ok {
		return nil, unreadable, errors.New("this server does not support this type of check")
	}
	content, err := wire.AppendJSON(nil, req.Content)
	if err != nil {
		return nil, unreadable, fmt.Errorf("encode the message: %w", err)
	}
	leaves := checkData{e.tenant, req.ConversationId, q.Caller.User, req.Seq, req.Method, contextOf(req.Setting), content}
	if err := processors.Checker.Admit(leaves); err != nil {
		return nil, unreadable, err
	}
	body, err := json.Marshal(checkRequest{"message.check", now.UTC(), leaves})
	if err != nil {
		return nil, unreadable, fmt.Errorf("encode the check: %w", err)
	}
	var answer bytes.Buffer
	id := fmt.Sprintf("chk_%d_%s", cmp.Or(req.ConversationId, q.Caller.Number), strconv.FormatInt(now.UnixNano(), 36))
	how, status, err := e.post(ctx, id, body, &answer)
	switch status { // Treat these as rejections, or a sender could bypass the check by triggering a firewall rule.
	case http.StatusBadRequest, http.StatusForbidden, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		return &pb.CheckMessageResponse{Refused: true}, how, err
	}
	if err != nil {
		return nil, how, err
	}
	resp, err := parseVerdict(answer.Bytes())
	if err != nil {
		return nil, serverError, err
	}
	return resp, how, nil
}

// checkRequest is the body of a message.check request.
type checkRequest struct {
	Type      string    `json:"type"`
	Timestamp time.Time `json:"timestamp"`
	Data      checkData `json:"data"`
}

type checkData struct {
	Tenant         string          `json:"tenant"`
	ConversationID uint64          `json:"conversation_id,omitempty"`
	UserID         string          `json:"user_id"`
	Seq            uint64          `json:"seq,omitempty"`    // set when an existing message is edited
	Method         string          `json:"method,omitempty"` // set unless a message is sent or edited
	In             *messageContext `json:"in,omitempty"`
	Content        json.RawMessage `json:"content"`
}

// parseVerdict parses a check response, such as {"refused": true, "reason": "text for the sender"}. An
// empty body accepts the message.
func parseVerdict(answer []byte) (*pb.CheckMessageResponse, error) {
	var said struct {
		Refused bool   `json:"refused"`
		Reason  string `json:"reason"`
	}
	var fields map[string]any // An object without "refused" may be a misspelled rejection.
	err := errors.Join(json.Unmarshal(answer, &said), json.Unmarshal(answer, &fields))
	if len(bytes.TrimSpace(answer)) > 0 && err != nil || len(fields) > 0 && fields["refused"] == nil && !said.Refused {
		return nil, errors.New("the endpoint's check response is not a JSON object with refused and reason")
	}
	return &pb.CheckMessageResponse{Refused: said.Refused, Reason: shortReason(said.Reason)}, nil
}

// shortReason returns an endpoint's reason as valid UTF-8 of limited length.
func shortReason(reason string) string {
	reason = strings.ToValidUTF8(reason, "�")
	if utf8.RuneCountInString(reason) > maxReasonLength {
		reason = string([]rune(reason)[:maxReasonLength]) + "…"
	}
	return reason
}
