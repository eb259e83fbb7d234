package console

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/internal/service/webhooks"
)

type webhook struct {
	Configured bool `json:"configured"`
	Waiting    int  `json:"waiting"` // number of conversations with undelivered events
	webhooks.Status
}

func (c *Console) webhooks(operator string, req tenantRequest) (w webhook, err error) {
	t, err := c.tenant(operator, req)
	if err == nil {
		w.Status, w.Configured = t.webhookStatus()
		var pending []entity.JournalEntry
		pending, err = c.Host.PendingEvents(webhooks.ConsumerName, t.number, false)
		w.Waiting = len(pending)
	}
	return w, err
}

func (t tenant) webhookStatus() (s webhooks.Status, configured bool) {
	s, configured = t.Webhooks.Status(t.number)
	for _, other := range t.others.webhook(t.number) {
		s.Add(other)
	}
	return s, configured
}

// redeliverRequest asks to deliver a webhook event again.
type redeliverRequest struct {
	tenantRequest
	ConversationID uint64 `json:"conversation_id"` // zero retries only pending events
	Seq            uint64 `json:"seq"`
}

// redeliver immediately retries all pending events, and optionally resends one recently attempted event.
// It rejects older events so that the console cannot be used to exfiltrate message history.
func (c *Console) redeliver(operator string, req redeliverRequest) (none, error) {
	t, err := c.tenant(operator, req.tenantRequest)
	if err != nil {
		return none{}, err
	}
	status, _ := t.webhookStatus()
	named := req.ConversationID != 0
	if named && !slices.ContainsFunc(status.Attempts, func(a webhooks.Attempt) bool { return a.ConversationID == req.ConversationID && a.Seq == req.Seq }) {
		return none{}, errWebhookAttemptNotFound
	}
	c.Webhooks.Resume(t.number)
	c.others.resume(t.number)
	event := entity.JournalEntry{Ref: entity.Conversation(t.number, req.ConversationID), Seq: req.Seq}
	pending, err := c.Host.PendingEvents(webhooks.ConsumerName, t.number, true)
	if err == nil && named && !slices.Contains(pending, event) {
		c.resend(event)
		c.others.resend(event)
	}
	return none{}, err
}

// resend delivers an event again if it belongs to this node's replica set.
func (c *Console) resend(event entity.JournalEntry) none {
	if c.Host.Owns(event.Ref) {
		c.Webhooks.Handle(event, func(error) {}) // The result appears in the list of attempts.
	}
	return none{}
}
