package wire

import (
	"bytes"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/gateway/wire/deflate"
)

// One response can hold the messages of many users, so only its structure is compressed. Private values are copied
// unchanged, and do not affect each other's size. Otherwise, a sender who watches the network could test guesses of
// other users' messages (CRIME). Exempting only responses with credentials would not be enough, because a message can
// contain a sign-in code.

// minCompressedBytes is the size above which a response is compressed. A smaller one fits in one packet anyway.
const minCompressedBytes = 1 << 10

// AppendResultFrame appends a frame with the result of an RPC, and returns its size before compression. If compress is
// set, a large result is compressed (RFC 7692). If it fails, dst is unchanged.
func (d Dialect) AppendResultFrame(dst []byte, id uint32, m proto.Message, compress bool) (out []byte, size int, err error) {
	mark := len(dst)
	out, err = d.AppendResult(d.Protocol.Open(dst), id, m)
	if err != nil {
		return dst, 0, err
	}
	size = len(out) - mark
	if !compress || size <= minCompressedBytes {
		return d.Protocol.Close(out, mark), size, nil
	}
	reply := out[mark+commonHeader:]
	start, end := d.Protocol.resultRange(reply, id)
	private := make([]bool, len(reply))
	d.Payload.markPrivate(private[start:end], reply[start:end], m)
	compressed := deflate.AppendMessage(make([]byte, 0, size/2), reply, private)
	if len(compressed) >= len(reply) {
		return d.Protocol.Close(out, mark), size, nil
	}
	out = AppendFrame(out[:mark], d.Protocol.Opcode(), compressed)
	out[mark] |= compressedBit
	return out, size, nil
}

// Gzip compresses encoded, which must be the output of Append for m. It returns nil if that saves too little.
func (p Payload) Gzip(encoded []byte, m proto.Message) []byte {
	if len(encoded) <= minCompressedBytes {
		return nil
	}
	private := make([]bool, len(encoded))
	p.markPrivate(private, encoded, m)
	compressed := deflate.AppendGzip(make([]byte, 0, len(encoded)/2), encoded, private)
	if len(compressed) >= len(encoded) {
		return nil
	}
	return compressed
}

// markPrivate sets private[i] if encoded[i] is a part of a private value. encoded is the output of Append for m.
func (p Payload) markPrivate(private []bool, encoded []byte, m proto.Message) {
	mi, err := messageInfoOf(m.ProtoReflect().Descriptor())
	switch {
	case err != nil:
		setAll(private)
	case p == JSONPayload:
		marker := jsonMarker{encoded: encoded, private: private}
		marker.object(mi, false)
	default:
		mi.markProtobuf(private, encoded, false)
	}
}

// isPrivate reports whether the field's values must not be compressed. Only enums, booleans, integers and user IDs are
// public. In a message's content, which its sender chooses freely, integers and user IDs are private too.
func (f *fieldInfo) isPrivate(inContent bool) bool {
	switch f.kind {
	case protoreflect.EnumKind, protoreflect.BoolKind:
		return false
	case protoreflect.BytesKind, protoreflect.FloatKind, protoreflect.DoubleKind:
		return true
	case protoreflect.StringKind:
		return inContent || f.name != "user_id" && f.name != "peer" && f.name != "by"
	}
	return inContent
}

func setAll(private []bool) {
	for i := range private {
		private[i] = true
	}
}

// eventBodyInfo returns the type of an event's body, or nil if it is unknown.
func eventBodyInfo(number uint32) *messageInfo {
	t := bodies().byNumber[number]
	if t == nil {
		return nil
	}
	mi, _ := messageInfoOf(t.Descriptor()) // An unsupported type is treated as unknown.
	return mi
}

// markProtobuf implements markPrivate for protobuf. Unknown fields and damaged event bodies are private.
func (mi *messageInfo) markProtobuf(private []bool, encoded []byte, inContent bool) {
	inContent = inContent || mi.content
	var body *messageInfo
	for len(encoded) > 0 {
		number, kind, end := protowire.ConsumeField(encoded)
		if end < 0 {
			setAll(private)
			return
		}
		_, _, start := protowire.ConsumeTag(encoded)
		if kind == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(encoded[start:])
			start = end - len(value)
		}
		switch f := mi.fieldByNumber(number); {
		case f == nil:
			setAll(private[:end])
		case mi.event && number == eventType:
			eventNumber, _ := protowire.ConsumeVarint(encoded[start:end])
			body = eventBodyInfo(uint32(eventNumber))
		case body != nil && number == eventBody:
			body.markProtobuf(private[start:end], encoded[start:end], inContent)
		case f.message != nil:
			f.message.markProtobuf(private[start:end], encoded[start:end], inContent)
		case f.isPrivate(inContent):
			setAll(private[start:end])
		}
		encoded = encoded[end:]
		private = private[end:]
	}
}

// A jsonMarker implements markPrivate for JSON. It reads only the output of AppendJSON, so it checks no syntax.
type jsonMarker struct {
	encoded []byte
	private []bool
	at      int
}

// object reads a message.
func (j *jsonMarker) object(mi *messageInfo, inContent bool) {
	var body *messageInfo
	for j.nextElement() {
		start, end := j.scalar()
		j.at++ // the colon
		switch f := mi.byName[string(j.encoded[start:end])]; {
		case mi.event && f.number == eventType:
			start, end = j.scalar()
			body = eventBodyInfo(bodies().byName[string(j.encoded[start:end])])
		case mi.event && f.number == eventBody:
			j.object(body, inContent)
		case f.list:
			for j.nextElement() {
				j.value(f, inContent || mi.content)
			}
		default:
			j.value(f, inContent || mi.content)
		}
	}
}

// value reads one value of a field.
func (j *jsonMarker) value(f *fieldInfo, inContent bool) {
	if f.message != nil {
		j.object(f.message, inContent)
		return
	}
	start, end := j.scalar()
	if f.isPrivate(inContent) {
		setAll(j.private[start:end])
	}
}

// nextElement reads a delimiter of an object or array, and reports whether an element follows it.
func (j *jsonMarker) nextElement() bool {
	if bytes.HasPrefix(j.encoded[j.at:], []byte("{}")) { // Empty arrays are never written.
		j.at++
	}
	delimiter := j.encoded[j.at]
	j.at++
	return delimiter != '}' && delimiter != ']'
}

// scalar reads a string, number or boolean, and returns its range without any quotes.
func (j *jsonMarker) scalar() (start, end int) {
	if j.encoded[j.at] != '"' {
		start = j.at
		for strings.IndexByte(",}]", j.encoded[j.at]) < 0 {
			j.at++
		}
		return start, j.at
	}
	start = j.at + 1
	for end = start; j.encoded[end] != '"'; end++ {
		if j.encoded[end] == '\\' {
			end++
		}
	}
	j.at = end + 1
	return start, end
}
