package entity

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith/actors/pb"
)

// An Event is one durable fact in an entity's log, or, with Seq 0, a signal.
// It is shared by everybody who hears it and never changes.
type Event struct {
	Ref      Ref
	Seq      uint64 // from 1, dense, never reused, even when a message is revoked
	Revision uint64 // of its commit; 0 until it is durable
	At       int64  // unix milliseconds
	By       string // user id of the author; empty: the server
	Type     *EventType
	Body     proto.Message // nil: the row could not be read

	Audience *Audience // who hears it live; nil in pages
	LastFor  uint64    // the number of the user for whom this is the last event of the log; 0: nobody; or Everybody
	Stubbed  bool      // its audience hears only that there is an event: see Registry.ForAudience

	header header
}

// Redaction says how much of an event is hidden from its live audience.
type Redaction uint8

// The redactions, from weakest to strongest.
const (
	RedactNone   Redaction = iota
	RedactAuthor           // it has no author, not even in the log
	RedactToStub           // they get pb.Stub in its place, and read the log if their ReadScope allows it
)

// ForAudience returns an event as its audience receives it.
func (r *Registry) ForAudience(e *Event) *Event {
	if !e.Stubbed {
		return e
	}
	return r.stub(e)
}

// Stub returns a placeholder for e. Clients fetch the real event if they may read it.
func (v *View) Stub(e *Event) *Event { return v.reg.stub(e) }

func (r *Registry) stub(e *Event) *Event {
	body := &pb.Stub{}
	return &Event{Ref: e.Ref, Seq: e.Seq, Revision: e.Revision, At: e.At, Type: r.events.of(body), Body: body, Audience: e.Audience, LastFor: e.LastFor}
}

// Everybody, as the user of EmitLast, is all who hear the log. Nobody has it as their
// number: it does not fit NumberBits.
const Everybody = ^uint64(0)

// IsLastFor reports whether this is the last event of the log that a user hears.
func (e *Event) IsLastFor(user uint64) bool { return e.LastFor == user || e.LastFor == Everybody }

// Ordinal is how many history events there were in the log up to this event,
// itself included.
func (e *Event) Ordinal() uint64 { return e.header.ordinal }

// HasAuthor reports whether the event has had an author. If By is empty all the same, they were erased.
func (e *Event) HasAuthor() bool { return e.By != "" || e.header.by != 0 }

// Audience is the set of recipients of an event: listed users, the current subscribers of the log's
// channel, or both. It is immutable and shared between events.
type Audience struct {
	Users       []uint64 // by number, sorted
	Subscribers bool     // also every session that has the log's channel
}

// AllSubscribers is the audience of a log that has too many members to list.
var AllSubscribers = &Audience{Subscribers: true}

// An EventType is a message with an (event) option.
type EventType struct {
	Number uint32
	Name   string // "MessageSent"
	Class  pb.Class

	body    protoreflect.MessageType
	joined  []joinedField
	amended []amendedFields
	after   []func(*Tx, proto.Message) error // its hooks
}

// joinedField is an event field that is filled in at delivery with another event's body, or with
// its author if the field is a string.
type joinedField struct {
	field protoreflect.FieldDescriptor
	seq   protoreflect.FieldDescriptor
}

// amendedFields lists the fields of an event that a later event wrote, and the field that holds the
// later event's seq.
type amendedFields struct {
	seq    protoreflect.FieldDescriptor
	fields []protoreflect.FieldDescriptor
}

// hasJoined reports whether a body carries a field that is not stored with it.
func (t *EventType) hasJoined(body proto.Message) bool {
	for _, j := range t.joined {
		if body.ProtoReflect().Has(j.field) {
			return true
		}
	}
	return false
}

// eventTypes finds an EventType by its number or by the type of a body.
type eventTypes struct {
	byNumber map[uint32]*EventType
	byName   map[protoreflect.FullName]*EventType
}

// newEventTypes collects every message with an (event) option.
func newEventTypes(types *protoregistry.Types) (*eventTypes, error) {
	all := &eventTypes{map[uint32]*EventType{}, map[protoreflect.FullName]*EventType{}}
	var errs []error
	taken := numberOwners{}
	for _, d := range findMessages(types, isEvent) {
		opt := proto.GetExtension(d.Options(), pb.E_Event).(*pb.EventType)
		body, err := types.FindMessageByName(d.FullName())
		if err != nil {
			return nil, err
		}
		t := &EventType{Number: opt.Number, Name: string(d.Name()), Class: opt.Class, body: body}
		taken.take(t.Number, t.Name)
		if t.Number == 0 {
			errs = append(errs, fmt.Errorf("event %s has no number", d.Name()))
		}
		errs = append(errs, checkSince("event "+t.Name, opt.Since), checkNumber("event", d, opt.Number))
		if t.Class == pb.Class_CLASS_UNSPECIFIED {
			errs = append(errs, fmt.Errorf("event %s has no class", d.Name()))
		}
		if hasMap(d) {
			errs = append(errs, fmt.Errorf("event %s has a map, which has no order of bytes", d.FullName()))
		}
		errs = append(errs, t.link(d)...)
		all.byNumber[t.Number], all.byName[d.FullName()] = t, t
	}
	return all, errors.Join(append(errs, taken.clashes("event", eventBlock)...)...)
}

// link finds the fields that are read from, or written by, other events.
func (t *EventType) link(d protoreflect.MessageDescriptor) (errs []error) {
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		if name, _ := proto.GetExtension(f.Options(), pb.E_Joined).(string); name != "" {
			seq := d.Fields().ByName(protoreflect.Name(name))
			if seq == nil || seq.Kind() != protoreflect.Uint64Kind || f.IsList() || f.Message() == nil && f.Kind() != protoreflect.StringKind {
				errs = append(errs, fmt.Errorf("event %s: %s must be a message or a string joined by a uint64", d.FullName(), f.Name()))
				continue
			}
			t.joined = append(t.joined, joinedField{f, seq})
		}
		names, _ := proto.GetExtension(f.Options(), pb.E_Wrote).([]string)
		if len(names) == 0 {
			continue
		}
		l := amendedFields{seq: f}
		for _, name := range names {
			l.fields = append(l.fields, d.Fields().ByName(protoreflect.Name(name)))
		}
		if f.Kind() != protoreflect.Uint64Kind || slices.Contains(l.fields, nil) {
			errs = append(errs, fmt.Errorf("event %s: %s must be a uint64 that names fields which there are", d.FullName(), f.Name()))
			continue
		}
		t.amended = append(t.amended, l)
	}
	return errs
}

func isEvent(d protoreflect.MessageDescriptor) bool {
	return d.Options() != nil && proto.HasExtension(d.Options(), pb.E_Event)
}

func (ts *eventTypes) of(body proto.Message) *EventType {
	t := ts.byName[body.ProtoReflect().Descriptor().FullName()]
	if t == nil {
		panic("entity: " + string(body.ProtoReflect().Descriptor().FullName()) + " has no (event) option")
	}
	return t
}

// An event row is
//
//	format(1) revision(8, little endian) header body [answer]
//
// The header is in clear, the body may be sealed by the key that the header
// names. Seq is in the key. The last event of a command may say what was answered:
//
//	reply request(4) word(8) length of the reply(1)
const eventFormat = 2

// hasReplyFlag is a bit in the byte of the class: the row ends with an answer.
const hasReplyFlag = 0x80

// classOffset is where that byte is.
const classOffset = 9

// ClassOf is the class of the event in a row of a log.
func ClassOf(row []byte) pb.Class { return pb.Class(row[classOffset] &^ hasReplyFlag) }

// TimeOf is the time of the event in a row of a log.
func TimeOf(key, row []byte) (time.Time, error) {
	h, _, err := parseEvent(binary.BigEndian.Uint64(key[len(key)-8:]), row)
	return time.UnixMilli(h.at), err
}

// replyTrailerBytes is what an answer takes beside the reply.
const replyTrailerBytes = 4 + 8 + 1

// header is what an event row says in clear.
type header struct {
	class   pb.Class
	number  uint32 // of the EventType
	ordinal uint64 // how many history events there were, this one included
	prev    uint64 // seq of the history event before this event; 0: none
	at      int64  // unix milliseconds
	by      uint32 // the author's number in this entity's member table; 0: the server
	keyID   uint64 // 0: the body is plain
}

// inlineReply is a command's reply, stored in the row of its last event for retries.
type inlineReply struct {
	fingerprint uint64 // of the request's key
	request     uint32 // hash of the canonical request
	reply       []byte
}

// revisionOffset is where a revision lies in the value of a row that has one.
const revisionOffset = 1

// PutRevision fills in the revision of a write with HasRevision.
func PutRevision(val []byte, revision uint64) {
	binary.LittleEndian.PutUint64(val[revisionOffset:], revision)
}

func getRevision(val []byte) uint64 { return binary.LittleEndian.Uint64(val[revisionOffset:]) }

// maxHeaderBytes bounds the header with format and revision: 9 fixed bytes, a
// class and six varints of at most 10 bytes. What it does not need an answer has.
const maxHeaderBytes = 9 + 1 + 6*binary.MaxVarintLen64

// appendEvent appends an event row, but for its revision, which is zero.
func appendEvent(b []byte, seq uint64, h *header, body Message) ([]byte, error) {
	b = append(b, eventFormat, 0, 0, 0, 0, 0, 0, 0, 0)
	b = append(b, byte(h.class))
	b = binary.AppendUvarint(b, uint64(h.number))
	b = binary.AppendUvarint(b, h.ordinal)
	b = binary.AppendUvarint(b, seq-h.prev) // A distance: one byte as a rule.
	b = binary.AppendUvarint(b, uint64(h.at))
	b = binary.AppendUvarint(b, uint64(h.by))
	b = binary.AppendUvarint(b, h.keyID)
	return appendMessage(b, body)
}

// appendReply ends an event row with an answer.
func appendReply(row []byte, fingerprint uint64, request uint32, reply Message) []byte {
	start := len(row)
	row, err := appendMessage(row, reply)
	if err != nil {
		panic(storageFault{err})
	}
	return appendReplyTrailer(row, len(row)-start, fingerprint, request)
}

// appendReplyTrailer ends an answer whose reply has n bytes.
func appendReplyTrailer(row []byte, n int, fingerprint uint64, request uint32) []byte {
	row[classOffset] |= hasReplyFlag
	row = binary.LittleEndian.AppendUint32(row, request)
	return append(binary.LittleEndian.AppendUint64(row, fingerprint), byte(n))
}

// parseInlineReply reads the answer at the end of an event row, if there is one.
func parseInlineReply(row []byte) (a inlineReply, ok bool) {
	if len(row) < classOffset+1+replyTrailerBytes || row[classOffset]&hasReplyFlag == 0 {
		return a, false
	}
	end := row[len(row)-replyTrailerBytes:]
	n := int(end[12])
	if n > len(row)-replyTrailerBytes-classOffset-1 {
		return a, false
	}
	a.request, a.fingerprint = binary.LittleEndian.Uint32(end), binary.LittleEndian.Uint64(end[4:])
	a.reply = row[len(row)-replyTrailerBytes-n : len(row)-replyTrailerBytes]
	return a, true
}

// appendMessage appends the bytes of a message, without a slice of their own.
func appendMessage(b []byte, m Message) ([]byte, error) {
	start, n := len(b), m.SizeVT()
	b = slices.Grow(b, n)[:start+n]
	_, err := m.MarshalToSizedBufferVT(b[start:])
	return b, err
}

var errEventRow = errors.New("an event row is damaged or of a newer format")

// parseEvent splits an event row, but for its revision and its answer. A row has one
// encoding: what appendEvent would not have written is damaged.
func parseEvent(seq uint64, val []byte) (h header, body []byte, err error) {
	if len(val) <= classOffset || val[0] != eventFormat {
		return h, nil, errEventRow
	}
	rest := val[classOffset+1:]
	if val[classOffset]&hasReplyFlag != 0 {
		a, ok := parseInlineReply(val)
		if !ok {
			return h, nil, errEventRow
		}
		rest = rest[:len(rest)-replyTrailerBytes-len(a.reply)]
	}
	h.class = ClassOf(val)
	var fields [6]uint64
	for i := range fields {
		v, n := binary.Uvarint(rest)
		if n <= 0 || n > 1 && rest[n-1] == 0 {
			return h, nil, errEventRow
		}
		fields[i], rest = v, rest[n:]
	}
	distance := fields[2]
	if distance == 0 || distance > seq || fields[0] > math.MaxUint32 || fields[4] > math.MaxUint32 {
		return h, nil, errEventRow
	}
	h.number, h.ordinal, h.prev = uint32(fields[0]), fields[1], seq-distance
	h.at, h.by, h.keyID = int64(fields[3]), uint32(fields[4]), fields[5]
	return h, rest, nil
}

// Signal makes a signal that comes from the gateway, and from no Step.
func (r *Registry) Signal(ref Ref, at time.Time, body Message) *Event {
	return &Event{Ref: ref, At: at.UnixMilli(), Type: r.events.of(body), Body: body}
}

// hole makes the event that stands for a range which a viewer may not see.
func (r *Registry) hole(ref Ref, from, through uint64) *Event {
	body := &pb.Hole{From: from, Through: through}
	return &Event{Ref: ref, Seq: through, Type: r.events.of(body), Body: body}
}
