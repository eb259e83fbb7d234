package entity

// These queries run for every conversation in a list. They only read the headers of events,
// and decode no bodies.

// LastBy finds the last message of a member after a seq, up to an ordinal. seq is 0 if there
// is none.
func (v *View) LastBy(number uint32, after, through uint64) (seq, ordinal uint64) {
	if number == 0 {
		return 0, 0 // That is the server.
	}
	if head := v.Head(); head.Ordinal <= through { // Search from the end: active members have written recently.
		v.messagesBefore(head.Seq+1, func(row eventRow, h header) bool {
			if row.seq > after && h.by == number {
				seq, ordinal = row.seq, h.ordinal
			}
			return row.seq > after && seq == 0
		})
		return seq, ordinal
	}
	v.messagesAfter(after, func(row eventRow, h header) bool {
		if h.ordinal <= through && h.by == number {
			seq, ordinal = row.seq, h.ordinal
		}
		return h.ordinal < through
	})
	return seq, ordinal
}

// LastCommitted finds the last event up to a seq whose revision is at most until, and returns
// its seq and revision, or 0 if there is none. Revisions increase with seqs. It is only for
// queries, because commands see no revisions.
func (v *View) LastCommitted(through, until uint64) (seq, revision uint64) {
	first := func(row eventRow) bool {
		seq, revision = row.seq, row.revision()
		return false
	}
	v.eventRows(1, through, true, first)
	if seq == 0 || revision <= until {
		return seq, revision
	}
	low, lowRevision, high := uint64(0), uint64(0), seq // The revision at low is at most until, that at high is larger.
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

// FirstSince returns a seq that divides the log at a time: all events below it are older,
// and all others are not. The log may have no event at this seq. If the server's clock was
// ever wrong, times do not always rise with seqs, and there may be several such places in the
// log. The function then returns one of them.
func (v *View) FirstSince(at int64) uint64 {
	from, through := uint64(1), v.Head().Seq
	for from <= through {
		middle := from + (through-from)/2
		last := uint64(0) // The first event at or after the middle, if it is older.
		v.walk(middle, through, func(seq uint64, h *header) bool {
			if v.eventTime(seq, h.at) < at {
				last = seq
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

// ScanRawMessages yields the messages before a seq, newest first, with the number of their author. It looks up no names and decodes
// nothing, so it is the way to read many messages. A body is only valid until yield returns, and says nothing about who may see it.
func (v *View) ScanRawMessages(before uint64, yield func(seq uint64, author uint32, body []byte) bool) {
	v.messagesBefore(before, func(row eventRow, h header) bool {
		_, body, _ := parseEvent(row.seq, row.val) // It has been parsed once.
		return yield(row.seq, h.by, body)
	})
}
