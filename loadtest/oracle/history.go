package oracle

import "fmt"

// A Reading compares the history of a conversation with what was sent. It is used after
// the load, and reads messages in ascending order.
type Reading struct {
	account *Account
	seq     uint64
	next    []uint64 // by sender
	found   []bool   // whether anything of theirs was read
	whole   bool
}

// Reading returns a new one. whole says that the reading starts where the load started,
// so that it must contain each sender's first message.
func (a *Account) Reading(whole bool) *Reading {
	return &Reading{account: a, next: make([]uint64, len(a.senders)), found: make([]bool, len(a.senders)), whole: whole}
}

// Message checks the next message of the history.
func (r *Reading) Message(seq uint64, text []byte) error {
	a := r.account
	conversation, from, n, sealed := a.seal.Open(text)
	switch {
	case seq <= r.seq:
		return fmt.Errorf("conversation %d: its history has seq %d after seq %d", a.number, seq, r.seq)
	case !sealed || conversation != a.number || from >= len(a.senders) || n >= a.senders[from].sent:
		return fmt.Errorf("conversation %d: its history has at seq %d a message that nobody sent: %.80q", a.number, seq, text)
	case (r.found[from] || r.whole) && n != r.next[from]:
		return fmt.Errorf("conversation %d: its history has message %d of sender %d where message %d belongs, at seq %d",
			a.number, n, from, r.next[from], seq)
	}
	r.seq, r.next[from], r.found[from] = seq, n+1, true
	return nil
}

// Finish checks that the history has everything up to the last acknowledged message.
func (r *Reading) Finish() error {
	a := r.account
	for from := range a.senders {
		s := &a.senders[from]
		if !r.found[from] && !r.whole {
			continue // They have no messages in the part that was read.
		}
		for n := r.next[from]; n < s.sent; n++ {
			if f := a.flight(from, n); f == nil || f.exists() {
				return fmt.Errorf("conversation %d: its history ends before message %d of sender %d, which was acknowledged", a.number, n, from)
			}
		}
	}
	return nil
}
