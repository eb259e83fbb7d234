package media

import (
	"bytes"
	"slices"
)

// An Ogg page consists of a header, a table of up to 255 segment lengths, and the segments. A length
// of oggFull means that the packet continues in the next segment.
const oggHeadBytes, oggFull = 27, 255

const (
	// Offsets in the header of an Ogg page, and its flags. See RFC 3533, section 6.
	oggFlagsAt, oggSerialAt, oggChecksumAt, oggSegmentsAt = 5, 14, 22, 26
	oggFirstPage, oggLastPage                             = 2, 4
	// pageBytesPerPart is the size of an edited page that counts as one part, because edits are kept in memory.
	pageBytesPerPart = 16
)

// oggFLAC starts the first packet of a FLAC stream, whose further header packets are metadata blocks.
const oggFLAC = "\x7fFLAC"

// emptyComments maps the start of a stream's first packet to the start of a second packet without tags. Zeros follow.
var emptyComments = map[string]string{
	"OpusHead":   "OpusTags",
	"\x01vorbis": "\x03vorbis\x00\x00\x00\x00\x00\x00\x00\x00\x01",
	"Speex   ":   "",
	oggFLAC:      "",
}

// oggStream is the position in one logical stream.
type oggStream struct {
	codec   string // a key of emptyComments
	packet  int    // the index of the current packet
	offset  int    // in the current packet
	inAudio bool   // all packets with metadata have passed
}

// parseOgg collects the edits that empty the comments of an Ogg file. It refuses streams that are not audio.
func parseOgg(c *container) {
	end := blankTrailingTags(c)
	streams := map[uint32]*oggStream{}
	ended := false
	for at := int64(0); at < end && c.count(1); {
		head := c.read(at, end, oggHeadBytes+oggFull)
		if !hasAt(head, 0, "OggS") || len(head) < oggHeadBytes || len(head) < oggHeadBytes+int(head[oggSegmentsAt]) {
			if !ended && len(head) == oggHeadBytes+oggFull { // A truncated recording still plays.
				c.refuse("invalid page")
			}
			c.blank(at, end)
			return
		}
		size := int64(oggHeadBytes)
		for _, length := range head[oggHeadBytes:][:head[oggSegmentsAt]] {
			size += 1 + int64(length)
		}
		serial := little.Uint32(head[oggSerialAt:])
		if head[oggFlagsAt]&oggFirstPage != 0 && c.count(storedElementCost) {
			streams[serial] = &oggStream{}
		}
		if s := streams[serial]; s == nil {
			c.refuse("a page belongs to an unknown stream")
		} else if !s.inAudio {
			s.cleanPage(c, at, c.read(at, end, size))
		}
		ended = head[oggFlagsAt]&oggLastPage != 0
		at += size
	}
}

// cleanPage empties the parts of header packets in the page at an offset, and updates its checksum.
func (s *oggStream) cleanPage(c *container, at int64, page []byte) {
	if !c.count(int64(len(page)) / pageBytesPerPart) {
		return
	}
	cleaned := slices.Clone(page)
	lengths := cleaned[oggHeadBytes:][:page[oggSegmentsAt]]
	rest := cleaned[oggHeadBytes+len(lengths):]
	for _, length := range lengths {
		segment := rest[:min(int(length), len(rest))]
		rest = rest[len(segment):]
		s.cleanSegment(segment)
		s.offset += len(segment)
		if length < oggFull {
			s.packet++
			s.offset = 0
		}
	}
	if s.codec == "" {
		c.refuse("a stream is not Opus, Vorbis, Speex or FLAC")
	}
	clear(cleaned[oggChecksumAt:oggSegmentsAt])
	little.PutUint32(cleaned[oggChecksumAt:], oggChecksum(cleaned))
	if !bytes.Equal(cleaned, page) {
		c.patch(at, string(cleaned))
	}
}

func (s *oggStream) cleanSegment(segment []byte) {
	switch {
	case s.inAudio:
	case s.packet == 0:
		for codec := range emptyComments {
			if s.offset == 0 && hasAt(segment, 0, codec) {
				s.codec = codec
			}
		}
	case s.offset > 0:
		clear(segment)
	case s.codec == oggFLAC && len(segment) >= flacHeaderBytes && segment[0] != 0xff:
		if segment[0]&^flacLast != flacComment { // The comment block is mandatory.
			segment[0] = segment[0]&flacLast | flacPadding
		}
		clear(segment[flacHeaderBytes:])
	case s.codec != oggFLAC && s.packet == 1:
		clear(segment)
		copy(segment, emptyComments[s.codec])
	default:
		s.inAudio = true
	}
}

// oggChecksum computes the CRC-32 of an Ogg page. Ogg uses the MSB-first variant, which hash/crc32 does
// not support.
func oggChecksum(page []byte) (sum uint32) {
	for _, b := range page {
		sum ^= uint32(b) << 24
		for range 8 {
			sum = sum<<1 ^ sum>>31*0x04c11db7
		}
	}
	return sum
}
