package entity

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"runtime/debug"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A Head is the end of an entity's log.
type Head struct {
	Seq     uint64 // seq of the last event; 0 if the entity does not exist
	Ordinal uint64 // the number of history events so far
	Message uint64 // seq of the last history event, or 0
	At      int64  // time of the last event, in Unix milliseconds

	// The author numbers of the last two history events, or 0 if they were not appended since the entity was loaded.
	by, previousBy uint32
}

// PreviousAuthor returns the author number of the message before the last one, or 0 if it has none or is not known. It
// depends on what is in memory, so use it only to skip a read of the log.
func (h Head) PreviousAuthor() uint32 { return h.previousBy }

// ReadScope is the part of a log that a viewer may read. The zero value is empty.
type ReadScope struct {
	Intervals []*pb.Interval // sorted, inclusive; only the last one may be open (through 0)
	Hidden    func(seq uint64) bool
	Since     uint64 // the log's head when the viewer last joined
	// HiddenAsks means that Hidden may ask other entities, so a loop must prefetch.
	HiddenAsks bool
	// SignalsOnly means that the viewer's sessions receive only signals and see an empty log. The viewer
	// reads events through queries.
	SignalsOnly bool
	// RoomAccess is set for rooms.
	RoomAccess *RoomAccess
}

// FullScope is the scope of a viewer who may read the whole log.
var FullScope = ReadScope{Intervals: []*pb.Interval{{From: 1}}}

// Allows reports whether the viewer may read the event at seq.
func (r ReadScope) Allows(seq uint64) bool {
	return r.Covers(seq) && (r.Hidden == nil || !r.Hidden(seq))
}

// Covers reports whether seq is within the viewer's intervals. Unlike Allows, it includes hidden events,
// such as messages that the viewer deleted for themselves.
func (r ReadScope) Covers(seq uint64) bool {
	for _, in := range r.Intervals {
		if seq >= in.From && (in.Through == 0 || seq <= in.Through) {
			return true
		}
	}
	return false
}

// Trim clears the fields of e that were overwritten by a later event outside the scope. For example, a
// message edited after the viewer left has no text. It modifies e, which must not be shared.
func (r ReadScope) Trim(e *Event) {
	if e.Body == nil {
		return
	}
	for _, l := range e.Type.amended {
		body := e.Body.ProtoReflect()
		if seq := body.Get(l.seq).Uint(); seq == 0 || r.Covers(seq) {
			continue
		}
		body.Clear(l.seq)
		for _, f := range l.fields {
			body.Clear(f)
		}
	}
}

// Last returns the last seq up to head that the viewer may see, or 0.
func (r ReadScope) Last(head uint64) uint64 {
	for _, in := range slices.Backward(r.Intervals) {
		switch {
		case in.From > head:
			continue
		case in.Through != 0:
			return min(in.Through, head)
		default:
			return head
		}
	}
	return 0
}

var logTable = tableOf((&pb.Log{}).ProtoReflect().Descriptor()).Number

// logKey is the key of an event row.
func logKey(b []byte, ref Ref, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(tableKey(refKey(b, ref), logTable), seq)
}

// Head returns the end of the log, as v sees it.
func (v *View) Head() Head {
	if v.tx != nil {
		return v.tx.head
	}
	return v.readLast().head
}

// readLast reads the log's last event, and caches it for the rest of the query.
func (v *View) readLast() *queryCache {
	d := v.rows.(*queryCache)
	if !d.headLoaded {
		var err error
		if d.head, d.last, err = readHead(d.Reader, v.ref); err != nil {
			panic(storageFault{err})
		}
		d.headLoaded = true
	}
	return d
}

// readHead finds the last event of a log.
func readHead(r Reader, ref Ref) (h Head, last eventRow, err error) {
	prefix := tableKey(refKey(nil, ref), logTable)
	scanErr := r.Scan(prefix, prefixEnd(prefix), true, func(key, val []byte) bool {
		h.Seq = binary.BigEndian.Uint64(key[len(key)-8:])
		var hd header
		if hd, _, err = parseEvent(h.Seq, val); err != nil {
			err = fmt.Errorf("event %d of %s: %w", h.Seq, ref, err)
			return false
		}
		h.Ordinal = hd.ordinal
		h.Message = hd.prev
		h.At = hd.at
		last = eventRow{seq: h.Seq, val: bytes.Clone(val)}
		if hd.class == pb.Class_HISTORY {
			h.Message = h.Seq
		}
		return false
	})
	if scanErr != nil {
		err = scanErr
	}
	return h, last, err
}

// Event returns the event at seq, or nil. It does not check visibility; use ReadScope for that.
func (v *View) Event(seq uint64) *Event {
	if v.tx != nil {
		return v.tx.Event(seq)
	}
	v.charge(1)
	s := v.rows.get(logKey(v.scratch[:0], v.ref, seq))
	if s == nil || IsTombstone(s.val) {
		return nil
	}
	return v.event(eventRow{seq: seq, val: s.val})
}

// ReadScope returns the part of the log that the viewer may read.
func (v *View) ReadScope(viewer Caller) ReadScope {
	return v.reg.kinds[v.ref.Kind].ReadScope(v, viewer)
}

// Events yields the events of the log in [from, through], backwards if reverse, until yield
// returns false. It does not check who may see them, and yields a tombstone as Unreadable.
func (v *View) Events(from, through uint64, reverse bool, yield func(*Event) bool) {
	v.eventRows(from, through, reverse, func(row eventRow) bool {
		return yield(v.event(row))
	})
}

// walk yields the headers of the events in [from, through], oldest first.
func (v *View) walk(from, through uint64, yield func(seq uint64, h *header) bool) {
	v.eventRows(from, through, false, func(row eventRow) bool {
		h := v.header(row)
		return yield(row.seq, &h)
	})
}

// maxAuthoredBytes limits the log bytes that MessagesBy scans, to about a millisecond of work.
const maxAuthoredBytes = 1 << 20

// MessagesBy returns the seqs of an author's messages in [from, through], oldest first, and the last seq
// scanned. It stops after limit matches or maxAuthoredBytes. It does not decode bodies.
func (v *View) MessagesBy(author uint32, from, through uint64, limit int) (seqs []uint64, reached uint64) {
	bytes := 0
	reached = through
	v.eventRows(from, through, false, func(row eventRow) bool {
		if h := v.header(row); h.by == author && h.class == pb.Class_HISTORY {
			seqs = append(seqs, row.seq)
		}
		bytes += len(row.val)
		if len(seqs) == limit || bytes >= maxAuthoredBytes {
			reached = row.seq
		}
		return row.seq < reached
	})
	return seqs, reached
}

func (v *View) header(row eventRow) header {
	h, _, err := parseEvent(row.seq, row.val)
	if err != nil {
		panic(storageFault{fmt.Errorf("event %d of %s: %w", row.seq, v.ref, err)})
	}
	return h
}

func (v *View) event(row eventRow) *Event {
	e, err := v.reg.decodeEvent(v, &row)
	if err != nil {
		panic(storageFault{err})
	}
	return e
}

// eventRows yields the rows of the events in [from, through]. Their values are valid only
// until yield returns.
func (v *View) eventRows(from, through uint64, reverse bool, yield func(eventRow) bool) {
	if from > through {
		return
	}
	if v.tx == nil && reverse && v.Head().Seq == through {
		v.charge(1)
		through--
		if !yield(v.readLast().last) || from > through {
			return
		}
	}
	lower := logKey(nil, v.ref, from)
	upper := append(logKey(nil, v.ref, through), 0)
	if v.tx == nil {
		err := v.reader().Scan(lower, upper, reverse, func(key, val []byte) bool {
			v.charge(1)
			return yield(eventRow{seq: binary.BigEndian.Uint64(key[len(key)-8:]), val: val})
		})
		if err != nil {
			panic(storageFault{err})
		}
		return
	}
	over, rangeDeletes := v.tx.pendingEvents(from, through)
	merged := map[string]*slot{}
	for seq, row := range over {
		merged[string(logKey(nil, v.ref, seq))] = &slot{val: row.val, hasRevision: row.hasRevision}
	}
	mergeRows(v.reader(), lower, upper, reverse, merged, rangeDeletes, func(key []byte, s *slot) bool {
		v.charge(1)
		return yield(eventRow{seq: binary.BigEndian.Uint64(key[len(key)-8:]), val: s.val, hasRevision: s.hasRevision})
	})
}

// reader returns the durable view on which v is based.
func (v *View) reader() Reader {
	if v.tx != nil {
		return v.tx.memory.view()
	}
	return v.rows.(*queryCache).Reader
}

// pendingEvents returns the events in [from, through] and the range deletes that are not yet durable,
// including this Step's.
func (tx *Tx) pendingEvents(from, through uint64) (map[uint64]eventRow, []rangeDelete) {
	over := map[uint64]eventRow{}
	for _, row := range tx.memory.events {
		if row.seq >= from && row.seq <= through && !inRangeDeletes(tx.rangeDeletes, logKey(nil, tx.ref, row.seq)) {
			over[row.seq] = row
		}
	}
	for _, row := range tx.logged {
		if row.seq >= from && row.seq <= through {
			over[row.seq] = row
		}
	}
	return over, slices.Concat(tx.memory.rangeDeletes, tx.rangeDeletes)
}

// skipChanges is the number of consecutive change events that a scan reads before it seeks directly to the
// next message.
const skipChanges = 16

// MessagesBefore yields the history events before seq, newest first.
func (v *View) MessagesBefore(seq uint64, yield func(*Event) bool) {
	v.messagesBefore(seq, func(row eventRow, _ header) bool { return yield(v.event(row)) })
}

func (v *View) messagesBefore(seq uint64, yield func(eventRow, header) bool) {
	for seq > 1 {
		changes := 0
		next := uint64(0)
		v.eventRows(1, seq-1, true, func(row eventRow) bool {
			h := v.header(row)
			if h.class != pb.Class_HISTORY {
				changes++
				next = h.prev + 1
				return changes < skipChanges
			}
			changes = 0
			next = 0
			return yield(row, h)
		})
		if changes < skipChanges {
			return
		}
		seq = next
	}
}

// MessagesAfter yields the history events after seq, oldest first.
func (v *View) MessagesAfter(seq uint64, yield func(*Event) bool) {
	v.messagesAfter(seq, func(row eventRow, _ header) bool { return yield(v.event(row)) })
}

func (v *View) messagesAfter(seq uint64, yield func(eventRow, header) bool) {
	head := v.Head()
	for seq < head.Seq {
		changes := 0
		last := header{}
		v.eventRows(seq+1, head.Seq, false, func(row eventRow) bool {
			h := v.header(row)
			if h.class != pb.Class_HISTORY {
				changes++
				seq = row.seq
				last = h
				return changes < skipChanges
			}
			changes = 0
			return yield(row, h)
		})
		if changes < skipChanges || last.ordinal == head.Ordinal {
			return
		}
		seq = v.lastOf(last.ordinal, seq, head.Seq)
	}
}

// lastOf binary searches [from, through] for the last event with the given ordinal. The event at from must
// have that ordinal, and the event at through must not. The range may contain gaps.
func (v *View) lastOf(ordinal, from, through uint64) uint64 {
	for from+1 < through {
		middle := from + (through-from)/2
		at := through
		h := header{}
		v.walk(middle, through-1, func(seq uint64, found *header) bool {
			at = seq
			h = *found
			return false
		})
		if at == through || h.ordinal > ordinal {
			through = middle
		} else {
			from = at
		}
	}
	return from
}

// decodeEvent decodes the row of an event. If its body cannot be decoded, Body is nil, and
// clients get an Unreadable event with the same seq.
func (r *Registry) decodeEvent(v *View, row *eventRow) (*Event, error) {
	h, body, err := parseEvent(row.seq, row.val)
	if err != nil {
		return nil, fmt.Errorf("event %d of %s: %w", row.seq, v.ref, err)
	}
	e := &Event{Ref: v.ref, Seq: row.seq, Revision: row.revision(), At: h.at, header: h}
	if h.by != 0 {
		e.By = v.authorName(h.by)
	}
	t := r.events.byNumber[h.number]
	if t == nil {
		e.Type = r.events.of(&pb.Unreadable{})
		return e, nil
	}
	e.Type = t
	m := t.body.New().Interface()
	if h.keyID == 0 && Unmarshal(body, m) == nil {
		e.Body = m
		if h.by != 0 && e.By == "" && r.kinds[v.ref.Kind].DescribeAuthor != nil {
			r.kinds[v.ref.Kind].DescribeAuthor(v, h.by, m)
		}
	}
	return e, nil
}

// authorName returns the user id of an author's number. Queries cache it, because most pages have
// only a few authors.
func (v *View) authorName(number uint32) string {
	if name, ok := v.names[number]; ok {
		return name
	}
	name := v.reg.kinds[v.ref.Kind].Name(v, number)
	if v.tx == nil { // Commands do not cache names, because they can change them.
		if v.names == nil {
			v.names = map[uint32]string{}
		}
		v.names[number] = name
	}
	return name
}

// applyScope clears the fields of e that the viewer may not see, and fills in joined fields from events
// that the viewer may read.
func (v *View) applyScope(e *Event, scope ReadScope) {
	if e.Body == nil {
		return
	}
	scope.Trim(e)
	for _, j := range e.Type.joined {
		seq := e.Body.ProtoReflect().Get(j.seq).Uint()
		if !scope.Allows(seq) {
			continue
		}
		from := v.Event(seq)
		switch {
		case from == nil || from.Body == nil:
		case j.field.Kind() == protoreflect.StringKind:
			e.Body.ProtoReflect().Set(j.field, protoreflect.ValueOfString(from.By))
		case from.Type.body.Descriptor() == j.field.Message():
			scope.Trim(from)
			e.Body.ProtoReflect().Set(j.field, protoValue(from.Body))
		}
	}
}

// replayReserve is the read budget needed to replay one more event. It covers the event, its author,
// joined events and visibility checks.
const replayReserve = 16

// maxHidden limits the hidden events read per page, because any user can write thousands of long posts
// that no one else may read.
const maxHidden = 128

// Replay returns up to limit events that follow seq after, filtered for the viewer. Each missing or hidden
// range becomes a Hole. Events outside the viewer's intervals are not read. rows is the durable view.
func (r *Registry) Replay(rows Reader, ref Ref, viewer Caller, pol *policy.Policy, after uint64, limit int) (page Page) {
	defer func() { page = recovered(recover(), page) }()
	v := r.query(rows, ref, viewer, pol)
	head := v.Head()
	scope := v.ReadScope(viewer)
	if scope.SignalsOnly {
		return Page{Through: after}
	}
	if err := v.checkRecoverable(scope, after, head.Seq); err != nil {
		return Page{Err: err}
	}
	v.PrefetchVisible(scope, v.eventsWithin(scope, after), max(1, limit)+maxHidden+1)
	p := pageBuilder{View: v, scope: scope, limit: max(1, limit), page: Page{Through: after}}
	if scope.Hidden != nil {
		p.scope.Hidden = func(seq uint64) (hidden bool) { // Also called for edited and quoted messages.
			hidden = scope.Hidden(seq)
			if hidden {
				p.page.Hidden++
			}
			return hidden
		}
	}
	p.last = p.scope.Last(head.Seq)
	for _, in := range p.scope.Intervals {
		from := max(in.From, p.page.Through+1)
		through := p.last
		if in.Through != 0 {
			through = min(in.Through, p.last)
		}
		if p.page.More || from > through {
			continue
		}
		if from > p.page.Through+1 {
			p.hide(from - 1)
		}
		v.Events(from, through, false, p.add)
	}
	if !p.page.More && p.page.Through < p.last {
		p.hide(p.last)
	}
	p.closeHole()
	return p.page
}

// checkRecoverable returns an error if changes that the viewer has missed were already deleted from the
// log.
func (v *View) checkRecoverable(scope ReadScope, after, head uint64) *Error {
	floor := v.Floor()
	for _, in := range scope.Intervals {
		if in.Through != 0 && in.Through <= after || in.From > head {
			continue
		}
		if max(in.From, after+1) < floor {
			return errLogTruncated.With(floor)
		}
		return nil
	}
	return nil
}

// pageBuilder builds the Page that Replay returns.
type pageBuilder struct {
	*View
	scope ReadScope
	last  uint64 // seq of the last event that the viewer may see
	limit int
	page  Page
	hole  uint64 // first seq of the open hole, or 0
}

// hide extends the open hole to through, opening one if needed.
func (p *pageBuilder) hide(through uint64) {
	if p.hole == 0 {
		p.hole = p.page.Through + 1
	}
	p.page.Through = through
}

func (p *pageBuilder) closeHole() {
	if p.hole != 0 {
		p.page.Events = append(p.page.Events, p.Hole(p.hole, p.page.Through))
		p.hole = 0
	}
}

// add adds the next event to the page, and returns false if the page is full.
func (p *pageBuilder) add(e *Event) bool {
	if e.Seq > p.page.Through+1 && (p.hole != 0 || len(p.page.Events) < p.limit) {
		p.hide(e.Seq - 1)
	}
	room := p.limit - len(p.page.Events)
	if p.hole != 0 {
		room--
	}
	hidden := p.scope.Hidden != nil && p.scope.Hidden(e.Seq)
	switch {
	case hidden && p.hole != 0: // Extending a hole needs no room on the page.
		p.hide(e.Seq)
	case room <= 0:
		p.page.More = true
		return false
	case hidden:
		p.hide(e.Seq)
	default:
		p.closeHole()
		p.applyScope(e, p.scope)
		p.page.Events = append(p.page.Events, e)
		p.page.Through = e.Seq
	}
	p.page.More = (p.budget < replayReserve || p.page.Hidden >= maxHidden) && e.Seq < p.last
	return !p.page.More
}

// Position reads the state of a log for one viewer. rows is the durable view.
func (r *Registry) Position(rows Reader, ref Ref, viewer Caller, pol *policy.Policy, incarnation uint64) (p Position) {
	p.Ref = ref
	defer func() {
		if page := recovered(recover(), Page{}); page.Err != nil {
			p = Position{Ref: ref, Err: page.Err, Fault: page.Fault}
		}
	}()
	if r.kinds[ref.Kind] == nil || ref.Tenant != viewer.Tenant {
		return Position{Ref: ref, Err: ErrLogNotFound}
	}
	v := r.query(rows, ref, viewer, pol)
	scope := v.ReadScope(viewer)
	if len(scope.Intervals) == 0 {
		return Position{Ref: ref, Err: ErrLogNotFound}
	}
	p.Head = scope.Last(v.Head().Seq)
	p.Since = scope.Since
	p.Revision = v.lastRevision()
	p.PushToMembers = v.pushToMembers()
	if scope.SignalsOnly {
		p.Head = 0
		p.RoomAccess = scope.RoomAccess
	}
	p.Floor = min(v.Floor(), p.Head+1) // Do not reveal later events to former members.
	p.Ended = scope.Intervals[len(scope.Intervals)-1].Through != 0
	origin, _ := origins.Get(v)
	p.Epoch = v.epochOf(incarnation, origin.GetRevision())
	return p
}

var origins = OneRow[pb.Origin]()

// epochOf returns the log's epoch. It is a keyed hash, because a raw revision would reveal the server's
// total commit count.
func (v *View) epochOf(incarnation, origin uint64) string {
	var room [len(Secret{}) + 3*8]byte
	b := append(room[:0], v.reg.secret[:]...)
	for _, n := range [...]uint64{incarnation, origin, v.ref.ID} {
		b = binary.BigEndian.AppendUint64(b, n)
	}
	sum := sha256.Sum256(b)
	return strconv.FormatUint(binary.BigEndian.Uint64(sum[:]), 36)
}

// recovered converts a recovered panic value to an error page, or returns page if p is nil. The host logs
// the details in Fault.
func recovered(p any, page Page) Page {
	var err error
	switch p := p.(type) {
	case nil:
		return page
	case queryAbort:
		return Page{Err: p.Error}
	case limitExceeded:
		return Page{Err: errRequestTooExpensive}
	case storageFault:
		err = p.error
	default:
		err = fmt.Errorf("reading a log panicked: %v\n%s", p, debug.Stack())
	}
	return Page{Err: Public(err), Fault: err}
}

// Visible returns an event as a viewer may see it, with its joined fields, or nil. Queries
// must call it for each event that they return.
func (v *View) Visible(e *Event, scope ReadScope) *Event {
	if !scope.Allows(e.Seq) {
		return nil
	}
	v.applyScope(e, scope)
	return e
}

// Hole returns the event that replaces a range of the log which the viewer may not see.
func (v *View) Hole(from, through uint64) *Event { return v.reg.hole(v.ref, from, through) }

// Wire returns the event in the form sent to clients.
func (e *Event) Wire() *pb.Event {
	w := &pb.Event{Type: e.Type.Number, Seq: e.Seq, At: e.At, By: e.By}
	if e.Body != nil {
		body, err := proto.MarshalOptions{Deterministic: true}.Marshal(e.Body)
		if err == nil {
			w.Body = body
			return w
		}
	}
	w.Type = unreadable
	return w
}

var unreadable = proto.GetExtension((&pb.Unreadable{}).ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType).Number

// A Page is an ordered range of a log, filtered for one viewer. Hidden ranges appear as Holes.
type Page struct {
	Events  []*Event
	Through uint64 // the page covers the log up to this seq
	Hidden  int    // number of events read and found to be hidden
	More    bool   // more events are available
	Err     *Error
	Fault   error // the cause of an internal Err, for the server's log
}
