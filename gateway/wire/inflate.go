package wire

import (
	"bytes"
	"io"
	"strings"

	"github.com/klauspost/compress/flate"
)

// maxCompressedBytes limits a client's message before decompression. It exceeds MaxMessageBytes, because an oversized
// message must be decompressed to find the commands that need an error reply.
const maxCompressedBytes = 256 << 10

// Even an empty DEFLATE block takes as long to decode as a kilobyte of data.
const (
	blockCost  = 1 << 10
	freeBlocks = 4 // an ordinary message and deflateTail
	// maxBlocks lets zlib send MaxMessageBytes at its lowest memory level, with 127 bytes in each block.
	maxBlocks = 600
)

// deflateTail completes the empty block at the end of a message (RFC 7692 §7.2.2), and adds an empty final block.
const deflateTail = "\x00\x00\xff\xff\x01\x00\x00\xff\xff"

// An Inflater decompresses WebSocket messages. It keeps no state between them, so all connections of an event loop can
// share one. The zero value is ready to use.
type Inflater struct {
	in, out bytes.Buffer
	reader  io.Reader
	blocks  int
}

// Inflate decompresses m. The result is valid until the next call. The limits and errors are those of Decoder.Next.
// cost is the work that was done, even after an error, as a number of decompressed bytes.
func (f *Inflater) Inflate(m Message, limit, most int) (plain Message, cost int, err error) {
	f.in.Reset()
	f.in.Write(m.Data)
	f.in.WriteString(deflateTail)
	if f.reader == nil {
		f.reader = flate.NewReader(&f.in)
	} else if err := f.reader.(flate.Resetter).Reset(&f.in, nil); err != nil {
		return Message{}, 0, err
	}
	f.blocks = 0
	setOption(f.reader, flate.WithEobCallback(f.countBlock))
	f.out.Reset()
	_, err = f.out.ReadFrom(io.LimitReader(f.reader, int64(most)+1))
	size := f.out.Len()
	cost = size + max(0, f.blocks-freeBlocks)*blockCost
	switch {
	case f.blocks > maxBlocks:
		return Message{}, cost, tooLarge("the compressed data has too many blocks")
	case err != nil:
		return Message{}, cost, protocolError("the compressed data is invalid")
	case size > most:
		return Message{}, cost, tooLarge("a message must be at most %d bytes", most)
	case size > limit:
		s := newSkipper(m.Op)
		s.ids.read(f.out.Bytes())
		return Message{}, cost, s.end(limit)
	}
	plain, err = whole(Message{Op: m.Op, Data: f.out.Bytes()})
	return plain, cost, err
}

// countBlock ends the input once the message has too many blocks.
func (f *Inflater) countBlock(flate.InflateCheckpoint) {
	f.blocks++
	if f.blocks > maxBlocks {
		f.in.Reset()
	}
}

// setOption applies an option to an existing reader. Reset clears the options, and a new reader would allocate 40 KB.
func setOption[Reader any](reader io.Reader, option func(Reader)) { option(reader.(Reader)) }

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
