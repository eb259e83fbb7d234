package entity

import (
	"fmt"

	"kith.example/actors/pb"
)

// rangeDelete is a range of keys that is deleted with one write.
type rangeDelete struct {
	lower, upper []byte // a nil upper is unbounded
	version      uint64 // version of the deleting Step; 0 for the current Step
}

func inRangeDeletes(rangeDeletes []rangeDelete, key []byte) bool {
	for _, s := range rangeDeletes {
		if inRange(string(key), s.lower, s.upper) {
			return true
		}
	}
	return false
}

// deleteRange deletes a range of rows, including any that this Step has written so far. Later writes to
// the range survive, because range deletes are committed first.
func (tx *Tx) deleteRange(lower, upper []byte) {
	tx.chargeWrite()
	for key := range tx.local {
		if inRange(key, lower, upper) {
			tx.local[key] = &slot{}
		}
	}
	tx.rangeDeletes = append(tx.rangeDeletes, rangeDelete{lower: lower, upper: upper})
	tx.lastTable = 0
}

// Drop deletes the events in [from, through] with one write. Devices that missed them can no longer
// recover. A Step that drops the log's last event must emit a new one, because that row holds the last
// seq.
func (tx *Tx) Drop(from, through uint64) { tx.drop(from, through, through) }

// DropUnreadable is like Drop for events that no member can read anymore. Devices that missed them can
// still recover.
func (tx *Tx) DropUnreadable(from, through uint64) { tx.drop(from, through, 0) }

// DropMessages deletes the messages in [from, through] from the entity's log. Changes among
// them are kept until the recovery window is over. The same Step must then emit an event
// that names the range, so that devices which were offline can still recover.
func (tx *Tx) DropMessages(from, through uint64) {
	until := tx.now.Add(-RecoveryWindow.Of(tx.policy)).UnixMilli()
	run, change := uint64(0), uint64(0) // change is the last change that is deleted.
	tx.walk(from, through, func(seq uint64, h *header) bool {
		switch stays := h.class == pb.Class_CHANGE && h.at > until; {
		case stays && run != 0:
			tx.drop(run, seq-1, change)
			run = 0
		case !stays && run == 0:
			run = seq
		}
		if h.class == pb.Class_CHANGE && h.at <= until {
			change = seq
		}
		return true
	})
	if run != 0 {
		tx.drop(run, through, change)
	}
}

// drop deletes events. change is the seq of the last change among them, or 0.
func (tx *Tx) drop(from, through, change uint64) {
	if from == 0 || from > through || through > tx.memory.head.Seq {
		panic(fmt.Sprintf("entity: Drop of events %d to %d", from, through))
	}
	tx.dropped = max(tx.dropped, through)
	tx.saveInlineReplies(from, through)
	kept := tx.logged[:0]
	for _, l := range tx.logged {
		if l.seq < from || l.seq > through {
			kept = append(kept, l)
		}
	}
	tx.logged = kept
	tx.deleteRange(logKey(nil, tx.ref, from), logKey(nil, tx.ref, through+1))
	floor := floors.Edit(tx)
	if change != 0 {
		floor.Heard = max(floor.Heard, change+1)
	}
	floor.Seq = max(floor.Seq, through+1)
	floors.Put(tx, floor)
}

// applyRangeDelete applies a deletion to the memory, and returns its write.
func (m *Memory) applyRangeDelete(c rangeDelete) Write {
	c.version = m.version
	m.packed = nil
	m.needsPacking = true
	for key, s := range m.rows {
		if inRange(key, c.lower, c.upper) {
			m.cacheRow(key, &slot{version: max(s.version, m.version)})
		}
	}
	m.dropEvents(func(l eventRow) bool { return inRange(string(logKey(nil, m.ref, l.seq)), c.lower, c.upper) })
	m.requests.dropRange(m, c)
	m.rangeDeletes = append(m.rangeDeletes, c)
	return Write{Key: c.lower, End: c.upper}
}

// floors stores the seq from which an entity's log is complete.
var floors = OneRow[pb.LogFloor]()

// Floor returns the earliest seq from which a device can recover. Earlier changes have been deleted.
func (v *View) Floor() uint64 {
	floor, _ := floors.Get(v)
	return max(1, floor.GetHeard())
}
