package wire

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/entity"
)

const (
	// MaxMessageBytes bounds a message on a socket and the body of an HTTP request. 64 KiB
	// is enough, because the longest text has 24 KiB.
	MaxMessageBytes = 64 << 10
	// MaxPayloadBytes bounds a payload that is to be decoded. Clients send smaller
	// payloads, but the Go client also decodes replies, which have up to 256 KiB per page.
	MaxPayloadBytes = 1 << 20
)

// UnmarshalJSON reads a message of kith.v1 from JSON as protojson does: fields by proto
// name or in lowerCamelCase, 64-bit integers as numbers or strings, enums by name or
// number, bytes in any base64, null for an absent field. A field that the message does
// not have is an error. Unlike protojson it accepts no exponent in whole numbers, and
// at most MaxDepth levels.
//
// The error is an *entity.Error with a sentence that may be shown to the client.
func UnmarshalJSON(b []byte, m proto.Message) error {
	room := math.MaxInt
	return unmarshalJSON(b, m, &room)
}

// unmarshalJSON is UnmarshalJSON with a memory budget: room is the number of bytes that the
// message may take in memory in addition to its text. The bytes that it takes are
// subtracted from room. If room is negative afterwards, the budget was too small.
func unmarshalJSON(b []byte, m proto.Message, room *int) error {
	if err := checkSize(b); err != nil {
		return err
	}
	pl, err := messageInfoOf(m.ProtoReflect().Descriptor())
	if err != nil {
		return err
	}
	// The JSON is first converted to protobuf, which generated code then reads, because
	// setting a field through protoreflect costs one or two allocations. This reduces 16
	// allocations to 7 in BenchmarkUnmarshalJSON.
	p := parser{scanner: scanner{b: b, max: MaxDepth}, out: make([]byte, 0, len(b)), budget: *room}
	if p.peek() == 0 {
		return errRequestNotJSONObject
	}
	p.message(pl)
	*room = p.budget
	switch {
	case p.budget < 0:
		return errRequestTooComplex
	case !p.end():
		return p.err
	}
	return unmarshal(p.out, m)
}

func checkSize(b []byte) error {
	if len(b) > MaxPayloadBytes {
		return errPayloadTooLarge.With(MaxPayloadBytes)
	}
	return nil
}

// unmarshal reads a message from trusted protobuf, which this package has made or which was
// stored.
func unmarshal(b []byte, m proto.Message) error {
	if vt, ok := m.(interface{ UnmarshalVT([]byte) error }); ok {
		proto.Reset(m)
		return vt.UnmarshalVT(b)
	}
	return proto.Unmarshal(b, m)
}

// UnmarshalProto reads a message from protobuf. Strings must be UTF-8 and
// messages nested at most MaxDepth deep. The error is an *entity.Error.
func UnmarshalProto(b []byte, m proto.Message) error {
	if err := checkSize(b); err != nil {
		return err
	}
	if parseProto(b, m) != nil {
		return wrongTypeError(m)
	}
	return nil
}

func wrongTypeError(m proto.Message) error {
	return errMalformedProtobuf.With(m.ProtoReflect().Descriptor().Name())
}

// unmarshalChecked is UnmarshalProto with a memory budget, like unmarshalJSON. The library
// has no such budget. So unmarshalChecked refuses messages that only the library can read,
// which have groups or tags that are longer than necessary.
func unmarshalChecked(b []byte, m proto.Message, room *int) error {
	if err := checkSize(b); err != nil {
		return err
	}
	found := scanStats{budget: *room}
	sound := wellFormedWithin(b, m, &found)
	switch *room = found.budget; {
	case *room < 0, found.unknown > maxUnknown:
		return errRequestTooComplex
	case sound && found.stray: // Features store parts of requests, and would keep it past all their limits.
		return errUnknownProtobufField
	case !sound || unmarshal(b, m) != nil:
		return wrongTypeError(m)
	}
	return nil
}

// parser converts a message from JSON to protobuf.
type parser struct {
	scanner
	out     []byte
	budget  int                  // bytes that values may still take in memory in addition to their text
	path    [MaxDepth]*fieldInfo // to the field that is being read
	pathLen int                  // length of path
}

// fieldError reports an error in the field that is being read.
func (p *parser) fieldError(format string, args ...any) {
	if p.err == nil {
		p.err = entity.ErrFieldInvalid.With(p.fieldPath(""), fmt.Sprintf(format, args...))
	}
}

// fieldPath returns the path of a field of the message that is being read. Without a name
// it returns the path of the field that is being read.
func (p *parser) fieldPath(name string) string {
	if p.pathLen == 0 && name == "" {
		return "the request"
	}
	var b strings.Builder
	for _, f := range p.path[:p.pathLen] {
		b.WriteString(f.name)
		b.WriteByte('.')
	}
	return strings.TrimSuffix(b.String()+name, ".")
}

// expectStart checks the first byte of a value, so that a value of the wrong type is
// reported as such and not as malformed JSON.
func (p *parser) expectStart(with, what string) bool {
	c := p.peek()
	if p.err == nil && c != 0 && strings.IndexByte(with, c) < 0 {
		p.fieldError("must be %s", what)
	}
	return p.err == nil
}

func (p *parser) message(pl *messageInfo) {
	if !p.expectStart("{", "an object") {
		return
	}
	if pl.event {
		p.event(pl)
		return
	}
	var seen, set uint64
	for more := p.enter('{'); more; more = p.more('}') {
		f := p.field(pl, &seen)
		if f == nil {
			continue
		}
		if both := set & f.oneofSiblings; both != 0 {
			rival := pl.fields[bits.TrailingZeros64(both)]
			p.err = entity.ErrFieldInvalid.With(p.fieldPath(f.name), "cannot be used together with "+p.fieldPath(rival.name))
			return
		}
		set |= f.bit
		p.value(f)
	}
}

// fieldNames lists the message's fields for an error message.
func (pl *messageInfo) fieldNames() string {
	names := make([]string, len(pl.fields))
	for i, f := range pl.fields {
		names[i] = f.name
	}
	return cmp.Or(strings.Join(names, ", "), "(none)")
}

// maxNameShown bounds how much of an unknown field name an error quotes.
const maxNameShown = 64

// field reads a key and finds its field. It returns nil if the value is null or if
// there is an error.
func (p *parser) field(pl *messageInfo, seen *uint64) *fieldInfo {
	key := p.key()
	if p.err != nil {
		return nil
	}
	f := pl.byName[string(key)]
	if f == nil {
		p.err = errUnknownField.With(p.fieldPath(string(key[:min(len(key), maxNameShown)])), pl.fieldNames())
		return nil
	}
	if *seen&f.bit != 0 {
		p.err = entity.ErrFieldInvalid.With(p.fieldPath(f.name), "occurs twice")
		return nil
	}
	*seen |= f.bit
	if p.null() {
		return nil
	}
	return f
}

// value reads the value of a field.
func (p *parser) value(f *fieldInfo) {
	p.path[p.pathLen] = f // path is long enough, because it has one entry for each open object.
	p.pathLen++
	switch {
	case !f.list:
		p.element(f)
	case p.expectStart("[", "an array"):
		for more := p.enter('['); more; more = p.more(']') {
			p.element(f)
		}
	}
	p.pathLen--
}

// element reads one value and writes it after its tag.
func (p *parser) element(f *fieldInfo) {
	if p.budget -= f.memoryCost; p.budget < 0 {
		p.err = errRequestTooComplex
		return
	}
	p.out = binary.AppendUvarint(p.out, f.tag)
	if f.message == nil {
		p.scalar(f)
		return
	}
	mark := len(p.out)
	p.out = append(p.out, 0)
	p.message(f.message)
	size := uint64(len(p.out) - mark - 1)
	p.out[mark] = byte(size)
	if size >= 0x80 {
		var room [binary.MaxVarintLen64]byte
		length := binary.AppendUvarint(room[:0], size)
		p.out[mark] = length[0]
		p.out = insert(p.out, mark+1, length[1:])
	}
}

func (p *parser) scalar(f *fieldInfo) {
	switch f.kind {
	case protoreflect.StringKind:
		if p.expectStart(`"`, "a string") {
			p.bytes(p.str())
		}
	case protoreflect.BytesKind:
		p.bytes(p.base64())
	case protoreflect.BoolKind:
		if p.expectStart("tf", "true or false") {
			p.varint(protowire.EncodeBool(p.boolean()))
		}
	case protoreflect.EnumKind:
		p.varint(uint64(p.enum(f)))
	case protoreflect.Int32Kind:
		p.varint(uint64(p.int(32)))
	case protoreflect.Int64Kind:
		p.varint(uint64(p.int(64)))
	case protoreflect.Uint32Kind:
		p.varint(p.uint(32))
	case protoreflect.Uint64Kind:
		p.varint(p.uint(64))
	case protoreflect.Sint32Kind:
		p.varint(protowire.EncodeZigZag(p.int(32)))
	case protoreflect.Sint64Kind:
		p.varint(protowire.EncodeZigZag(p.int(64)))
	case protoreflect.Fixed32Kind:
		p.out = binary.LittleEndian.AppendUint32(p.out, uint32(p.uint(32)))
	case protoreflect.Sfixed32Kind:
		p.out = binary.LittleEndian.AppendUint32(p.out, uint32(p.int(32)))
	case protoreflect.FloatKind:
		p.out = binary.LittleEndian.AppendUint32(p.out, math.Float32bits(float32(p.float(32))))
	case protoreflect.Fixed64Kind:
		p.out = binary.LittleEndian.AppendUint64(p.out, p.uint(64))
	case protoreflect.Sfixed64Kind:
		p.out = binary.LittleEndian.AppendUint64(p.out, uint64(p.int(64)))
	case protoreflect.DoubleKind:
		p.out = binary.LittleEndian.AppendUint64(p.out, math.Float64bits(p.float(64)))
	}
}

func (p *parser) varint(v uint64) { p.out = binary.AppendUvarint(p.out, v) }

func (p *parser) bytes(b []byte) { p.out = protowire.AppendBytes(p.out, b) }

const numeric = "-0123456789"

// digits reads a number, which may be written as a string.
func (p *parser) digits(what string) []byte {
	if !p.expectStart(numeric+`"`, what) {
		return nil
	}
	if p.peek() != '"' {
		return p.number()
	}
	text := p.str()
	if p.err == nil && (len(text) == 0 || numberSize(text) != len(text)) {
		p.fieldError("must be %s", what)
	}
	return text
}

// integerDigits reads the digits of a whole number. 5.0 is accepted, because some languages
// have only floats; exponents are not.
func (p *parser) integerDigits() []byte {
	text := p.digits("a whole number")
	if dot := bytes.IndexByte(text, '.'); dot > 0 && len(bytes.Trim(text[dot+1:], "0")) == 0 {
		text = text[:dot]
	}
	return text
}

func (p *parser) uint(bits int) uint64 {
	text := p.integerDigits()
	if string(text) == "-0" {
		return 0
	}
	n, err := strconv.ParseUint(string(text), 10, bits)
	if err != nil {
		p.fieldError("must be a whole number from 0 to %d", uint64(math.MaxUint64)>>(64-bits))
	}
	return n
}

func (p *parser) int(bits int) int64 {
	n, err := strconv.ParseInt(string(p.integerDigits()), 10, bits)
	if err != nil {
		p.fieldError("must be a whole number of %d bits", bits)
	}
	return n
}

// float reads a number, or one of the strings that appendFloat writes for NaN and
// infinities.
func (p *parser) float(bits int) float64 {
	if at := p.i; p.peek() == '"' {
		switch string(p.str()) {
		case "NaN":
			return math.NaN()
		case "Infinity":
			return math.Inf(1)
		case "-Infinity":
			return math.Inf(-1)
		}
		p.i = at
	}
	f, err := strconv.ParseFloat(string(p.digits("a number")), bits)
	if err != nil {
		p.fieldError("must be a number of %d bits", bits)
	}
	return f
}

func (p *parser) enum(f *fieldInfo) protoreflect.EnumNumber {
	if !p.expectStart(numeric+`"`, "the name of a value") {
		return 0
	}
	if p.peek() != '"' {
		return protoreflect.EnumNumber(p.int(32))
	}
	name := p.str()
	values := f.enum.Values()
	if v := values.ByName(protoreflect.Name(name)); v != nil {
		return v.Number()
	}
	var names []string
	for i := range values.Len() {
		names = append(names, string(values.Get(i).Name()))
	}
	p.fieldError("must be one of %s", strings.Join(names, ", "))
	return 0
}

// base64 reads bytes in the standard or in the URL-safe alphabet, with or without
// padding.
func (p *parser) base64() []byte {
	if !p.expectStart(`"`, "bytes in base64") {
		return nil
	}
	text := p.str()
	enc := base64.StdEncoding
	if bytes.ContainsAny(text, "-_") {
		enc = base64.URLEncoding
	}
	if len(text)%4 != 0 {
		enc = enc.WithPadding(base64.NoPadding)
	}
	out, err := enc.AppendDecode(make([]byte, 0, enc.DecodedLen(len(text))), text)
	if err != nil {
		p.fieldError("must be bytes in base64")
	}
	return out
}

// event reads an Event as AppendJSON writes it: its type is a name and its body an
// object of that type.
func (p *parser) event(pl *messageInfo) {
	var seen uint64
	var number uint32
	body := -1 // offset of the body
	for more := p.enter('{'); more; more = p.more('}') {
		f := p.field(pl, &seen)
		switch {
		case f == nil:
		case f.name == "type":
			number = p.eventType(f)
		case f.name == "body":
			p.peek()
			body = p.i
			p.skip()
		default:
			p.value(f)
		}
	}
	if p.err == nil && number == 0 {
		p.fieldError("must have a type")
	}
	if p.err != nil || body < 0 {
		return
	}
	t := bodies().byNumber[number]
	bodyPlan, err := messageInfoOf(t.Descriptor())
	if err != nil {
		p.err = err
		return
	}
	// The body may precede the type in the JSON, so it is read last.
	after := p.i
	p.i = body
	p.depth++
	f := *pl.byName["body"]
	f.message = bodyPlan
	p.value(&f)
	p.depth--
	p.i = after
}

func (p *parser) eventType(f *fieldInfo) uint32 {
	if !p.expectStart(`"`, "the name of a type of event") {
		return 0
	}
	name := p.str()
	number, known := bodies().byName[string(name)]
	if !known {
		if p.err == nil {
			p.err = entity.ErrFieldInvalid.With(p.fieldPath(f.name), "must be the name of an event type")
		}
		return 0
	}
	p.out = appendVarint(p.out, eventType, uint64(number))
	return number
}
