package webhooks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
	"kith/internal/legal/processors"
)

const (
	// checkTimeout bounds a check. The sender of the message waits for it. It is shorter than
	// the time that the host waits for answers, so that Webhook.Check decides what happens if
	// the endpoint does not answer.
	checkTimeout = time.Second
	// maxChecks bounds the concurrent checks. 256: each takes a goroutine and a connection. If
	// endpoints answer in 50 ms, this is enough for 5,000 messages a second.
	maxChecks = 256
	// The endpoint has one check of a person at a time, so that they cannot make it late. Further ones wait for checkQueueTimeout,
	// and only maxSenderChecksBusy while half of all are in use.
	maxSenderChecksBusy = 4
	checkQueueTimeout   = 500 * time.Millisecond
	// maxReasonLength bounds the length of the reason that the sender of a refused message sees,
	// in characters.
	maxReasonLength = 200
)

// sender is somebody whose messages are checked.
type sender struct {
	tenant entity.Tenant
	user   string
}

// senderChecks tracks one sender's checks in progress.
type senderChecks struct {
	checks int
	turn   chan struct{} // full while the endpoint has one
}

var errUnchecked = entity.Errorf(entity.Overloaded, "the webhook of the tenant does not answer")

// Answer lets the webhook of a tenant decide whether a message may be sent. It returns at
// once, and calls done when the check is over.
func (w *Worker) Answer(q *entity.PendingAsk, done func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	from := sender{q.To.Tenant, q.Caller.User}
	theirs := w.senders[from]
	if theirs == nil {
		theirs = &senderChecks{turn: make(chan struct{}, 1)}
	}
	if w.node == nil || w.stopped || w.checks >= maxChecks || w.checks >= maxChecks/2 && theirs.checks >= maxSenderChecksBusy {
		q.Answer(&pb.CheckMessageResponse{Busy: true}, nil)
		go done() // It ends when done returns.
		return
	}
	w.checks++
	theirs.checks++
	w.senders[from] = theirs
	tq := w.queue(q.To.Tenant)
	w.group.Go(func() { // It ends within checkQueueTimeout and checkTimeout.
		var resp *pb.CheckMessageResponse
		err := w.group.Try(func() (err error) {
			resp, err = w.checkInTurn(tq, q, theirs)
			return err
		})
		w.mu.Lock()
		w.checks--
		if theirs.checks--; theirs.checks == 0 {
			delete(w.senders, from)
		}
		w.mu.Unlock()
		if err != nil {
			q.Answer(nil, errUnchecked)
		} else {
			q.Answer(resp, nil)
		}
		done()
	})
}

// checkInTurn waits for the sender's turn. A server key needs none: the endpoint is its own.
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

// failsAgain reports whether a check has failed for the same sender as the one before, which may be their doing, or while the
// endpoint counts as down already. Such a one is only counted.
func (w *Worker) failsAgain(tq *tenantQueue, user string, how outcome) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	again := (how == timedOut || how == unreachable) && tq.checks.failures > 0 && (tq.checked == user || w.now().Before(tq.checks.pausedUntil))
	if tq.checked = user; again {
		w.count(tq, how)
	}
	return again
}

// check makes one attempt, or none while the endpoint counts as down.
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

// check posts a message that is not sent yet, and reads the verdict. A refusal by a status is also
// an error, which the operator sees.
func (e *endpoint) check(ctx context.Context, q *entity.PendingAsk, now time.Time) (*pb.CheckMessageResponse, outcome, error) {
	req, ok := q.Req.(*pb.CheckMessageRequest)
	if !ok {
		return nil, unreadable, errors.New("this server does not support this type of check")
	}
	content, err := wire.AppendJSON(nil, req.Content)
	if err != nil {
		return nil, unreadable, fmt.Errorf("encode the message: %w", err)
	}
	leaves := checkData{e.tenant, req.ConversationId, q.Caller.User, req.Seq, contextOf(req.Setting), content}
	if err := processors.Checker.Admit(leaves); err != nil {
		return nil, unreadable, err
	}
	body, err := json.Marshal(checkRequest{"message.check", now.UTC(), leaves})
	if err != nil {
		return nil, unreadable, fmt.Errorf("encode the check: %w", err)
	}
	var answer bytes.Buffer
	id := fmt.Sprintf("chk_%d_%s", req.ConversationId, strconv.FormatInt(now.UnixNano(), 36))
	how, status, err := e.post(ctx, id, body, &answer)
	switch status { // A sender can provoke these, for example from a firewall, and must not pass unchecked by that.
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
	ConversationID uint64          `json:"conversation_id"`
	UserID         string          `json:"user_id"`
	Seq            uint64          `json:"seq,omitempty"` // of the message that is edited
	In             *messageContext `json:"in,omitempty"`
	Content        json.RawMessage `json:"content"`
}

// parseVerdict reads an answer: empty, or {"refused": true, "reason": "a sentence for the sender"}.
func parseVerdict(answer []byte) (*pb.CheckMessageResponse, error) {
	var said struct {
		Refused bool   `json:"refused"`
		Reason  string `json:"reason"`
	}
	var fields map[string]any // With only other ones, the endpoint may mean a refusal.
	err := errors.Join(json.Unmarshal(answer, &said), json.Unmarshal(answer, &fields))
	if len(bytes.TrimSpace(answer)) > 0 && err != nil || len(fields) > 0 && fields["refused"] == nil && !said.Refused {
		return nil, errors.New("the endpoint's answer to a check is not a JSON object with refused and reason")
	}
	reason := strings.ToValidUTF8(said.Reason, "�")
	if utf8.RuneCountInString(reason) > maxReasonLength {
		reason = string([]rune(reason)[:maxReasonLength]) + "…"
	}
	return &pb.CheckMessageResponse{Refused: said.Refused, Reason: reason}, nil
}
