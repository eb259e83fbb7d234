package entity

import (
	"encoding/binary"
	"fmt"
	"time"

	"kith/actors/pb"
)

// A Tell is a command from one entity to another. It takes effect exactly once, in order for
// each pair of entities. It is stored with the other writes of its Step, so it is never lost.
// The receiver stores the last number from each sender, so it is never run twice.
type Tell struct {
	From     Ref
	Number   uint64 // 1, 2, 3 … for each sender
	Call     Call   // Method is nil if it is unknown, if the request cannot be decoded, or for a follower
	At       time.Time
	Replayed bool // it is a replayed dead letter, so it may come after later tells

	// Unknown means that this server does not know the method or the follower. A newer or an
	// older version may.
	Unknown bool

	row *pb.Outbox
}

var (
	outboxHead  = OneRow[pb.OutboxHead]()
	inbox       = TableBy[pb.HeardKey]()
	outbox      = TableBy[pb.OutboxKey]()
	deadLetters = TableBy[pb.DeadLetterKey]()
)

// Tell sends a command to another entity, after commit. It is made for the
// caller of this Step.
func (tx *Tx) Tell(to Ref, req Message) {
	if to == tx.ref {
		panic("entity: an entity must use Continue to tell itself something")
	}
	if !to.IsAssistant() {
		tx.send(to, req)
	}
}

// Continue sends a command to the same entity, after commit, so that long work is split into
// several Steps and other calls can run in between. req says where to continue.
func (tx *Tx) Continue(req Message) { tx.send(tx.ref, req) }

// IsTell reports whether the command is a tell. Nobody reads its reply, and while it is refused as
// overloaded, all later tells of its sender wait.
func (tx *Tx) IsTell() bool { return tx.isTell }

// nextTell is the number of the next tell.
func (tx *Tx) nextTell() uint64 {
	head := outboxHead.Edit(tx)
	head.Number++
	outboxHead.Put(tx, head)
	return head.Number
}

func (tx *Tx) send(to Ref, req Message) {
	m := tx.method(req)
	if m == nil || m.ReadOnly() || m.On != to.Kind || to.Tenant != tx.ref.Tenant {
		panic(fmt.Sprintf("entity: %s cannot be sent to %s by %s", req.ProtoReflect().Descriptor().Name(), to, tx.ref))
	}
	if len(tx.tells) >= StepTells.Of(tx.policy) {
		panic(limitExceeded{"tells"})
	}
	body, err := req.MarshalVT()
	if err != nil {
		panic(storageFault{err})
	}
	t := &Tell{From: tx.ref, Number: tx.nextTell(), At: tx.now, Call: Call{Method: m, To: to, Caller: tx.caller, Req: req}}
	t.row = &pb.Outbox{
		Method: m.Name, User: tx.caller.User, UserNumber: tx.caller.Number, Device: tx.caller.Device,
		Request: body, At: tx.now.UnixMilli(),
	}
	tx.tells = append(tx.tells, t)
}

// Receive runs a tell on its receiver, unless that has received it before. A tell that is
// refused counts as received, and is not retried. One that is overloaded or panics does not.
func (m *Memory) Receive(r *Registry, t *Tell, env Env) Outcome {
	return m.recoverStep(func() Outcome {
		remember := func(tx *Tx) {
			tx.isTell = true
			inbox.Put(tx, t.inboxKey(), &pb.Heard{Number: t.Number})
		}
		tx := m.begin(r, &t.Call, env)
		if last, ok := inbox.Get(tx, t.inboxKey()); ok && last.Number >= t.Number {
			return Outcome{Duplicate: true}
		}
		out := m.step(r, &t.Call, env, remember)
		if out.Err != nil && out.Err.Code != Overloaded {
			tx := m.begin(r, &t.Call, env)
			remember(tx)
			if late := t.Call.Method.kind.OnRefusedTell; late != nil && t.From != m.ref {
				late(tx, t.From)
			}
			out.Tells = tx.tells
			out.Writes = m.applyWrites(tx, appendOutbox(nil, tx.tells))
		}
		return out
	})
}

// inboxKey returns the key of the row that notes that this tell was received. There is one
// row for each sender, and one for each replayed tell, because these come out of order.
func (t *Tell) inboxKey() pb.HeardKey {
	k := pb.HeardKey{From: t.From.key()}
	if t.Replayed {
		k.Again = string(Key(nil).U64(t.Number))
	}
	return k
}

// DeleteInboxRow deletes the note that a tell was received, once its sender has durably deleted
// the tell, and unless a later one was received since.
func (m *Memory) DeleteInboxRow(r *Registry, t *Tell, env Env) Outcome {
	return m.recoverStep(func() Outcome {
		tx := m.begin(r, &t.Call, env)
		if last, ok := inbox.Get(tx, t.inboxKey()); !ok || last.Number > t.Number {
			return Outcome{}
		}
		inbox.Delete(tx, t.inboxKey())
		return Outcome{Writes: m.applyWrites(tx, nil)}
	})
}

// systemPrefix returns the beginning of the keys of rows that belong to a shard and to no
// entity. They are sorted before all entities of the shard.
func systemPrefix(shard uint16, table uint32) []byte {
	b := binary.BigEndian.AppendUint16(nil, shard)
	return tableKey(append(b, 0, 0, 0, 0, 0), table) // tenant 0, kind 0
}

// key returns the key of the tell in a table of its sender's shard, which is sorted by sender,
// receiver and number.
func (t *Tell) key(table uint32) []byte {
	return pb.OutboxKey{From: t.From.key(), To: t.Call.To.key(), Number: t.Number}.AppendTo(systemPrefix(t.From.Shard(), table))
}

func appendOutbox(writes []Write, tells []*Tell) []Write {
	for _, t := range tells {
		val, err := t.row.MarshalVT()
		if err != nil {
			panic(storageFault{err})
		}
		writes = append(writes, Write{Key: t.key(outbox.num), Val: val})
	}
	return writes
}

// Done returns the writes that delete a tell which was received.
func (t *Tell) Done() []Write { return []Write{{Key: t.key(outbox.num)}} }

// DeadLetter returns the writes that make a tell a dead letter.
func (t *Tell) DeadLetter(reason string, now time.Time) []Write {
	val, err := (&pb.DeadLetter{Tell: t.row, Reason: reason, ParkedAt: now.UnixMilli()}).MarshalVT()
	if err != nil {
		panic(storageFault{err})
	}
	return []Write{{Key: t.key(outbox.num)}, {Key: t.key(deadLetters.num), Val: val}}
}

// Replay returns the writes that move a dead letter back to the outbox.
func (t *Tell) Replay() []Write {
	t.Replayed, t.row.Again = true, true
	return append(appendOutbox(nil, []*Tell{t}), Write{Key: t.key(deadLetters.num)})
}

// Outbox calls yield with all undelivered tells of a shard, in order for each pair of
// entities. A host delivers them when it starts.
func (r *Registry) Outbox(rows Reader, shard uint16, yield func(*Tell) bool) error {
	prefix := systemPrefix(shard, outbox.num)
	return r.scanTells(rows, prefix, parseOutbox, yield)
}

func parseOutbox(val []byte) (*pb.Outbox, error) {
	row := &pb.Outbox{}
	return row, row.UnmarshalVT(val)
}

// OutboxAfter calls yield with the tells that follow one in the outbox, for the same pair of
// entities, in order.
func (r *Registry) OutboxAfter(rows Reader, t *Tell, yield func(*Tell) bool) error {
	prefix := systemPrefix(t.From.Shard(), outbox.num)
	last := t.key(outbox.num)
	pair := last[:len(last)-8]
	return r.scanFrom(rows, prefix, append(last, 0), prefixEnd(pair), parseOutbox, yield)
}

// DeadLetters calls yield with all dead letters of a shard.
func (r *Registry) DeadLetters(rows Reader, shard uint16, yield func(*Tell) bool) error {
	prefix := systemPrefix(shard, deadLetters.num)
	return r.scanTells(rows, prefix, func(val []byte) (*pb.Outbox, error) {
		row := &pb.DeadLetter{}
		err := row.UnmarshalVT(val)
		return row.Tell, err
	}, yield)
}

func (r *Registry) scanTells(rows Reader, prefix []byte, parse func([]byte) (*pb.Outbox, error), yield func(*Tell) bool) error {
	return r.scanFrom(rows, prefix, prefix, prefixEnd(prefix), parse, yield)
}

// scanFrom yields the tells in [lower, upper) of a table whose rows start with
// prefix.
func (r *Registry) scanFrom(rows Reader, prefix, lower, upper []byte, parse func([]byte) (*pb.Outbox, error), yield func(*Tell) bool) (err error) {
	scanErr := rows.Scan(lower, upper, false, func(key, val []byte) bool {
		var row *pb.Outbox
		if row, err = parse(val); err != nil {
			return false
		}
		return yield(r.tellOf(key[len(prefix):], row))
	})
	if scanErr != nil {
		return scanErr
	}
	return err
}

// Method returns the name of the tell's method, even if this server does not know it. For an event
// that a follower has not handled yet, it is the name of the follower.
func (t *Tell) Method() string { return t.row.Method }

// tellOf decodes a tell from its row. If the method is unknown, or the request cannot be
// decoded, Call.Method is nil.
func (r *Registry) tellOf(k Key, row *pb.Outbox) *Tell {
	key, _ := pb.OutboxKey{}.TakeFrom(k)
	from := refOf(key.From)
	t := &Tell{From: from, Number: key.Number, row: row, At: time.UnixMilli(row.At), Replayed: row.Again}
	t.Call = Call{To: refOf(key.To), Caller: Caller{Tenant: from.Tenant, User: row.User, Number: row.UserNumber, Device: row.Device}}
	if t.Call.To.IsExternal() { // It is an event for a follower: see Owed.
		t.Unknown = r.consumers[row.Method] == nil
		return t
	}
	m := r.byName[row.Method]
	if t.Unknown = m == nil; m != nil {
		req := m.New()
		if req.(Message).UnmarshalVT(row.Request) == nil {
			t.Call.Method, t.Call.Req = m, req
		}
	}
	return t
}
