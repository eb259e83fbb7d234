package wire

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
)

// A Payload is the encoding of the kith.v1 messages inside RPCs and publications. Each
// session chooses its own, independent of the protocol around it.
type Payload uint8

const (
	// JSONPayload is JSON as AppendJSON writes it.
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

// Append appends a message. If it fails, dst is unchanged.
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

// MaxPartsBytes bounds the memory that a client's request takes in addition to its own
// bytes. 256 KiB is enough for 1,500 list elements. Without this limit a request of 1 MiB
// could allocate 42 MB: an element of 100 bytes in memory may take only two in the request.
const MaxPartsBytes = 256 << 10

// maxUnknown bounds the unknown fields in the content of a request. Each costs every later reading an allocation. 256: two for each entity of a text.
const maxUnknown = 256

// UnmarshalRequest is Unmarshal for requests of clients. It refuses a request whose parts
// would take more than MaxPartsBytes, before it allocates anything for them. It returns an
// estimate of the memory that the request takes, in bytes.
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
	channel string // of a signal: "c:" and digits, or empty
}

// readable returns the envelope, without the author if their id is not valid UTF-8.
func (e envelope) readable() envelope {
	if !utf8.ValidString(e.by) {
		e.by = ""
	}
	return e
}

// AppendEvent appends an Event, the data of a publication or a message. channel is only for
// signals, because their push has no channel name. If the body cannot be encoded, an
// Unreadable with the same seq replaces the event, so that the events after it are still
// delivered. ok is then false, so that the caller can count it.
func AppendEvent(dst []byte, p Payload, e *entity.Event, channel string) (out []byte, ok bool) {
	mark, env := len(dst), envelope{e.Seq, e.At, e.By, channel}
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
			err = fmt.Errorf("the body of a %s panicked: %T", e.Type.Name, r)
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
