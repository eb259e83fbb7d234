package device

import "slices"

const (
	// repairWindow is how long a message is asked for, and how long its sender answers.
	repairWindow = 30 * day
	// maxQueuedRepairs limits the seqs queued for one requesting device. That device repeats any dropped request.
	maxQueuedRepairs = 10 * maxTargets
)

// A repairRequest is the content of a kith.repair event.
type repairRequest struct {
	Conversation uint64   `json:"conversation_id"`
	Seqs         []uint64 `json:"seqs"`
}

// A resend is the content of a kith.resend event.
type resend struct {
	Conversation uint64 `json:"conversation_id"`
	Seq          uint64 `json:"seq"`
	Payload      string `json:"payload"`
	Key          []byte `json:"key"`
}

// waitingRows returns the rows that wait for a repair, and forgets those that have waited too long.
func (c *Chat) waitingRows() (rows []*row) {
	c.Missing = slices.DeleteFunc(c.Missing, func(seq uint64) bool {
		r := c.row(seq)
		if r == nil || r.Status != waiting || c.device.now()-r.At >= repairWindow {
			return true
		}
		rows = append(rows, r)
		return false
	})
	return rows
}

// decryptMissing tries the placeholders again, if keys have arrived.
func (c *Chat) decryptMissing() {
	if !c.HasNewKeys {
		return
	}
	c.HasNewKeys = false
	for _, r := range c.waitingRows() {
		if plain := c.decrypt(r.By, r.Ciphertext); plain != nil {
			c.fill(r, *plain)
		}
	}
}

func (c *Chat) fill(placeholder *row, plain opening) {
	c.Missing = without(c.Missing, placeholder.Seq)
	c.accept(placeholder, plain)
	c.requestReload()
}

// requestRepairs asks the authors of missing messages to send them again.
func (c *Chat) requestRepairs() error {
	d := c.device
	if len(c.Missing) == 0 || d.now() < c.Repair.Next {
		return nil
	}
	wanted := map[string][]uint64{} // by author
	for _, r := range c.waitingRows() {
		wanted[r.By] = append(wanted[r.By], r.Seq)
	}
	for author, seqs := range wanted {
		if err := d.fetchKeys(author); ignoreRefusal(err) != nil {
			return err
		}
		var events []outgoingEvent
		for batch := range slices.Chunk(seqs, maxTargets) {
			events = append(events, toEach(d.keysOf(author).Devices, "kith.repair", repairRequest{c.ID, batch})...)
		}
		if _, err := d.sendEvents(c.ID, events); ignoreRefusal(err) != nil {
			return err
		}
	}
	c.Repair.attempted(d.now())
	return nil
}

// receiveRepairRequest queues a request, so that it is answered after the latest deletions are known.
func (d *Device) receiveRepairRequest(sender peerDevice, request repairRequest) {
	c := d.chats[request.Conversation]
	if c == nil || !c.IsListedByServer() || len(request.Seqs) > maxTargets || len(c.requests[sender]) >= maxQueuedRepairs {
		return
	}
	if c.requests == nil {
		c.requests = map[peerDevice][]uint64{}
	}
	c.requests[sender] = append(c.requests[sender], request.Seqs...)
	d.needsDialogs = true
}

// answerRepairs resends each requested message if it was encrypted for the requester's identity.
//
// A user ID survives an account takeover, so a new identity gets nothing, not even undelivered messages: only the
// server says what was delivered. A user who resets their identity loses the messages that were on their way.
func (c *Chat) answerRepairs() error {
	d := c.device
	if d.needsDialogs {
		return nil
	}
	for requester, seqs := range c.requests {
		if err := d.fetchKeys(requester.User); err != nil {
			return err
		}
		isListed := slices.Contains(d.keysOf(requester.User).Devices, requester) // It may have been signed out.
		isMember := slices.Contains(c.Members, requester.User)
		var events []outgoingEvent
		for _, seq := range slices.Compact(slices.Sorted(slices.Values(seqs))) {
			r := c.row(seq)
			if isListed && isMember && r != nil && r.Readers[requester.User] == requester.Master && d.now()-r.At < repairWindow {
				events = append(events, outgoingEvent{to: requester, eventType: "kith.resend", content: resend{c.ID, seq, r.Payload, r.Key}})
			}
		}
		if len(events) > 0 {
			c.outbound = nil // The next message starts a new session, with fresh device keys.
			d.suspect(requester.User, requester.Curve)
		}
		if _, err := d.sendEvents(c.ID, events); err != nil {
			return err
		}
		delete(c.requests, requester)
	}
	return nil
}

// receiveResend fills a placeholder, if the payload is from its author and matches its commitment.
func (d *Device) receiveResend(sender peerDevice, answer resend) {
	c := d.chat(answer.Conversation)
	if c == nil {
		return
	}
	plain := opening{answer.Payload, answer.Key}
	if r := c.row(answer.Seq); r != nil && r.Status == waiting && r.By == sender.User && plain.matches(r.Commitment) {
		c.fill(r, plain)
	}
}
