package webhooks

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"time"

	"kith.example/actors/entity"
)

// maxRecentAttempts limits the attempts per tenant that are kept for the operator's console.
const maxRecentAttempts = 50

// A Status describes the health of a tenant's webhook.
type Status struct {
	Host     string    `json:"host"`            // only the host, because the full URL may contain a secret
	Failures int       `json:"failures"`        // consecutive failed deliveries and checks
	Error    string    `json:"error,omitempty"` // the most recent failure
	Attempts []Attempt `json:"attempts"`        // newest first
}

// An Attempt is the result of one delivery attempt. It omits the response body, which may echo message
// content.
type Attempt struct {
	At             time.Time `json:"at"`
	Type           string    `json:"type"`
	ConversationID uint64    `json:"conversation_id"` // zero if the event is not from a conversation
	Seq            uint64    `json:"seq"`
	Status         int       `json:"status,omitempty"` // the HTTP status, or zero if there was no response
	Error          string    `json:"error,omitempty"`
	TookMs         float64   `json:"took_ms"`

	// For callbacks; see adminapi.CallbackDelivery.
	MessageID string `json:"msg_id,omitempty"`
	Result    string `json:"result,omitempty"`
}

// Status returns the health of a tenant's webhook. ok is false if the tenant has no webhook.
func (w *Worker) Status(t entity.Tenant) (s Status, ok bool) {
	if !w.Wants(t) {
		return s, false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	tq := w.queue(t)
	if tq.endpoint == nil {
		return s, false
	}
	if u, err := url.Parse(tq.endpoint.url); err == nil {
		s.Host = u.Host
	}
	s.Failures = tq.events.failures + tq.checks.failures
	s.Attempts = append([]Attempt{}, tq.attempts...)
	for _, h := range []health{tq.events, tq.checks} {
		if h.failures > 0 {
			s.Error = fmt.Sprint(h.last)
		}
	}
	slices.Reverse(s.Attempts)
	return s, true
}

// Add adds the status of the same webhook in another replica set.
func (s *Status) Add(other Status) {
	s.Failures += other.Failures
	s.Error = cmp.Or(s.Error, other.Error)
	s.Attempts = mergeAttempts(s.Attempts, other.Attempts)
}

// mergeAttempts returns the newest attempts of two lists, each of which has the newest first.
func mergeAttempts(a, b []Attempt) []Attempt {
	all := append(slices.Clip(a), b...)
	if len(a) > 0 {
		slices.SortStableFunc(all, func(a, b Attempt) int { return b.At.Compare(a.At) })
	}
	return all[:min(len(all), maxRecentAttempts)]
}

// Resume ends the circuit breaker's pause, so that the tenant's endpoint can be retried immediately.
func (w *Worker) Resume(t entity.Tenant) {
	w.mu.Lock()
	defer w.mu.Unlock()
	tq := w.queue(t)
	tq.events.pausedUntil, tq.checks.pausedUntil = time.Time{}, time.Time{}
}

func (w *Worker) recordAttempt(tq *tenantQueue, a Attempt, err error) {
	a.TookMs = float64(time.Since(a.At).Microseconds()) / 1000
	if err != nil {
		a.Result = "failed"
		a.Error = err.Error()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	tq.attempts = append(tq.attempts[max(0, len(tq.attempts)-maxRecentAttempts+1):], a)
}
