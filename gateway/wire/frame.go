package wire

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
)

// A Dialect is the encoding that one session uses.
type Dialect struct {
	Protocol Protocol
	Payload  Payload
}

// Dialect returns the protocol combined with the payload encoding that a client chose:
// "json", "proto" or "", which means JSON.
func (p Protocol) Dialect(payload string) (Dialect, error) {
	switch {
	case payload == "" || payload == "json":
		return Dialect{p, JSONPayload}, nil
	case payload != "proto":
		return Dialect{}, entity.ErrFieldInvalid.With("payload", "must be json or proto")
	case p == JSON:
		return Dialect{}, entity.ErrFieldInvalid.With("payload", "must be json in the JSON protocol, which cannot carry bytes")
	}
	return Dialect{p, ProtoPayload}, nil
}

// AppendResult appends the result of an RPC. If it fails, dst is unchanged.
func (d Dialect) AppendResult(dst []byte, id uint32, m proto.Message) ([]byte, error) {
	mark := len(dst)
	if d.Protocol == JSON {
		out, err := d.Payload.Append(d.Protocol.openResult(dst, id, 0), m)
		if err != nil {
			return dst, err
		}
		return d.Protocol.closeResult(out), nil
	}
	out, err := d.Payload.Append(dst, m)
	if err != nil {
		return dst, err
	}
	var room [64]byte
	return insert(out, mark, d.Protocol.openResult(room[:0], id, len(out)-mark)), nil
}

// A Frame is one event that is sent to many sessions: as a publication or, if it is a
// signal (Seq 0), as a message. It is encoded once for each dialect, when the first session
// needs it. Stream and Protobuf share the same bytes, but a Stream omits the WebSocket
// header. The zero Frame is ready for Reset. A Frame must be used by one goroutine only.
type Frame struct {
	channel string
	event   *entity.Event
	data    [payloads]cachedPayload
	framed  [payloads * encodings]cachedFrame
	failed  bool
}

// cachedFrame is an encoded WebSocket frame. Its buffer is reused for the next event.
type cachedFrame struct {
	b    []byte
	head int // size of the WebSocket header in b
}

// cachedPayload is the event in one payload encoding. Its buffer is reused for the next
// event.
type cachedPayload struct {
	b    []byte
	done bool
}

const (
	payloads  = 2
	encodings = 2 // JSON and protobuf; Stream uses the same protobuf
	// maxRecycledBytes is the largest buffer that is reused for the next event.
	maxRecycledBytes = 64 << 10
)

// Reset prepares the frame for a new event, and invalidates the slices returned by For. channel may be
// empty for a signal.
func (f *Frame) Reset(channel string, e *entity.Event) {
	f.channel = channel
	f.event = e
	f.failed = false
	for i := range f.data {
		f.data[i] = cachedPayload{b: recycle(f.data[i].b)}
	}
	for i := range f.framed {
		f.framed[i] = cachedFrame{b: recycle(f.framed[i].b)}
	}
}

func recycle(b []byte) []byte {
	if cap(b) > maxRecycledBytes {
		return nil
	}
	return b[:0]
}

// For returns the frame encoded in dialect d. The result is shared by all sessions, and is valid until the
// next Reset.
func (f *Frame) For(d Dialect) []byte {
	at := &f.framed[int(d.Payload)]
	if d.Protocol != JSON {
		at = &f.framed[payloads+int(d.Payload)]
	}
	if len(at.b) == 0 {
		data := f.payload(d.Payload)
		dst := OpenFrame(at.b)
		if f.event.Seq == 0 {
			dst = d.Protocol.AppendMessage(dst, data)
		} else {
			dst = d.Protocol.AppendPublication(dst, f.channel, f.event.Seq, data)
		}
		size := len(dst) - commonHeader
		at.b = CloseFrame(dst, 0, d.Protocol.Opcode())
		at.head = len(at.b) - size
	}
	if d.Protocol == Stream {
		return at.b[at.head:]
	}
	return at.b
}

func (f *Frame) payload(p Payload) []byte {
	e := &f.data[p]
	if !e.done {
		channel := ""
		if f.event.Seq == 0 {
			channel = f.channel // Message pushes have no channel field, so signals carry it in the event.
		}
		var ok bool
		e.b, ok = AppendEvent(e.b, p, f.event, channel)
		e.done = true
		f.failed = f.failed || !ok
	}
	return e.b
}

// Unreadable reports whether encoding the event has failed in any dialect since Reset.
func (f *Frame) Unreadable() bool { return f.failed }
