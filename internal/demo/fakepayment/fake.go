// Package fakepayment is a payment provider for `kith dev` and tests. It serves the part of Stripe's HTTP API that
// package payment uses, and a checkout page that accepts only test cards. Unlike stripe-mock, it keeps
// state and rejects invalid transitions. Every API key that starts with "sk_test_" is a separate account.
package fakepayment

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"sync"
	"time"
)

// maxObjects limits the number of checkouts and of customers, which stay in memory.
const maxObjects = 100_000

// maxRefunds limits the refunds of one charge.
const maxRefunds = 1000

// A Server is the provider's HTTP handler. Serve it only on loopback.
type Server struct {
	// Now returns the time at which checkouts and subscriptions start. Change it only before the first request.
	Now func() time.Time

	mux http.ServeMux

	mu        sync.Mutex          // guards the fields below
	sessions  map[string]*session // by ID without its prefix
	customers map[string]*customer
	replies   map[string]savedReply // by API key and idempotency key
	holding   bool
	held      []Event
	intercept func(*http.Request) Fault

	refundStatus string // of new refunds
}

// A session is a Checkout Session with its payment or subscription. Their IDs differ only in the prefix.
type session struct {
	id, account, pageURL, returnURL     string
	title, currency, interval, customer string
	amount                              int64
	metadata                            map[string]string
	manualCapture                       bool
	number                              int // in the order of creation
	created                             time.Time

	paymentMetadata      map[string]string
	subscriptionMetadata map[string]string

	status             string // open, complete or expired
	paymentStatus      string // empty, requires_capture, succeeded or canceled
	subscriptionStatus string // empty, active, past_due or canceled
	periodEnd          time.Time
	cancelAtPeriodEnd  bool
	charges            []*charge // oldest first
}

type customer struct {
	account string
	hasCard bool
}

// New returns a provider without any data.
func New() *Server {
	s := &Server{Now: time.Now, sessions: map[string]*session{}, customers: map[string]*customer{}, replies: map[string]savedReply{}}
	s.refundStatus = "succeeded"
	s.mountAPI()
	s.mux.HandleFunc("GET /pay/{id}", s.servePage)
	s.mux.HandleFunc("POST /pay/{id}", s.servePage)
	return s
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// Totals summarizes the state of all accounts.
type Totals struct {
	Open          int   // pages that still accept a card
	Holds         int   // authorizations that are neither captured nor released
	Charges       int   // captured payments and paid subscription periods
	Charged       int64 // the sum of the charges
	Refunded      int64 // the sum of the refunds that have not failed
	Subscriptions int   // excludes canceled subscriptions
	Customers     int
}

// Totals returns the current totals.
func (s *Server) Totals() Totals {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := Totals{Customers: len(s.customers)}
	for _, c := range s.sessions {
		for _, ch := range c.charges {
			t.Charges++
			t.Charged += c.amount
			t.Refunded += ch.refunded()
		}
		switch {
		case c.status == "open":
			t.Open++
		case c.paymentStatus == "requires_capture":
			t.Holds++
		case c.isSubscribed():
			t.Subscriptions++
		}
	}
	return t
}

// A Fault is a simulated failure of an API request.
type Fault int

// The faults.
const (
	NoFault      Fault = iota
	LoseRequest        // status 503; the request has no effect
	LoseResponse       // status 503; the request takes effect
	Throttle           // status 429
	Forbid             // status 403, as for a restricted key
	EmptyPage          // a list without items that claims to have more
)

// Intercept calls f before each API request. f may block, and may change r.Form. Pass nil to remove it.
func (s *Server) Intercept(f func(r *http.Request) Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = f
}

// Renew ends the current period of a subscription, or of all subscriptions if id is empty. Unless renewal is
// off, a new period starts, whose payment succeeds if paid is true.
func (s *Server) Renew(id string, paid bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.sessions {
		if !c.isSubscribed() || id != "" && id != "sub_"+c.id {
			continue
		}
		if c.cancelAtPeriodEnd {
			s.endSubscription(c)
			continue
		}
		c.startPeriod(c.periodEnd, paid)
		s.emit(c, "customer.subscription.updated", c.subscriptionJSON())
	}
}

func (s *Server) endSubscription(c *session) {
	c.subscriptionStatus = "canceled"
	s.emit(c, "customer.subscription.deleted", c.subscriptionJSON())
}

func (s *Server) addCustomer(account string) string {
	id := "cus_" + rand.Text()
	s.customers[id] = &customer{account: account}
	return id
}

func (c *session) isSubscribed() bool {
	return c.subscriptionStatus == "active" || c.subscriptionStatus == "past_due"
}

func (c *session) startPeriod(start time.Time, paid bool) {
	c.periodEnd = start.AddDate(0, 1, 0)
	if c.interval == "year" {
		c.periodEnd = start.AddDate(1, 0, 0)
	}
	c.subscriptionStatus = "past_due"
	if paid {
		c.subscriptionStatus = "active"
		c.charges = append(c.charges, &charge{id: fmt.Sprint(c.id, "_", len(c.charges)), start: start, end: c.periodEnd})
	}
}
