package console

import (
	"slices"

	"kith/actors/entity"
	"kith/internal/service/webhooks"
)

type webhook struct {
	Configured bool `json:"configured"`
	Waiting    int  `json:"waiting"` // conversations with events that are not delivered yet
	webhooks.Status
}

func (c *Console) webhooks(operator string, req tenantRequest) (w webhook, err error) {
	t, err := c.tenant(operator, req)
	if err == nil {
		w.Status, w.Configured = c.Webhooks.Status(t.number)
		var owed []entity.JournalEntry
		owed, err = c.Host.PendingEvents(webhooks.ConsumerName, t.number, false)
		w.Waiting = len(owed)
	}
	return w, err
}

// redeliverRequest asks to deliver a webhook event again.
type redeliverRequest struct {
	tenantRequest
	ConversationID uint64 `json:"conversation_id"` // 0: only what is waiting
	Seq            uint64 `json:"seq"`
}

// redeliver tries everything that waits now, and repeats one of the latest attempts. It takes no other event:
// the console must not be a way to send old messages anywhere.
func (c *Console) redeliver(operator string, req redeliverRequest) (none, error) {
	t, err := c.tenant(operator, req.tenantRequest)
	if err != nil {
		return none{}, err
	}
	status, _ := c.Webhooks.Status(t.number)
	named := req.ConversationID != 0
	if named && !slices.ContainsFunc(status.Attempts, func(a webhooks.Attempt) bool { return a.ConversationID == req.ConversationID && a.Seq == req.Seq }) {
		return none{}, entity.Errorf(entity.NotFound, "this event is not among the latest attempts any more")
	}
	c.Webhooks.Resume(t.number)
	event := entity.JournalEntry{Ref: entity.Conversation(t.number, req.ConversationID), Seq: req.Seq}
	owed, err := c.Host.PendingEvents(webhooks.ConsumerName, t.number, true)
	if err == nil && named && !slices.Contains(owed, event) {
		c.Webhooks.Handle(event, func(error) {}) // The list of attempts says how it went.
	}
	return none{}, err
}
