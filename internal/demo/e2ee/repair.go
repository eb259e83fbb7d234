package e2ee

import (
	"context"
	"maps"
	"slices"
	"time"
)

const (
	// repairWindow is how long the sender of a message answers repair requests for it.
	repairWindow = 30 * 24 * time.Hour
	// maxRepairSeqs limits the seqs in one request.
	maxRepairSeqs = 100
	// maxQueuedRepairs limits the seqs queued for one requesting device. That device repeats any dropped request.
	maxQueuedRepairs = 10 * maxRepairSeqs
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
	opening
}

// requestRepairs asks the authors of missing messages to send them again.
func (c *Conversation) requestRepairs(ctx context.Context) error {
	d := c.device
	now := c.device.cfg.Now()
	due := map[string][]uint64{} // by author
	for _, seq := range slices.Sorted(maps.Keys(c.missing)) {
		if r := c.missing[seq]; r.repair.isDue(now) && r.sender.user != "" && now.Sub(r.at) < repairWindow {
			due[r.sender.user] = append(due[r.sender.user], seq)
		}
	}
	for author, seqs := range due {
		if err := d.fetchKeys(ctx, author); err != nil {
			return err
		}
		var events []outgoing
		for batch := range slices.Chunk(seqs, maxRepairSeqs) {
			events = append(events, toEach(d.users[author].devices, "kith.repair", repairRequest{c.id, batch})...)
		}
		if _, err := d.sendEvents(ctx, c.id, events); err != nil {
			return err
		}
		for _, seq := range seqs {
			c.missing[seq].repair.attempted(now)
		}
	}
	return nil
}

// receiveRepairRequest queues a request, so that it is answered after the latest deletions are known.
func (d *Device) receiveRepairRequest(sender peerDevice, request repairRequest) {
	c := d.conversations[request.Conversation]
	if c != nil && len(request.Seqs) <= maxRepairSeqs && len(c.requests[sender]) < maxQueuedRepairs {
		c.requests[sender] = append(c.requests[sender], request.Seqs...)
	}
}

// answerRepairs resends each requested message if it was encrypted for the requester's identity.
//
// A user ID survives an account takeover, so a new identity gets nothing, not even undelivered messages: only the
// server says what was delivered. A user who resets their identity loses the messages that were on their way.
func (c *Conversation) answerRepairs(ctx context.Context) error {
	now := c.device.cfg.Now()
	maps.DeleteFunc(c.sent, func(_ uint64, m *sentMessage) bool { return now.Sub(m.at) >= repairWindow })
	for requester, seqs := range c.requests {
		if err := c.device.fetchKeys(ctx, requester.user); err != nil {
			return err
		}
		listed := slices.Contains(c.device.users[requester.user].devices, requester) // It may have been signed out.
		isMember := slices.Contains(c.members, requester.user)
		var events []outgoing
		for _, seq := range slices.Compact(slices.Sorted(slices.Values(seqs))) {
			if m := c.sent[seq]; listed && isMember && m != nil && m.readers[requester.user] == requester.master {
				events = append(events, outgoing{to: requester, eventType: "kith.resend", content: resend{c.id, seq, m.opening}})
			}
		}
		if len(events) > 0 {
			c.roster = nil // The next message starts a new session, with fresh device keys.
			c.device.linkTo(requester).suspect(now)
		}
		if _, err := c.device.sendEvents(ctx, c.id, events); err != nil {
			return err
		}
		delete(c.requests, requester)
	}
	return nil
}

func (d *Device) receiveResend(sender peerDevice, answer resend) {
	if c := d.conversations[answer.Conversation]; c != nil && c.missing[answer.Seq] != nil {
		c.resolve(c.missing[answer.Seq], sender, answer.opening)
	}
}
