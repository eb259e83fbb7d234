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

	"kith.example/actors/pb"
)

// An Event is a durable entry in an entity's log, or a signal if Seq is 0. It is immutable and shared by
// all recipients.
type Event struct {
	Ref      Ref
	Seq      uint64 // starts at 1, has no gaps, and is never reused
	Revision uint64 // commit number; 0 until the event is durable
	At       int64  // Unix milliseconds
	By       string // the author's user id; empty for the server
	Type     *EventType
	Body     proto.Message // nil if the body could not be decoded

	Audience *Audience // live recipients; nil when read from the log
	LastFor  uint64    // number of the user who receives no later events, Everybody, or 0
	Stubbed  bool      // the audience receives only a stub; see Registry.ForAudience
	Imported bool      // an import emitted the event; false when read from the log

	header header
}

// Redaction specifies how much of an event is hidden from its live audience.
type Redaction uint8

// The redactions, from weakest to strongest.
const (
	RedactNone   Redaction = iota
	RedactAuthor           // the author is omitted, even from the log
	RedactToStub           // recipients get a pb.Stub, and fetch the event if their ReadScope allows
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

// Everybody can be passed to EmitLast to end the log for all recipients. It is outside the range of user
// numbers.
const Everybody = ^uint64(0)

// IsLastFor reports whether this is the last event that the user receives from the log.
func (e *Event) IsLastFor(user uint64) bool { return e.LastFor == user || e.LastFor == Everybody }

// Ordinal returns the number of history events up to and including this event.
func (e *Event) Ordinal() uint64 { return e.header.ordinal }

// HasAuthor reports whether the event was emitted with an author. If so, an empty By means that the author
// was erased.
func (e *Event) HasAuthor() bool { return e.By != "" || e.header.by != 0 }

// Audience is the set of recipients of an event: listed users, the current subscribers of the log's
// channel, or both. It is immutable and shared between events.
type Audience struct {
	Users       []uint64 // sorted user numbers
	Subscribers bool     // includes every session subscribed to the log's channel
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
	after   []func(*Tx, proto.Message) error // After hooks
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

// eventTypes indexes event types by number and by message name.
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
			errs = append(errs, fmt.Errorf("event %s has a map, which has no deterministic encoding", d.FullName()))
		}
		errs = append(errs, t.link(d)...)
		all.byNumber[t.Number], all.byName[d.FullName()] = t, t
	}
	return all, errors.Join(append(errs, taken.clashes("event", eventBlock)...)...)
}

// link resolves the (joined) and (wrote) options of the event's fields.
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
			errs = append(errs, fmt.Errorf("event %s: %s must be a uint64 that names existing fields", d.FullName(), f.Name()))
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

// eventFormat is the version of the event row layout:
//
//	format(1) revision(8, little endian) header body [inline reply]
//
// The seq is in the row's key. The header is plaintext, and can name a key that encrypts the body. A
// command's last event can end with an inline reply:
//
//	reply requestHash(4) fingerprint(8) replyLength(1)
const eventFormat = 2

// hasReplyFlag is set in the class byte if the row ends with an inline reply.
const hasReplyFlag = 0x80

// classOffset is the offset of the class byte in an event row.
const classOffset = 9

// ClassOf returns the class of an encoded event row.
func ClassOf(row []byte) pb.Class { return pb.Class(row[classOffset] &^ hasReplyFlag) }

// IsTombstone reports whether an encoded event row replaces a log's expired last event. A tombstone has only
// the event's position and time. Its type is Unreadable, whose number takes one byte.
func IsTombstone(row []byte) bool {
	return len(row) > classOffset+1 && uint32(row[classOffset+1]) == unreadable
}

// TimeOf returns the timestamp of an encoded event row.
func TimeOf(key, row []byte) (time.Time, error) {
	h, _, err := parseEvent(binary.BigEndian.Uint64(key[len(key)-8:]), row)
	return time.UnixMilli(h.at), err
}

// replyTrailerBytes is the size of the fixed fields that follow an inline reply.
const replyTrailerBytes = 4 + 8 + 1

// header is the plaintext metadata of an event row.
type header struct {
	class   pb.Class
	number  uint32 // EventType.Number
	ordinal uint64 // number of history events up to and including this one
	prev    uint64 // seq of the previous history event, or 0
	at      int64  // Unix milliseconds
	by      uint32 // the author's member number; 0 for the server
	keyID   uint64 // 0 if the body is not encrypted
}

// inlineReply is a command's reply, stored in the row of its last event for retries.
type inlineReply struct {
	fingerprint uint64 // see requestKey.fingerprint
	request     uint32 // hash of the canonical request
	reply       []byte
}

// maxHeaderBytes is the largest size of an event row without its body: format, revision, class and six
// varints. The unused capacity leaves room for an inline reply.
const maxHeaderBytes = 9 + 1 + 6*binary.MaxVarintLen64

// appendEvent appends an event row with a zero revision.
func appendEvent(b []byte, seq uint64, h *header, body proto.Message) ([]byte, error) {
	b = append(b, eventFormat, 0, 0, 0, 0, 0, 0, 0, 0)
	b = append(b, byte(h.class))
	b = binary.AppendUvarint(b, uint64(h.number))
	b = binary.AppendUvarint(b, h.ordinal)
	b = binary.AppendUvarint(b, seq-h.prev) // The delta usually fits in one byte.
	b = binary.AppendUvarint(b, uint64(h.at))
	b = binary.AppendUvarint(b, uint64(h.by))
	b = binary.AppendUvarint(b, h.keyID)
	return appendMessage(b, body)
}

// appendReply appends an inline reply to an event row.
func appendReply(row []byte, fingerprint uint64, request uint32, reply proto.Message) []byte {
	start := len(row)
	row, err := appendMessage(row, reply)
	if err != nil {
		panic(storageFault{err})
	}
	return appendReplyTrailer(row, len(row)-start, fingerprint, request)
}

// appendReplyTrailer appends the trailer for an n-byte inline reply, and sets hasReplyFlag.
func appendReplyTrailer(row []byte, n int, fingerprint uint64, request uint32) []byte {
	row[classOffset] |= hasReplyFlag
	row = binary.LittleEndian.AppendUint32(row, request)
	return append(binary.LittleEndian.AppendUint64(row, fingerprint), byte(n))
}

// parseInlineReply returns the inline reply of an event row, if it has one.
func parseInlineReply(row []byte) (a inlineReply, ok bool) {
	if len(row) < classOffset+1+replyTrailerBytes || row[classOffset]&hasReplyFlag == 0 {
		return a, false
	}
	end := row[len(row)-replyTrailerBytes:]
	n := int(end[12])
	if n > len(row)-replyTrailerBytes-classOffset-1 {
		return a, false
	}
	a.request = binary.LittleEndian.Uint32(end)
	a.fingerprint = binary.LittleEndian.Uint64(end[4:])
	a.reply = row[len(row)-replyTrailerBytes-n : len(row)-replyTrailerBytes]
	return a, true
}

var errEventRow = errors.New("event row is corrupt or has a newer format")

// parseEvent returns the header and encoded body of an event row. It treats any non-canonical encoding as
// corruption.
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
		fields[i] = v
		rest = rest[n:]
	}
	distance := fields[2]
	if distance == 0 || distance > seq || fields[0] > math.MaxUint32 || fields[4] > math.MaxUint32 {
		return h, nil, errEventRow
	}
	h.number = uint32(fields[0])
	h.ordinal = fields[1]
	h.prev = seq - distance
	h.at = int64(fields[3])
	h.by = uint32(fields[4])
	h.keyID = fields[5]
	return h, rest, nil
}

// Signal creates a signal outside of a Step, for the gateway to send.
func (r *Registry) Signal(ref Ref, at time.Time, body proto.Message) *Event {
	return &Event{Ref: ref, At: at.UnixMilli(), Type: r.events.of(body), Body: body}
}

// hole creates the placeholder event for a hidden range.
func (r *Registry) hole(ref Ref, from, through uint64) *Event {
	body := &pb.Hole{From: from, Through: through}
	return &Event{Ref: ref, Seq: through, Type: r.events.of(body), Body: body}
}
