package fakepayment

import (
	"crypto/rand"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A charge is a captured payment, or the payment for one period of a subscription.
type charge struct {
	id         string // of its PaymentIntent, without the prefix
	start, end time.Time
	refunds    []*refund // oldest first

	disputeStatus string // empty if there is no dispute
	disputedAt    time.Time
}

type refund struct {
	id     string
	amount int64
	status string // succeeded, pending or failed
}

// SetRefundStatus sets the status of new refunds, which is "succeeded" at first. It can also be "pending" or "failed".
func (s *Server) SetRefundStatus(status string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refundStatus = status
}

// ChangeRefunds gives the refunds that have one status another one, as a bank's late answer does.
func (s *Server) ChangeRefunds(from, to string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.sessions {
		for _, ch := range c.charges {
			for _, re := range ch.refunds {
				if re.status == from {
					re.status = to
				}
			}
		}
	}
}

// ExpireIdempotencyKeys forgets all idempotency keys, which Stripe can do after 24 hours.
func (s *Server) ExpireIdempotencyKeys() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.replies)
}

// ExpireHolds releases all authorizations, as a bank does after about a week.
func (s *Server) ExpireHolds() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.sessions {
		if c.paymentStatus == "requires_capture" {
			c.paymentStatus = "canceled"
		}
	}
}

// refunded returns the total of the refunds that have not failed.
func (ch *charge) refunded() (total int64) {
	for _, re := range ch.refunds {
		if re.status != "failed" {
			total += re.amount
		}
	}
	return total
}

// findCharge returns the session of a PaymentIntent of the request's account, and its charge if it has one.
func (s *Server) findCharge(r *http.Request, paymentID string) (*session, *charge) {
	id := strings.TrimPrefix(paymentID, "pi_")
	sessionID, _, _ := strings.Cut(id, "_")
	c := s.sessions[sessionID]
	if c == nil || c.account != accountOf(r) {
		return nil, nil
	}
	for _, ch := range c.charges {
		if ch.id == id {
			return c, ch
		}
	}
	return c, nil
}

func (s *Server) createRefund(r *http.Request) reply {
	c, ch := s.findCharge(r, r.Form.Get("payment_intent"))
	switch {
	case !r.Form.Has("payment_intent"):
		return failure(http.StatusBadRequest, "parameter_missing")
	case c == nil:
		return failure(http.StatusBadRequest, "resource_missing")
	case ch == nil: // An authorization must be canceled instead.
		return failure(http.StatusBadRequest, "payment_intent_unexpected_state")
	case ch.isChargedBack():
		return failure(http.StatusBadRequest, "charge_disputed")
	case ch.refunded() == c.amount:
		return failure(http.StatusBadRequest, "charge_already_refunded")
	case len(ch.refunds) >= maxRefunds:
		return failure(http.StatusTooManyRequests, "rate_limit")
	}
	re := &refund{id: "re_" + rand.Text(), amount: c.amount - ch.refunded(), status: s.refundStatus}
	if r.Form.Has("amount") {
		amount, err := strconv.ParseInt(r.Form.Get("amount"), 10, 64)
		switch {
		case err != nil || amount < 1 || !isWhole(amount, c.currency):
			return failure(http.StatusBadRequest, "parameter_invalid_integer")
		case amount > re.amount:
			return failure(http.StatusBadRequest, "amount_too_large")
		}
		re.amount = amount
	}
	ch.refunds = append(ch.refunds, re)
	return ok(re.json(c, ch))
}

func (s *Server) listRefunds(r *http.Request) reply {
	c, ch := s.findCharge(r, r.Form.Get("payment_intent"))
	if c == nil {
		return failure(http.StatusBadRequest, "resource_missing")
	}
	var all []object
	if ch != nil {
		for _, re := range slices.Backward(ch.refunds) {
			all = append(all, re.json(c, ch))
		}
	}
	return pageOf(r, all, nil)
}

func (re *refund) json(c *session, ch *charge) object {
	return object{"id": re.id, "object": "refund", "amount": re.amount, "currency": c.currency, "status": re.status, "payment_intent": "pi_" + ch.id}
}
