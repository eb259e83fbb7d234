package entity

import (
	"time"

	"kith/actors/pb"
)

// A DeadLetter is what an operator may see of a dead letter, or of a command with an unknown
// method: everything except its request and its caller.
type DeadLetter struct {
	From, To Ref
	Number   uint64 // of the tell
	Method   string
	Reason   string
	Sent     time.Time
	ParkedAt time.Time // zero: it is no dead letter, but has an unknown method
}

// ReadDeadLetters calls yield with every dead letter of a shard, by sender, receiver
// and number.
func ReadDeadLetters(rows Reader, shard uint16, yield func(DeadLetter) bool) error {
	prefix := systemPrefix(shard, deadLetters.num)
	var bad error
	err := rows.Scan(prefix, prefixEnd(prefix), false, func(key, val []byte) bool {
		row := &pb.DeadLetter{}
		if bad = row.UnmarshalVT(val); bad != nil {
			return false
		}
		k, _ := pb.DeadLetterKey{}.TakeFrom(key[len(prefix):])
		return yield(DeadLetter{
			From: refOf(k.From), To: refOf(k.To), Number: k.Number,
			Method: row.Tell.GetMethod(), Reason: row.Reason,
			Sent: time.UnixMilli(row.Tell.GetAt()), ParkedAt: time.UnixMilli(row.ParkedAt),
		})
	})
	if bad != nil {
		err = bad
	}
	return err
}

// Delete returns the write that deletes a dead letter.
func (p DeadLetter) Delete() Write {
	key := pb.DeadLetterKey{From: p.From.key(), To: p.To.key(), Number: p.Number}
	return Write{Key: key.AppendTo(systemPrefix(p.From.Shard(), deadLetters.num))}
}

// ReadUnknown calls yield with every tell and timer of a shard whose method this server
// does not know, until it returns false.
func (r *Registry) ReadUnknown(rows Reader, shard uint16, yield func(DeadLetter) bool) error {
	const reason = "this server does not know the method"
	more := true
	err := r.Outbox(rows, shard, func(t *Tell) bool {
		if t.Unknown {
			more = yield(DeadLetter{From: t.From, To: t.Call.To, Number: t.Number, Method: t.Method(), Reason: reason, Sent: t.At})
		}
		return more
	})
	if err != nil || !more {
		return err
	}
	return TimersAfter(rows, shard, nil, func(d DueTimer) bool {
		return r.HasTimerMethod(&d) || yield(DeadLetter{From: d.Ref, To: d.Ref, Method: d.Method(), Reason: reason, Sent: time.UnixMilli(d.At)})
	})
}

// HasTimerMethod reports whether this server has the method of a timer.
func (r *Registry) HasTimerMethod(d *DueTimer) bool {
	method := d.Method()
	return method == "" || r.byName[method] != nil
}
