package entity

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A sweep deletes an entity's expired data: old changes and messages, stored replies, and rows with a TTL
// (see ttlTable). Every entity with such data has a sweep timer.

// maxSwept limits the events or rows that one sweep Step processes.
const maxSwept = 1000

// maxSweptMessages limits the messages per sweep Step. Each is read several times, and step_reads can be
// as low as 2,000.
const maxSweptMessages = 200

// sweepRound is the precision of a sweep's time. Everything that expires within an hour is
// swept together.
const sweepRound = time.Hour

// Values of SweepCount.Class. Expired rows use their table's name.
const (
	SweptMessages = "messages"
	SweptChanges  = "changes"
)

// SweepCount is the number of items of one class that a sweep deleted.
type SweepCount struct {
	Class string
	Count int
}

// SweptClasses returns all classes of SweepCount.
func (r *Registry) SweptClasses() []string {
	all := []string{SweptMessages, SweptChanges}
	for _, l := range r.ttlTables {
		all = append(all, l.name())
	}
	return all
}

// countSwept counts one deleted item.
func (tx *Tx) countSwept(class string) {
	if n := len(tx.swept); n == 0 || tx.swept[n-1].Class != class {
		tx.swept = append(tx.swept, SweepCount{Class: class})
	}
	tx.swept[len(tx.swept)-1].Count++
}

// sweepName is the key of the sweep's timer. It has no method.
var sweepName pb.TimerKey

// scheduleSweep sets the sweep timer if the Step wrote data that expires before the next sweep. requests
// is the earliest expiry of the Step's stored replies, or zero.
func (m *Memory) scheduleSweep(tx *Tx, requests time.Time) {
	var due time.Time
	if last := m.head; len(tx.events) > 0 && last.Seq > last.Message { // The previous event may be a tombstone, which is no longer needed.
		at := tx.eventTime(last.Seq, last.At)
		due = time.UnixMilli(max(at, tx.now.Add(-RecoveryWindow.Of(tx.policy)).UnixMilli())).Add(RecoveryWindow.Of(tx.policy))
	}
	for _, e := range tx.events {
		switch life := MessageTTL.Of(tx.policy); {
		case e.header.class == pb.Class_CHANGE:
			due = earlier(due, tx.now.Add(RecoveryWindow.Of(tx.policy)))
		case life != policy.Unlimited:
			due = earlier(due, time.UnixMilli(e.At).Add(life))
		}
	}
	due = earlier(earlier(due, requests), tx.firstExpiry())
	if due.IsZero() {
		return
	}
	at := m.sweepTime(due)
	if m.sweepAt != 0 && m.sweepAt <= at {
		tx.charge(1) // Charge for the skipped read, so that limits do not depend on caching.
		return
	}
	if row, ok := timers.Get(tx, sweepName); ok && row.At <= at {
		m.sweepAt = row.At
		return
	}
	tx.setTimer(sweepName, &pb.Timer{At: at})
	m.sweepAt = at
}

// sweepTime returns when to sweep data that expires at t. Per-entity jitter spreads sweeps over the
// following hour.
func (m *Memory) sweepTime(t time.Time) int64 {
	own := time.Duration(mix(m.ref.ID) % uint64(sweepRound))
	return t.Add(sweepRound - own).Truncate(sweepRound).Add(own).UnixMilli()
}

// Sweep runs the OnChange hooks and sweeps the entity immediately. The host calls it after a policy
// change.
func (m *Memory) Sweep(r *Registry, env Env) Outcome {
	return m.recoverStep(func() Outcome { return m.sweep(r, env, r.policyHooks...) })
}

// sweep deletes what has expired, and sets the timer again if there is more.
func (m *Memory) sweep(r *Registry, env Env, changes ...*policyHook) Outcome {
	call := &Call{To: m.ref, Caller: Caller{Tenant: m.ref.Tenant}} // The sweep's tells need the tenant for their asks.
	tx := m.begin(r, call, env)
	tx.recordClockCorrection()
	tx.dropTimer(sweepName)
	for _, c := range changes {
		if c.kind == m.ref.Kind {
			c.run(tx)
		}
	}
	next := earlier(m.sweepChanges(tx), tx.sweepTTLTables())
	if !next.Equal(tx.now) { // If next is now, the batch is already full.
		for _, hook := range r.sweepHooks {
			if hook.kind == m.ref.Kind {
				next = earlier(next, hook.run(tx))
			}
		}
		next = earlier(next, tx.sweepMessages())
	}
	if tx.err != nil {
		panic("entity: a hook rejected the deletion of expired messages: " + tx.err.Msg)
	}
	if len(tx.events) > 0 {
		next = earlier(next, tx.now.Add(RecoveryWindow.Of(tx.policy)))
	}
	var none requestRecord // A sweep has no request, but its events can finish a log segment.
	plan := m.requests.prepare(m, r, call, tx, &none, nil, env)
	extra := m.requests.store(m, tx, appendOutbox(nil, tx.tells), plan, none, nil, env)
	extra = m.requests.sweep(m, extra, bucketOf(env.Now.Add(-RequestWindow.Of(env.Policy))))
	if oldest, ok := m.requests.oldest(m); ok {
		next = earlier(next, bucketEnd(oldest, RequestWindow.Of(env.Policy)))
	}
	m.sweepAt = 0
	if !next.IsZero() {
		at := tx.now.UnixMilli() // Continue immediately if work remains.
		if next.After(tx.now) {
			at = m.sweepTime(next)
		}
		tx.setTimer(sweepName, &pb.Timer{At: at})
		m.sweepAt = at
	}
	return Outcome{NextTimer: tx.nextTimer, Events: tx.events, Signals: tx.signals, Tells: tx.tells, Swept: tx.swept, Writes: m.applyWrites(tx, extra)}
}

// earlier returns the earlier of two times, treating the zero time as never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// sweepChanges deletes changes that are older than the recovery window, and moves the floor.
// It returns when the next ones expire, or zero.
func (m *Memory) sweepChanges(tx *Tx) (next time.Time) {
	floor := floors.Edit(tx)
	from := max(1, floor.Changes)
	until := tx.now.Add(-RecoveryWindow.Of(tx.policy)).UnixMilli()
	run := uint64(0)
	looked := 0
	at := from
	tx.walk(from, tx.head.Seq-1, func(seq uint64, h *header) bool {
		looked++
		if looked > maxSwept {
			next = tx.now
			return false
		}
		change := h.class == pb.Class_CHANGE
		if at := tx.eventTime(seq, h.at); change && at > until {
			next = time.UnixMilli(at).Add(RecoveryWindow.Of(tx.policy))
			return false
		}
		if change {
			tx.countSwept(SweptChanges)
		}
		switch {
		case change && run == 0:
			run = seq
		case !change && run != 0:
			tx.Drop(run, seq-1)
			run = 0
		}
		at = seq + 1
		return true
	})
	if run != 0 {
		tx.Drop(run, at-1)
	}
	if next.IsZero() {
		at = max(at, tx.head.Seq) // No changes are left before the last event.
		next = tx.sweepLastChange()
	}
	if at > from {
		floor = floors.Edit(tx)
		floor.Changes = at
		floors.Put(tx, floor)
	}
	return next
}

// sweepLastChange replaces the log's last event with a tombstone if it is an expired change. The row cannot
// be deleted, because it stores the log's position. It returns when the change expires, or zero.
// Emitting a new event instead would make every idle chat look changed. A device that missed only this change must sync.
func (tx *Tx) sweepLastChange() (next time.Time) {
	seq := tx.head.Seq
	if seq == tx.head.Message {
		return next
	}
	old := tx.row(seq)
	if old.val == nil || IsTombstone(old.val) {
		return next
	}
	h := tx.header(old)
	if end := time.UnixMilli(tx.eventTime(seq, h.at)).Add(RecoveryWindow.Of(tx.policy)); end.After(tx.now) {
		return end
	}
	body := &pb.Unreadable{}
	h.number = unreadable
	h.by = 0
	h.keyID = 0
	tx.replaceRow(old, encodeEvent(seq, &h, tx.reg.events.of(body), body))
	tx.countSwept(SweptChanges)
	floor := floors.Edit(tx)
	floor.Heard = seq + 1
	floors.Put(tx, floor)
	return next
}

// sweepMessages deletes messages older than MessageTTL. It returns the next expiry, or zero.
func (tx *Tx) sweepMessages() (next time.Time) {
	life := MessageTTL.Of(tx.policy)
	rules := tx.reg.kinds[tx.ref.Kind]
	if life == policy.Unlimited || rules.Expire == nil {
		return next
	}
	floor, _ := floors.Get(tx)
	from := max(1, floor.GetMessages())
	until := tx.now.Add(-life).UnixMilli()
	last := uint64(0)
	looked := 0
	reached := from
	tx.walk(from, tx.head.Seq, func(seq uint64, h *header) bool {
		looked++
		if looked > maxSweptMessages {
			next = tx.now
			return false
		}
		if at := tx.eventTime(seq, h.at); h.class == pb.Class_HISTORY {
			if at > until {
				next = time.UnixMilli(at).Add(life)
				return false
			}
			last = seq
			tx.countSwept(SweptMessages)
		}
		reached = seq + 1
		return true
	})
	if last != 0 {
		rules.Expire(tx, from, last)
	}
	if reached > from {
		floor := floors.Edit(tx)
		floor.Messages = reached
		floors.Put(tx, floor)
	}
	return next
}

// ttlTable is a table whose rows the kernel deletes when they expire. The time comes from a field
// of the row (at) or from its key (FOR_A_TIME).
type ttlTable struct {
	number uint32
	rows   protoreflect.MessageType
	at     protoreflect.FieldDescriptor // nil if the key starts with HOUR
	ttl    *policy.Key                  // nil if at is the expiry time itself
}

// ttlTables returns the feature tables with a TTL, sorted by number. Kernel tables are swept separately.
func ttlTables(tables map[uint32]protoreflect.MessageType) (all []ttlTable) {
	for _, number := range slices.Sorted(maps.Keys(tables)) {
		d := tables[number].Descriptor()
		t := tableOf(d)
		if number >= firstFeatureTable && (t.At != "" || t.Retention == pb.Table_FOR_A_TIME) {
			all = append(all, ttlTable{number, tables[number], d.Fields().ByName(protoreflect.Name(t.At)), policy.KeyOf(t.Keep)})
		}
	}
	return all
}

// Hour returns the HOUR key part for a row written at t. It identifies an 8-hour bucket.
func Hour(t time.Time) uint32 { return bucketOf(t) }

// RetentionHash returns a hash of a policy's retention periods.
func (r *Registry) RetentionHash(p *policy.Policy) uint64 {
	h := fnv.New64a()
	spans := []time.Duration{MessageTTL.Of(p), RecoveryWindow.Of(p), RequestWindow.Of(p)}
	for _, l := range r.ttlTables {
		if l.ttl != nil {
			spans = append(spans, l.ttl.Value(p).(time.Duration))
		}
	}
	for _, c := range r.policyHooks {
		spans = append(spans, c.key.Of(p))
	}
	for _, hook := range r.sweepHooks {
		spans = append(spans, hook.ttl.Of(p))
	}
	for _, span := range spans {
		fmt.Fprintln(h, span)
	}
	return h.Sum64()
}

func (l *ttlTable) name() string { return string(l.rows.Descriptor().Name()) }

// expiresAt returns when a row expires, or zero if it never does.
func (l *ttlTable) expiresAt(tx *Tx, key Key, row proto.Message) time.Time {
	keep := time.Duration(0)
	if l.ttl != nil {
		keep = l.ttl.Value(tx.policy).(time.Duration)
	}
	if keep == policy.Unlimited {
		return time.Time{}
	}
	if l.at == nil {
		hour, _ := key.TakeU32()
		return bucketEnd(hour, keep)
	}
	at := row.ProtoReflect().Get(l.at).Int()
	if at == 0 {
		return time.Time{}
	}
	if l.ttl != nil && at <= tx.now.UnixMilli() { // at is the write time, so correct it for clock lag.
		at = tx.correctedTime(at)
	}
	return time.UnixMilli(at).Add(keep)
}

// firstExpiry returns the earliest expiry among the rows that this Step wrote, or zero.
func (tx *Tx) firstExpiry() (first time.Time) {
	if len(tx.touched) == 0 {
		return first
	}
	for i := range tx.reg.ttlTables {
		l := &tx.reg.ttlTables[i]
		if !slices.Contains(tx.touched, l.number) {
			continue
		}
		start := tableKey(refKey(nil, tx.ref), l.number)
		for _, key := range tx.order {
			if s := tx.local[key]; s.val != nil && inRange(key, start, prefixEnd(start)) {
				first = earlier(first, l.expiresAt(tx, Key(key[len(start):]), s.msg))
			}
		}
	}
	return first
}

// sweepTTLTables deletes expired rows. It returns the next expiry, or zero.
func (tx *Tx) sweepTTLTables() (next time.Time) {
	for i := range tx.reg.ttlTables {
		l := &tx.reg.ttlTables[i]
		start := tableKey(refKey(nil, tx.ref), l.number)
		tx.scan(start, prefixEnd(start), false, func(key []byte, s *slot) bool {
			tx.charge(1)
			row := s.msg
			if row == nil {
				row = l.rows.New().Interface()
				if err := Unmarshal(s.val, row); err != nil {
					panic(storageFault{err})
				}
			}
			ends := l.expiresAt(tx, Key(key[len(start):]), row)
			if ends.IsZero() || ends.After(tx.now) {
				next = earlier(next, ends)
				return l.at != nil // HOUR keys sort by expiry, so those tables can stop here.
			}
			tx.put(l.number, key, &slot{})
			tx.countSwept(l.name())
			return len(tx.order) < maxSwept
		})
		if len(tx.order) >= maxSwept {
			return tx.now
		}
	}
	return next
}
