package oracle

import "bytes"

// editMark follows the header in the text of an edited message. The text keeps its sender and number, because a member
// who recovers the message after the edit receives only the new text.
const editMark = '*'

// pendingEdit is an edit that is not yet acknowledged, or not yet delivered to all members.
type pendingEdit struct {
	text   []byte
	editor int
	at     int64  // when it was sent, in the caller's unit
	seq    uint64 // of the edit's event, as first reported by the server; 0 until then
	waits  int    // members who have not received it yet, including the editor
	acked  bool
}

func isEdited(text []byte) bool { return len(text) > MinTextBytes && text[headBytes] == editMark }

// Edit records an edit of the sender's nth message, which has the seq target. It returns the new text, which it
// derives from filler. A message may be edited only once.
func (c *Checker) Edit(sender int, n, target uint64, filler []byte, now int64) (text []byte) {
	text = bytes.Clone(filler)
	if len(text) == MinTextBytes {
		text = append(text, 0) // Make room for the mark.
	}
	text[headBytes] = editMark
	c.signer.Write(text, c.number, sender, n)
	if c.edits == nil {
		c.edits = map[uint64]*pendingEdit{}
	}
	c.edits[target] = &pendingEdit{text: text, editor: sender, at: now, waits: len(c.members)}
	c.edited++
	c.outstanding += int64(1 + len(c.members))
	return text
}

// EditAcked records the acknowledgement of the edit of the message target. seq is the edit's own event.
func (c *Checker) EditAcked(target, seq uint64) {
	e := c.edits[target]
	if e == nil || e.acked {
		c.counts.Duplicated++
		c.fault("received an ack for an edit of seq %d, which was never sent or already acknowledged", target)
		return
	}
	e.acked = true
	c.settleEdit(e, target, seq)
}

// EditDelivered records that a member has received the event seq, which changes the message target to text. It returns
// when the edit was sent. ok is false for the member's own edit, and for a violation.
func (c *Checker) EditDelivered(to int, seq, target uint64, text []byte) (at int64, ok bool) {
	e := c.edits[target]
	if e == nil || !bytes.Equal(text, e.text) {
		c.counts.Duplicated++
		c.fault("member %d received an edit of seq %d that was never sent, or received it again: %.80q", to, target, text)
		return 0, false
	}
	if c.members[to].advance(seq) {
		c.counts.Reordered++
		c.fault("member %d received the edit at seq %d again, or after a later event", to, seq)
		return 0, false
	}
	e.waits--
	c.settleEdit(e, target, seq)
	return e.at, to != e.editor
}

// settleEdit verifies that an edit's ack and deliveries carry the same seq, and forgets the edit after the last one.
func (c *Checker) settleEdit(e *pendingEdit, target, seq uint64) {
	c.outstanding--
	if e.seq == 0 {
		e.seq = seq
	}
	if e.seq != seq || seq == 0 {
		c.counts.Reordered++
		c.fault("the edit of seq %d has two seqs, %d and %d", target, e.seq, seq)
	}
	if e.acked && e.waits == 0 {
		delete(c.edits, target)
	}
}

// finishEdits counts the missing deliveries of edits as lost.
func (c *Checker) finishEdits() {
	for target, e := range c.edits {
		if e.seq != 0 && e.waits > 0 {
			c.counts.Lost += uint64(e.waits)
			c.fault("%d members never received the edit of seq %d", e.waits, target)
		}
	}
}
