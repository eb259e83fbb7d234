package sim

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// BackfillFeature declares a consumer that uses backfill. Some runs omit the consumer, so that it later
// has to backfill from a store with many logs.
var BackfillFeature = entity.Feature{Name: "historian", Parts: []entity.Part{
	entity.ConsumedBy(entity.Consumer{Name: "historian", Events: []proto.Message{&pb.MessageSent{}, &pb.MessageRevoked{}, &pb.MemberJoined{}}, Backfill: true}),
}}

// A fakeConsumer is a journal consumer that handles events early, late, repeatedly or with errors.
// It checks that it receives every event in order.
type fakeConsumer struct {
	w    *world
	name string

	wanted  map[entity.Ref][]uint64 // seqs of the durable events that it subscribes to
	handled map[entity.Ref]uint64   // last seq that was handled or dead-lettered
	panics  int                     // consecutive panics
}

func newFakeConsumer(w *world, name string) *fakeConsumer {
	return &fakeConsumer{w: w, name: name, wanted: map[entity.Ref][]uint64{}, handled: map[entity.Ref]uint64{}}
}

// startConsumers returns the consumers of the node's next run.
func (w *world) startConsumers() map[string]host.Consumer {
	all := map[string]host.Consumer{}
	for _, f := range w.consumers {
		if f.name != BackfillFeature.Name || w.lastRun || w.rng.IntN(4) > 0 {
			all[f.name] = f
		}
	}
	return all
}

// recordEvents adds durable events to each consumer's expected list.
func (w *world) recordEvents(events []*entity.Event) {
	for _, f := range w.consumers {
		for _, e := range events {
			if w.reg.Consumer(f.name).Consumes(e.JournalEntry()) {
				// An erased user's ID was reused. Consumers cannot tell the two logs apart. Continuing from the
				// old seq would fix that, but would show the new user how active the erased one was.
				if old := f.wanted[e.Ref]; len(old) > 0 && e.Ref.Kind == pb.Kind_USER && e.Seq <= old[len(old)-1] {
					f.handled[e.Ref] = max(f.handled[e.Ref], old[len(old)-1])
				}
				f.wanted[e.Ref] = append(f.wanted[e.Ref], e.Seq)
			}
		}
	}
}

// Wants implements host.Consumer.
func (f *fakeConsumer) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (f *fakeConsumer) Handle(e entity.JournalEntry, done func(error)) {
	w := f.w
	w.trace("%s gets %s/%d", f.name, e.Ref, e.Seq)
	if !slices.Contains(f.wanted[e.Ref], e.Seq) {
		w.fail("%s: event %d was delivered before it was durable, or without a subscription", f.name, e.Seq)
	}
	f.checkComplete(e.Ref, e.Seq)
	succeed := func() {
		f.handled[e.Ref] = max(f.handled[e.Ref], e.Seq)
		done(nil)
	}
	switch p := w.rng.IntN(32); {
	case p == 0 && f.panics < 3: // Five panics would dead-letter the event.
		f.panics++
		panic("a simulated panic")
	case p < 3:
		w.queries = append(w.queries, func() { done(errors.New("a simulated error")) })
	case p < 5:
		w.After(time.Hour, succeed)
	case p < 7: // Acknowledge twice.
		w.queries = append(w.queries, succeed, succeed)
	default:
		w.queries = append(w.queries, succeed)
	}
	f.panics = 0
}

// checkComplete checks that the consumer has handled every event of a log before the given seq. It exempts
// dead letters, and events deleted before a backfill could read them.
func (f *fakeConsumer) checkComplete(ref entity.Ref, before uint64) {
	for _, seq := range f.wanted[ref] {
		if seq <= f.handled[ref] || seq >= before || f.name == BackfillFeature.Name && !f.w.check.hasEvent(ref, seq) {
			continue
		}
		view := f.w.db.Snapshot() // After a crash, the store may be one commit ahead of the model.
		f.w.recordDeadLetters(view, ref.Shard())
		if err := view.Close(); err != nil || seq > f.handled[ref] {
			f.w.fail("%s: event %d of %s was never delivered (%v)", f.name, seq, ref, err)
		}
	}
}

// hasEvent reports whether a log has an event. The tombstone of an expired last event does not count.
func (c *checker) hasEvent(ref entity.Ref, seq uint64) bool {
	key := binary.BigEndian.AppendUint16(nil, ref.Shard())
	key = binary.BigEndian.AppendUint32(key, uint32(ref.Tenant))
	key = binary.BigEndian.AppendUint64(append(key, byte(ref.Kind)), ref.ID)
	key = binary.BigEndian.AppendUint64(append(key, logTable), seq)
	row, ok := c.durable.rows[string(key)]
	return ok && !entity.IsTombstone(row)
}

var logTable = byte(proto.GetExtension((&pb.Log{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number)

// recordDeadLetters marks dead-lettered events as handled. It must run before the dead letters expire
// after a month, which a clock jump can trigger.
func (w *world) recordDeadLetters(rows entity.Reader, shard uint16) {
	err := entity.ReadDeadLetters(rows, shard, func(p entity.DeadLetter) bool {
		for _, f := range w.consumers {
			if p.Method == f.name && p.Number > f.handled[p.From] {
				w.trace("%s dead-letters %s/%d: %s", f.name, p.From, p.Number, p.Reason)
				f.handled[p.From] = p.Number
			}
		}
		return true
	})
	if err != nil {
		w.fail("read the dead letters: %w", err)
	}
}

// checkConsumers checks at the end of a run that every consumer has received all its events.
func (w *world) checkConsumers() {
	for _, f := range w.consumers {
		for ref, seqs := range f.wanted {
			f.checkComplete(ref, seqs[len(seqs)-1]+1)
		}
	}
}
