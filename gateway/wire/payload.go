package wire

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
)

// A Payload is the encoding of the kith.v1 messages inside RPCs and publications. Each
// session chooses its own, independent of the protocol around it.
type Payload uint8

const (
	// JSONPayload is the JSON encoding described at AppendJSON.
	JSONPayload Payload = iota
	// ProtoPayload is protobuf. It needs the protobuf protocol, because JSON cannot
	// carry bytes.
	ProtoPayload
)

func (p Payload) String() string {
	if p == ProtoPayload {
		return "proto"
	}
	return "json"
}

// Append appends the encoding of m to dst. On error, dst is unchanged.
func (p Payload) Append(dst []byte, m proto.Message) ([]byte, error) {
	if p == JSONPayload {
		return AppendJSON(dst, m)
	}
	return appendProto(dst, m)
}

// Unmarshal reads a message. In both encodings an empty b is an empty message, because SDKs
// may omit the data of an RPC. The error is an *entity.Error.
func (p Payload) Unmarshal(b []byte, m proto.Message) error {
	switch {
	case len(b) == 0:
		proto.Reset(m)
		return nil
	case p == JSONPayload:
		return UnmarshalJSON(b, m)
	}
	return UnmarshalProto(b, m)
}

// MaxPartsBytes limits the memory that a decoded request may use beyond its encoded size. It allows about
// 1,500 list elements. Without it, a 1 MiB request could allocate 42 MB, because a 2-byte element can
// decode to 100 bytes.
const MaxPartsBytes = 256 << 10

// maxUnknown limits the unknown fields in a request's message content, since each costs an allocation
// whenever the content is decoded. It allows two per text entity.
const maxUnknown = 256

// UnmarshalRequest is like Unmarshal, for untrusted client requests. It rejects a request that would
// exceed MaxPartsBytes before allocating the message. size is the request's estimated memory use in bytes.
func (p Payload) UnmarshalRequest(b []byte, m proto.Message) (size int, err error) {
	room := MaxPartsBytes
	switch {
	case len(b) == 0:
		proto.Reset(m)
	case p == JSONPayload:
		err = unmarshalJSON(b, m, &room)
	default:
		err = unmarshalChecked(b, m, &room)
	}
	return len(b) + MaxPartsBytes - room, err
}

// unreadable is the name of pb.Unreadable, which replaces an event that cannot be
// encoded.
const unreadable = "Unreadable"

// Field numbers of pb.Event. A test compares the output with that of generated code. All
// numbers are below 16, so each tag takes one byte.
const (
	eventType    = 1
	eventSeq     = 2
	eventAt      = 3
	eventBy      = 4
	eventBody    = 5
	eventChannel = 6
)

// An envelope holds the fields of an event, except its type and body.
type envelope struct {
	seq     uint64
	at      int64
	by      string
	channel string // set only for signals, such as "c:17"
}

// readable returns e with the author cleared if it is not valid UTF-8.
func (e envelope) readable() envelope {
	if !utf8.ValidString(e.by) {
		e.by = ""
	}
	return e
}

// AppendEvent appends e encoded as a pb.Event. Set channel only for signals, whose push has no channel
// field. If the body cannot be encoded, it appends an Unreadable event with the same seq, so that later
// events can still be delivered, and returns ok == false.
func AppendEvent(dst []byte, p Payload, e *entity.Event, channel string) (out []byte, ok bool) {
	mark := len(dst)
	env := envelope{e.Seq, e.At, e.By, channel}
	if e.Body != nil && e.Type != nil {
		if out, err := appendReadable(dst, p, e, env); err == nil {
			return out, true
		}
		dst = dst[:mark]
	}
	// This cannot fail, because there is no body.
	if p == JSONPayload {
		out, _ = appendEventJSON(dst, unreadable, env.readable(), nil, 1)
	} else {
		out, _ = appendEventProto(dst, bodies().byName[unreadable], env.readable(), nil)
	}
	return out, false
}

// appendReadable appends an event with its body. It turns a panic into an error, because
// the same panic would occur in every session that receives the event.
func appendReadable(dst []byte, p Payload, e *entity.Event, env envelope) (out []byte, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic while encoding %s body: %T", e.Type.Name, r)
		}
	}()
	if p == JSONPayload {
		return appendEventJSON(dst, e.Type.Name, env, e.Body, 1)
	}
	return appendEventProto(dst, e.Type.Number, env, e.Body)
}

func appendEventProto(dst []byte, number uint32, e envelope, body proto.Message) ([]byte, error) {
	if !utf8.ValidString(e.by) {
		return dst, errTextNotUTF8
	}
	dst = appendVarint(dst, eventType, uint64(number))
	if e.seq != 0 {
		dst = appendVarint(dst, eventSeq, e.seq)
	}
	if e.at != 0 {
		dst = appendVarint(dst, eventAt, uint64(e.at))
	}
	if e.by != "" {
		dst = append(appendLength(dst, eventBy, len(e.by)), e.by...)
	}
	if body != nil {
		out, err := ProtoPayload.Append(dst, body)
		if err != nil {
			return dst, err
		}
		var room [1 + binary.MaxVarintLen64]byte
		dst = insert(out, len(dst), appendLength(room[:0], eventBody, len(out)-len(dst)))
	}
	if e.channel != "" {
		dst = append(appendLength(dst, eventChannel, len(e.channel)), e.channel...)
	}
	return dst, nil
}

// insert inserts b at mark. It is used to write a length in front of data that has already
// been written.
func insert(dst []byte, mark int, b []byte) []byte {
	dst = append(dst, b...)
	copy(dst[mark+len(b):], dst[mark:len(dst)-len(b)])
	copy(dst[mark:], b)
	return dst
}
