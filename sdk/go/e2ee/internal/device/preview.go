package device

import "kith.example/sdk/go/api"

var errNoPreview = newError("not_found", "preview_unavailable", "the message cannot be shown in a notification")

// Preview decrypts the message of a push notification.
//
// A device that was opened with Config.Preview decrypts in memory. The app decrypts the same envelopes later, so the two
// processes need no lock.
func (d *Device) Preview(chat, seq uint64) (LocalEvent, error) {
	if d.state.Status != Ready {
		return LocalEvent{}, errNoPreview
	}
	c := d.chat(chat)
	if c == nil && d.store.readOnly && isConversationID(chat) {
		c = d.addChat(&Chat{ID: chat})
	}
	if c == nil || IsLocal(chat) || seq == 0 {
		return LocalEvent{}, errNoPreview
	}
	if c.row(seq) == nil {
		if err := c.fetchForPreview(seq); err != nil {
			return LocalEvent{}, err
		}
	}
	return c.preview(seq)
}

func (c *Chat) fetchForPreview(seq uint64) error {
	if !c.device.store.readOnly {
		c.device.needsDialogs = true
		return c.device.Receive(c.ID, &api.Event{})
	}
	page, err := c.fetchHistory(&api.HistoryRequest{Where: &api.HistoryRequest_After{After: seq - 1}, Limit: 1})
	if err != nil || len(page.Events) == 0 || page.Events[0].GetSeq() != seq {
		return err
	}
	return c.receiveMessage(page.Events[0], map[string]bool{})
}

// preview omits a timed message, because a notification would outlive it, and one that may be forged.
func (c *Chat) preview(seq uint64) (LocalEvent, error) {
	r := c.row(seq)
	if r == nil || r.Payload == "" || r.Hidden || r.TimerSeconds > 0 || c.device.IdentityChanged(r.By) {
		return LocalEvent{}, errNoPreview
	}
	return LocalEvent{c.ID, newEvent(r.Seq, r.At, r.By, r.body())}, nil
}
