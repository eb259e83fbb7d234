package webhooks

import (
	"fmt"
	"net/url"
	"slices"
	"time"

	"kith/actors/entity"
)

// maxRecentAttempts bounds the attempts of a tenant that an operator can see. 50 fill two screens.
const maxRecentAttempts = 50

// A Status says how the webhook of a tenant is.
type Status struct {
	Host     string    `json:"host"`            // the rest of the address may be a secret
	Failures int       `json:"failures"`        // in a row, of deliveries and checks
	Error    string    `json:"error,omitempty"` // of the last one
	Attempts []Attempt `json:"attempts"`        // the latest first
}

// An Attempt says what an endpoint has answered. It has no body, because that may repeat a message.
type Attempt struct {
	At             time.Time `json:"at"`
	Type           string    `json:"type"`
	ConversationID uint64    `json:"conversation_id"` // 0: the event is of an account
	Seq            uint64    `json:"seq"`
	Status         int       `json:"status,omitempty"` // of HTTP; 0: there was no answer
	Error          string    `json:"error,omitempty"`
	TookMs         float64   `json:"took_ms"`
}

// Status returns how the webhook of a tenant is, if it has one.
func (w *Worker) Status(t entity.Tenant) (s Status, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	tq := w.queue(t)
	if tq.endpoint == nil {
		return s, false
	}
	if u, err := url.Parse(tq.endpoint.url); err == nil {
		s.Host = u.Host
	}
	s.Failures, s.Attempts = tq.events.failures+tq.checks.failures, append([]Attempt{}, tq.attempts...)
	for _, h := range []health{tq.events, tq.checks} {
		if h.failures > 0 {
			s.Error = fmt.Sprint(h.last)
		}
	}
	slices.Reverse(s.Attempts)
	return s, true
}

// Resume ends the pause of an endpoint that counts as down.
func (w *Worker) Resume(t entity.Tenant) {
	w.mu.Lock()
	defer w.mu.Unlock()
	tq := w.queue(t)
	tq.events.pausedUntil, tq.checks.pausedUntil = time.Time{}, time.Time{}
}

func (w *Worker) recordAttempt(t entity.Tenant, a Attempt, err error) {
	if a.TookMs = float64(time.Since(a.At).Microseconds()) / 1000; err != nil {
		a.Error = err.Error()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	tq := w.queue(t)
	tq.attempts = append(tq.attempts[max(0, len(tq.attempts)-maxRecentAttempts+1):], a)
}
