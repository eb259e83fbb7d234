package entity

import (
	"time"

	"kith.example/actors/pb"
)

// If the operator accepted a clock that was ahead, events can have future timestamps. They are not
// rewritten, since seqs define the order, but nothing should wait for those times. The first Step after
// the correction therefore records the current time as an upper bound for all earlier events.
//
// If the clock was behind, events look older than they are and would expire early. The server records such
// periods, and Steps measure the age of the affected events from the correction.

// ClockLag is a period during which the server's clock was behind.
type ClockLag = pb.ClockLag

var clockCorrections = OneRow[pb.LogTimeBound]() // exists only after a clock that was ahead

// recordClockCorrection stores a time bound and runs the OnClockBack hooks if the last event has a future
// timestamp.
func (tx *Tx) recordClockCorrection() {
	now := tx.now.UnixMilli()
	if tx.head.At <= now {
		return
	}
	if past, ok := clockCorrections.Get(tx); !ok || past.Through < tx.head.Seq || past.At > now {
		clockCorrections.Put(tx, &pb.LogTimeBound{Through: tx.head.Seq, At: now})
		for _, undo := range tx.reg.onClockBack[tx.ref.Kind] {
			undo(tx)
		}
	}
}

// EventTime returns the time of an event, which is never later than now.
func (v *View) EventTime(e *Event) time.Time { return time.UnixMilli(v.eventTime(e.Seq, e.At)) }

const (
	// linearScanLimit is the number of messages that LastUntil scans before it switches to a galloping
	// search. One seek costs about as much.
	linearScanLimit = 16
	// scanLimitAfterGallop limits the messages scanned after the galloping search. More than
	// 2*linearScanLimit are needed only after a clock error.
	scanLimitAfterGallop = 256
)

// LastUntil returns the seq and time of the last message that precedes seq before and was sent no later
// than until, or zeros if there is none. Times are Unix milliseconds. It does not decode bodies.
func (v *View) LastUntil(before uint64, until int64) (seq uint64, at int64) {
	head := v.Head()
	at = v.eventTime(head.Seq, head.At)
	if head.Message == head.Seq && head.Seq < before && at <= until {
		return head.Seq, at
	}
	left := linearScanLimit
	look := func(row eventRow, h header) bool {
		at = v.eventTime(row.seq, h.at)
		before = row.seq
		if at <= until {
			seq = row.seq
		}
		left--
		return seq == 0 && left > 0
	}
	v.messagesBefore(min(before, head.Message+1), look)
	if seq == 0 && left == 0 {
		left = scanLimitAfterGallop
		v.messagesBefore(v.gallopBack(before, until), look)
	}
	if seq == 0 {
		return 0, 0
	}
	return seq, at
}

// gallopBack searches backward for the point where the log crosses the time until. It returns a seq
// slightly above that point, and at most before. The stride grows until it overshoots and then halves, so
// the cost depends on the distance searched rather than on the log's length.
func (v *View) gallopBack(before uint64, until int64) uint64 {
	for from, leap := uint64(1), uint64(4*linearScanLimit); before-from > 2*linearScanLimit; leap = min(4*leap, before) {
		to := before - min(leap, (before-from)/2)
		older := false
		v.messagesAfter(to-1, func(row eventRow, h header) bool {
			older = row.seq < before && v.eventTime(row.seq, h.at) <= until
			return false
		})
		if older {
			from = to
		} else {
			before = to
		}
	}
	return before
}

func (v *View) eventTime(seq uint64, at int64) int64 {
	now := v.now.UnixMilli()
	if at <= now {
		return min(now, v.correctedTime(at))
	}
	v.MarkVolatile() // The result follows the clock.
	if past, ok := clockCorrections.Get(v); ok && seq <= past.Through {
		return min(now, past.At)
	}
	return now
}

// correctedTime adjusts a timestamp for periods when the server's clock was behind. It returns the latest
// possible real time, in Unix milliseconds.
func (v *View) correctedTime(at int64) int64 {
	if v.tx == nil {
		return at // Lags matter only for deletion, which queries never do.
	}
	for _, l := range v.tx.lags {
		if at > l.From && at <= l.Through {
			at += l.By
		}
	}
	return at
}

// CorrectedTime adjusts a row's timestamp, in Unix milliseconds, for clock errors. The result is never
// later than now.
func (v *View) CorrectedTime(at int64) time.Time {
	return time.UnixMilli(min(v.now.UnixMilli(), v.correctedTime(at)))
}
