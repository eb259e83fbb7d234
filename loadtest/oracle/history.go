package oracle

import "fmt"

// HistoryCheck compares a conversation's history, in ascending order, with the messages sent. It is
// used after the load.
type HistoryCheck struct {
	checker *Checker
	seq     uint64
	next    []uint64 // next expected message number, by sender
	found   []bool   // whether any message was seen, by sender
	edited  int      // number of edited messages seen
	whole   bool
}

// NewHistoryCheck starts a history check. If whole is set, the history must start with each sender's first
// message.
func (c *Checker) NewHistoryCheck(whole bool) *HistoryCheck {
	return &HistoryCheck{checker: c, next: make([]uint64, len(c.senders)), found: make([]bool, len(c.senders)), whole: whole}
}

// Message checks the next message of the history.
func (c *HistoryCheck) Message(seq uint64, text []byte) error {
	a := c.checker
	conversation, from, n, sealed := a.signer.Verify(text)
	switch {
	case seq <= c.seq:
		return fmt.Errorf("conversation %d: history has seq %d after seq %d", a.number, seq, c.seq)
	case !sealed || conversation != a.number || from >= len(a.senders) || n >= a.senders[from].sent:
		return fmt.Errorf("conversation %d: history has a message at seq %d that was never sent: %.80q", a.number, seq, text)
	case (c.found[from] || c.whole) && n != c.next[from]:
		return fmt.Errorf("conversation %d: history has message %d of sender %d instead of message %d, at seq %d",
			a.number, n, from, c.next[from], seq)
	}
	if isEdited(text) {
		c.edited++
	}
	c.seq = seq
	c.next[from] = n + 1
	c.found[from] = true
	return nil
}

// Finish checks that the history has everything up to the last acknowledged message and, if it is whole, every edit.
func (c *HistoryCheck) Finish() error {
	a := c.checker
	for from := range a.senders {
		s := &a.senders[from]
		if !c.found[from] && !c.whole {
			continue // The sender has no messages in the checked range.
		}
		for n := c.next[from]; n < s.sent; n++ {
			if f := a.flight(from, n); f == nil || f.exists() {
				return fmt.Errorf("conversation %d: history ends before message %d of sender %d, which was acknowledged", a.number, n, from)
			}
		}
	}
	if c.whole && c.edited != a.edited {
		return fmt.Errorf("conversation %d: history has %d edited messages instead of %d", a.number, c.edited, a.edited)
	}
	return nil
}
