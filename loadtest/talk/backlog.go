package talk

// This file has the open loop: a person sends when a message is due, and not when an earlier one is through.

// Due adds a message that should have been written at a time, from which its latency counts. Conversation.Send sends it,
// unless the person is not connected or has Rules.InFlight messages without an acknowledgement: then it waits.
func (p *Person) Due(at int64) {
	p.due = append(p.due, at)
	p.Give(0)
}

// Backlog returns the number of messages that are due and not sent.
func (p *Person) Backlog() int { return len(p.due) }

// GiveUp drops the messages that are due and not sent, and returns their number. Each counts as acknowledged and delivered
// now, because it would have taken at least so long.
func (p *Person) GiveUp() (unsent int) {
	r := p.conversation.rules
	now := r.Now()
	for _, at := range p.due {
		if r.Times != nil {
			Record(r.Times.Acked, now-at)
			Record(r.Times.Delivered, now-at)
		}
	}
	unsent, p.due = len(p.due), nil
	return unsent
}

// appendDue appends the frames of the messages that are due and may be sent. It does not wait for deliveries, so that people
// can write to those who are away.
func (p *Person) appendDue(out []byte) ([]byte, error) {
	c, n := p.conversation, 0
	for ; n < len(p.due) && p.Ready() && p.unacked < c.rules.InFlight && c.Account.MakeRoom(p.member); n++ {
		frame, err := p.Next(p.due[n])
		if err != nil {
			return out, err
		}
		out = append(out, frame...)
		p.unacked++
	}
	if n == len(p.due) {
		p.due = p.due[:0] // Without a backlog, nothing is allocated.
	} else {
		p.due = p.due[n:]
	}
	return out, nil
}
