package simclient

// This file has the open loop: a user sends when a message is due, and not when an earlier one is through.

// Due adds a message that should have been written at a time, from which its latency counts. Conversation.Send sends it,
// unless the user is not connected or has Rules.InFlight messages without an acknowledgement: then it waits.
func (u *User) Due(at int64) {
	u.due = append(u.due, at)
	u.AddSlots(0)
}

// Backlog returns the number of messages that are due and not sent.
func (u *User) Backlog() int { return len(u.due) }

// GiveUp drops the messages that are due and not sent, and returns their number. Each counts as acknowledged and delivered
// now, because it would have taken at least so long.
func (u *User) GiveUp() (unsent int) {
	r := u.conversation.config
	now := r.Now()
	for _, at := range u.due {
		if r.Times != nil {
			Record(r.Times.Acked, now-at)
			Record(r.Times.Delivered, now-at)
		}
	}
	unsent, u.due = len(u.due), nil
	return unsent
}

// appendDue appends the frames of the messages that are due and may be sent. It does not wait for deliveries, so that users
// can write to those who are away.
func (u *User) appendDue(out []byte) ([]byte, error) {
	c, n := u.conversation, 0
	for ; n < len(u.due) && u.Ready() && u.unacked < c.config.InFlight && c.Checker.GrowWindow(u.member); n++ {
		frame, err := u.Next(u.due[n])
		if err != nil {
			return out, err
		}
		out = append(out, frame...)
		u.unacked++
	}
	if n == len(u.due) {
		u.due = u.due[:0] // Without a backlog, nothing is allocated.
	} else {
		u.due = u.due[n:]
	}
	return out, nil
}
