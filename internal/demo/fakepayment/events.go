package fakepayment

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/stripe/stripe-go/v85"

	"kith.example/internal/payment"
)

// client sends webhooks and test payments. It does not follow redirects.
var client = &http.Client{
	Timeout:       30 * time.Second,
	Transport:     &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// An Event is a webhook request. Tests can change any field before they send it.
type Event struct {
	URL    string
	Secret string         // signs the request
	Type   string         // such as "checkout.session.completed"
	Object map[string]any // the checkout or subscription at the time of the event
}

// HoldEvents stops the delivery of events. A test can then take them, and send them late, repeatedly, in
// another order or never.
func (s *Server) HoldEvents() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holding = true
}

// TakeEvents removes and returns the held events, oldest first.
func (s *Server) TakeEvents() []Event {
	s.mu.Lock()
	defer s.mu.Unlock()
	events := s.held
	s.held = nil
	return events
}

// Send signs and posts the event. It returns an error unless the response has a 2xx status.
func (e Event) Send() error {
	body, err := json.Marshal(object{"id": "evt_" + rand.Text(), "object": "event", "type": e.Type, "data": object{"object": e.Object}})
	if err != nil {
		return err
	}
	req, err := http.NewRequest(http.MethodPost, e.URL, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set(payment.SignatureHeader, stripe.GenerateTestSignedPayload(&stripe.UnsignedPayload{Payload: body, Secret: e.Secret}).Header)
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode/100 != 2 {
		return fmt.Errorf("send %s: %s", e.Type, res.Status)
	}
	return nil
}

// emit sends or holds an event. The caller holds s.mu.
func (s *Server) emit(c *session, eventType string, o object) {
	e := Event{URL: c.metadata["webhook_url"], Secret: payment.FakeWebhookSecret, Type: eventType, Object: o}
	if s.holding {
		s.held = append(s.held, e)
		return
	}
	go func() { _ = e.Send() }() // Exits by the client's timeout. Receivers must tolerate lost events.
}
