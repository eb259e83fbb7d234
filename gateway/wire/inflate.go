package wire

import (
	"bytes"
	"compress/flate"
	"io"
	"strings"
)

// maxCompressedBytes limits a client's message before decompression. It exceeds MaxMessageBytes, because an oversized
// message must be decompressed to find the commands that need an error reply.
const maxCompressedBytes = 256 << 10

// deflateTail completes the empty block at the end of a message (RFC 7692 §7.2.2), and adds an empty final block.
const deflateTail = "\x00\x00\xff\xff\x01\x00\x00\xff\xff"

// An Inflater decompresses WebSocket messages. It keeps no state between them, so all connections of an event loop can
// share one. The zero value is ready to use.
type Inflater struct {
	in, out bytes.Buffer
	reader  io.Reader
}

// Inflate decompresses m. The result is valid until the next call. The limits and errors are those of Decoder.Next.
// size is the number of decompressed bytes, even after an error, and never exceeds most+1.
func (f *Inflater) Inflate(m Message, limit, most int) (plain Message, size int, err error) {
	f.in.Reset()
	f.in.Write(m.Data)
	f.in.WriteString(deflateTail)
	if f.reader == nil {
		f.reader = flate.NewReader(&f.in)
	} else if err := f.reader.(flate.Resetter).Reset(&f.in, nil); err != nil {
		return Message{}, 0, err
	}
	f.out.Reset()
	_, err = f.out.ReadFrom(io.LimitReader(f.reader, int64(most)+1))
	size = f.out.Len()
	switch {
	case err != nil:
		return Message{}, size, protocolError("the compressed data is invalid")
	case size > most:
		return Message{}, size, tooLarge("a message must be at most %d bytes", most)
	case size > limit:
		s := newSkipper(m.Op)
		s.ids.read(f.out.Bytes())
		return Message{}, size, s.end(limit)
	}
	plain, err = whole(Message{Op: m.Op, Data: f.out.Bytes()})
	return plain, size, err
}

// deflateResponse accepts permessage-deflate. Without context takeover, an idle connection needs no compression state.
const deflateResponse = "permessage-deflate; server_no_context_takeover; client_no_context_takeover"

// offersDeflate reports whether a Sec-WebSocket-Extensions header has an offer that deflateResponse satisfies.
// Offers with server_max_window_bits or an unknown parameter are declined (RFC 7692 §7).
func offersDeflate(header string) bool {
	for offer := range strings.SplitSeq(header, ",") {
		parts := strings.Split(offer, ";")
		ok := strings.TrimSpace(parts[0]) == "permessage-deflate"
		for _, parameter := range parts[1:] {
			switch name, _, _ := strings.Cut(parameter, "="); strings.TrimSpace(name) {
			case "server_no_context_takeover", "client_no_context_takeover", "client_max_window_bits":
			default:
				ok = false
			}
		}
		if ok {
			return true
		}
	}
	return false
}
