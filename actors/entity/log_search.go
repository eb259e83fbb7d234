package entity

// The searches in this file run for every conversation in a chat list, so they decode only event headers.

// LastBy returns a member's last message whose seq is greater than after and whose ordinal is at most
// through. seq is 0 if there is none.
func (v *View) LastBy(number uint32, after, through uint64) (seq, ordinal uint64) {
	if number == 0 {
		return 0, 0 // Author 0 is the server.
	}
	if head := v.Head(); head.Ordinal <= through+1 { // Search from the end: active members have written recently.
		v.messagesBefore(head.Seq+1, func(row eventRow, h header) bool {
			if row.seq > after && h.ordinal <= through && h.by == number {
				seq = row.seq
				ordinal = h.ordinal
			}
			return row.seq > after && seq == 0
		})
		return seq, ordinal
	}
	v.EachBy(number, after, through, func(s, o uint64) { seq, ordinal = s, o })
	return seq, ordinal
}

// EachBy yields a member's messages whose seq is greater than after and whose ordinal is at most through, oldest first.
func (v *View) EachBy(number uint32, after, through uint64, yield func(seq, ordinal uint64)) {
	v.messagesAfter(after, func(row eventRow, h header) bool {
		if h.ordinal <= through && h.by == number {
			yield(row.seq, h.ordinal)
		}
		return h.ordinal < through
	})
}

// LastCommitted returns the seq and revision of the last event with seq <= through and revision <= until,
// or zeros if there is none. It relies on revisions increasing with seqs. Only queries may call it,
// because commands cannot see revisions.
func (v *View) LastCommitted(through, until uint64) (seq, revision uint64) {
	first := func(row eventRow) bool {
		seq, revision = row.seq, row.revision()
		return false
	}
	v.eventRows(1, through, true, first)
	if seq == 0 || revision <= until {
		return seq, revision
	}
	// Invariant: revision(low) <= until < revision(high).
	low := uint64(0)
	lowRevision := uint64(0)
	high := seq
	for low+1 < high {
		middle := low + (high-low)/2
		seq = 0
		v.eventRows(middle, high-1, false, first)
		if seq == 0 || revision > until {
			high = middle
			continue
		}
		low, lowRevision = seq, revision
	}
	return low, lowRevision
}

// FirstSince returns the seq that separates messages older than at (Unix milliseconds) from the rest. There
// may be no event with that exact seq. If a clock error left timestamps out of order, it returns any one
// such boundary. It ignores other events, which can be newer than the imported messages that follow them.
func (v *View) FirstSince(at int64) uint64 {
	from := uint64(1)
	through := v.Head().Seq
	for from <= through {
		middle := from + (through-from)/2
		last := uint64(0) // The first message at or after the middle, if it is older.
		v.messagesAfter(middle-1, func(row eventRow, h header) bool {
			if row.seq <= through && v.eventTime(row.seq, h.at) < at {
				last = row.seq
			}
			return false
		})
		if last != 0 {
			from = last + 1
		} else {
			through = middle - 1
		}
	}
	return from
}

// ScanRawMessages yields the messages before a seq, newest first, with their author numbers and encoded
// bodies. It is the fastest way to read many messages. It does not check visibility, and body is valid
// only until yield returns.
func (v *View) ScanRawMessages(before uint64, yield func(seq uint64, author uint32, body []byte) bool) {
	v.messagesBefore(before, func(row eventRow, h header) bool {
		_, body, _ := parseEvent(row.seq, row.val) // messagesBefore already validated the row.
		return yield(row.seq, h.by, body)
	})
}
