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

	"kith.example/actors/entity"
)

const (
	// MaxMessageBytes limits the size of a socket message or an HTTP request body. It leaves ample room
	// for the longest message text, which is 24 KiB.
	MaxMessageBytes = 64 << 10
	// MaxPayloadBytes limits the size of a payload to decode. It exceeds MaxMessageBytes because the Go
	// client also decodes replies of up to 256 KiB.
	MaxPayloadBytes = 1 << 20
)

// UnmarshalJSON parses a kith.v1 message from JSON. Like protojson, it accepts proto or lowerCamelCase
// field names, 64-bit integers as numbers or strings, enums by name or number, standard or URL-safe
// base64, and null for an absent field. It rejects unknown fields. Unlike protojson, it also rejects
// exponents in integers and nesting beyond MaxDepth.
//
// For invalid input, it returns an *entity.Error that is safe to send to the client.
func UnmarshalJSON(b []byte, m proto.Message) error {
	room := math.MaxInt
	return unmarshalJSON(b, m, &room)
}

// unmarshalJSON is UnmarshalJSON with a memory budget. It subtracts the decoded message's overhead in
// bytes from *room, and fails if *room becomes negative.
func unmarshalJSON(b []byte, m proto.Message, room *int) error {
	if err := checkSize(b); err != nil {
		return err
	}
	pl, err := messageInfoOf(m.ProtoReflect().Descriptor())
	if err != nil {
		return err
	}
	// Transcode to protobuf and decode that with generated code, because setting fields through
	// protoreflect allocates. This cuts BenchmarkUnmarshalJSON from 16 allocations to 7.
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

// unmarshal decodes protobuf without validating it. b must come from storage, or have been produced or
// checked by this package.
func unmarshal(b []byte, m proto.Message) error {
	proto.Reset(m)
	return entity.Unmarshal(b, m)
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

// unmarshalChecked is UnmarshalProto with a memory budget, like unmarshalJSON. The protobuf library cannot
// enforce a budget, so there is no fallback to it: messages with groups or non-minimal tags are rejected.
func unmarshalChecked(b []byte, m proto.Message, room *int) error {
	if err := checkSize(b); err != nil {
		return err
	}
	found := scanStats{budget: *room}
	sound := wellFormedWithin(b, m, &found)
	*room = found.budget
	switch {
	case *room < 0, found.unknown > maxUnknown:
		return errRequestTooComplex
	case sound && found.stray: // Features could store unknown fields, bypassing their size limits.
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
	budget  int                  // remaining memory overhead allowed, in bytes
	path    [MaxDepth]*fieldInfo // path to the current field, for error messages
	pathLen int                  // length of path
}

// fieldError reports an error in the field that is being read.
func (p *parser) fieldError(format string, args ...any) {
	if p.err == nil {
		p.err = entity.ErrFieldInvalid.With(p.fieldPath(""), fmt.Sprintf(format, args...))
	}
}

// fieldPath returns the dotted path of the named field in the current message. If name is empty, it
// returns the path of the current field.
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

// maxNameShown limits the length of an unknown field's name in an error message.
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
		p.err = entity.ErrFieldInvalid.With(p.fieldPath(f.name), "must not appear more than once")
		return nil
	}
	*seen |= f.bit
	if p.null() {
		return nil
	}
	return f
}

// value parses a singular or repeated field's value.
func (p *parser) value(f *fieldInfo) {
	p.path[p.pathLen] = f // In range because nesting is limited to MaxDepth.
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
	p.budget -= f.memoryCost
	if p.budget < 0 {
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

// integerDigits reads an integer's text. It accepts a zero fraction, as in 5.0, because some languages
// have only floats.
func (p *parser) integerDigits() []byte {
	text := p.digits("an integer")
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
		p.fieldError("must be an integer from 0 to %d", uint64(math.MaxUint64)>>(64-bits))
	}
	return n
}

func (p *parser) int(bits int) int64 {
	n, err := strconv.ParseInt(string(p.integerDigits()), 10, bits)
	if err != nil {
		p.fieldError("must be a %d-bit integer", bits)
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
		p.fieldError("must be a %d-bit floating-point number", bits)
	}
	return f
}

func (p *parser) enum(f *fieldInfo) protoreflect.EnumNumber {
	if !p.expectStart(numeric+`"`, "the name of an enum value") {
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
	if !p.expectStart(`"`, "a base64 string") {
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
		p.fieldError("must be a base64 string")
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
	if !p.expectStart(`"`, "the name of an event type") {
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
