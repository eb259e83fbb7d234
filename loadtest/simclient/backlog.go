package simclient

// This file implements open-loop sending: messages are sent on a schedule, without waiting for earlier
// ones to complete.

// Due queues a message whose latency is measured from at, its scheduled time. Conversation.Send sends it
// once the user is connected and has fewer than Config.InFlight unacknowledged messages.
func (u *User) Due(at int64) {
	u.due = append(u.due, at)
	u.AddSlots(0)
}

// Backlog returns the number of queued, unsent messages.
func (u *User) Backlog() int { return len(u.due) }

// GiveUp drops the backlog and returns its size. It records each message's wait so far as a lower bound on
// its latency.
func (u *User) GiveUp() (unsent int) {
	r := u.conversation.config
	now := r.Now()
	for _, at := range u.due {
		if r.Times != nil {
			Record(r.Times.Acked, now-at)
			Record(r.Times.Delivered, now-at)
		}
	}
	unsent = len(u.due)
	u.due = nil
	return unsent
}

// appendDue appends the frames of as many queued messages as the in-flight limit allows. The limit counts
// acks, not deliveries, so offline recipients do not block the sender.
func (u *User) appendDue(out []byte) ([]byte, error) {
	c := u.conversation
	n := 0
	for ; n < len(u.due) && u.Ready() && u.unacked < c.config.InFlight && c.Checker.GrowWindow(u.member); n++ {
		frame, err := u.Next(u.due[n])
		if err != nil {
			return out, err
		}
		out = append(out, frame...)
		u.unacked++
	}
	if n == len(u.due) {
		u.due = u.due[:0] // Reuse the slice.
	} else {
		u.due = u.due[n:]
	}
	return out, nil
}
