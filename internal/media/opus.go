package media

import (
	"bytes"
	"encoding/binary"
	"slices"
)

const (
	opusHertz = 48_000
	// opusHeadBytes is the size of the header for one or two channels (RFC 7845).
	opusHeadBytes = 19
	// maxPackets limits the packets read from a recording. It allows 10 minutes at the shortest packet
	// duration, 2.5 ms.
	maxPackets = 240_000
)

// opusHead returns the header of a mono or stereo stream with no pre-skip or gain. See RFC 7845, section 5.1.
func opusHead(channels byte) []byte {
	head := append([]byte("OpusHead\x01"), channels)
	return append(head, make([]byte, opusHeadBytes-len(head))...)
}

// oggPackets returns the codec header and audio packets of a single-stream Ogg file, or nil if the file is
// unsupported.
func oggPackets(file []byte) (head []byte, packets [][]byte) {
	var packet []byte
	for b := file; len(b) >= oggHeadBytes && hasAt(b, 0, "OggS") && len(b) >= oggHeadBytes+int(b[26]); {
		if !bytes.Equal(b[14:18], file[14:18]) || len(packets) > maxPackets {
			return nil, nil
		}
		lengths := b[oggHeadBytes : oggHeadBytes+int(b[26])]
		b = b[oggHeadBytes+len(lengths):]
		for _, n := range lengths {
			segment := b[:min(int(n), len(b))]
			packet = append(packet, segment...)
			b = b[len(segment):]
			if n < oggFull && len(segment) == int(n) {
				packets = append(packets, packet)
				packet = nil
			}
		}
	}
	if len(packets) < 2 {
		return nil, nil
	}
	return packets[0], slices.DeleteFunc(packets[2:], func(p []byte) bool { return hasAt(p, 0, "OpusTags") })
}

// writeOpus builds an Ogg Opus file with no tags and a fixed stream serial number. It returns the zero
// Speech if the input is unsupported.
func writeOpus(head []byte, packets [][]byte) Speech {
	if len(head) < opusHeadBytes || !hasAt(head, 0, "OpusHead") || head[opusHeadBytes-1] != 0 {
		return Speech{}
	}
	w := &oggWriter{}
	w.add(head[:opusHeadBytes], 0)
	w.flush(oggFirstPage)
	w.add([]byte("OpusTags\x00\x00\x00\x00\x00\x00\x00\x00"), 0)
	w.flush(0)
	for _, p := range packets {
		segments := len(p)/oggFull + 1
		if segments > oggFull {
			return Speech{}
		}
		if len(w.lengths)+segments > oggFull {
			w.flush(0)
		}
		if len(p) > 0 {
			w.add(p, opusSamples(p))
		}
	}
	w.flush(oggLastPage)
	return Speech{w.file, "audio/ogg", "ogg", lengthOf(w.samples, opusHertz)}
}

// opusSamples returns a packet's duration in samples at 48 kHz. See RFC 6716, section 3.1.
func opusSamples(p []byte) int64 {
	each := int64(120) << (p[0] >> 3 & 3)
	switch mode := p[0] >> 3; {
	case mode < 12:
		each = [4]int64{480, 960, 1920, 2880}[mode&3]
	case mode < 16:
		each = 480 << (mode & 1)
	}
	switch {
	case p[0]&3 == 0:
		return each
	case p[0]&3 == 3 && len(p) > 1:
		return each * int64(p[1]&0x3f)
	}
	return 2 * each
}

type oggWriter struct {
	file          []byte
	lengths, body []byte // segment table and data of the pending page
	pages         uint32
	samples       int64
}

func (w *oggWriter) add(packet []byte, samples int64) {
	w.lengths = append(append(w.lengths, bytes.Repeat([]byte{oggFull}, len(packet)/oggFull)...), byte(len(packet)%oggFull))
	w.body = append(w.body, packet...)
	w.samples = w.samples + samples
}

func (w *oggWriter) flush(flags byte) {
	const stream = 1
	le := binary.LittleEndian
	page := le.AppendUint64(append([]byte("OggS\x00"), flags), uint64(w.samples))
	page = le.AppendUint32(le.AppendUint32(page, stream), w.pages)
	page = slices.Concat(page, []byte{0, 0, 0, 0, byte(len(w.lengths))}, w.lengths, w.body)
	le.PutUint32(page[oggChecksumAt:], oggChecksum(page))
	w.file = append(w.file, page...)
	w.lengths = w.lengths[:0]
	w.body = w.body[:0]
	w.pages = w.pages + 1
}
