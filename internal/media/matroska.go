package media

import (
	"math/bits"
	"slices"
)

const (
	// maxElements limits the elements that are read from one file: ten hours at 110 blocks per second.
	maxElements = 1 << 22
	// storedElementCost is the weight of an edit or a track against maxElements. They cost more than other
	// elements because they are kept in memory.
	storedElementCost = 16
)

// Element IDs of Matroska (RFC 9559) and its subset WebM.
const (
	webmHead         = 0x1a45dfa3
	webmSegment      = 0x18538067
	webmSeekHead     = 0x114d9b74
	webmSeek         = 0x4dbb
	webmSeekID       = 0x53ab
	webmInfo         = 0x1549a966
	webmMuxingApp    = 0x4d80
	webmWritingApp   = 0x5741
	webmTracks       = 0x1654ae6b
	webmTrack        = 0xae
	webmTrackNumber  = 0xd7
	webmTrackType    = 0x83
	webmCodecPrivate = 0x63a2
	webmCluster      = 0x1f43b675
	webmBlockGroup   = 0xa0
	webmBlock        = 0xa1
	webmSimpleBlock  = 0xa3
	webmCues         = 0x1c53bb6b
	webmTags         = 0x1254c367
	webmAttachments  = 0x1941a469
	webmChapters     = 0x1043a770
	webmCRC          = 0xbf
	webmVoid         = 0xec
)

// Values of webmTrackType.
const webmVideoTrack, webmAudioTrack = 1, 2

// neededElements lists the elements required for playback, by parent ID (0 for the root). All other
// elements are replaced with Void elements, including checksums, which the edits would invalidate.
var neededElements = map[uint64][]uint64{
	0:            {webmHead, webmSegment},
	webmSegment:  {webmSeekHead, webmInfo, webmTracks, webmCluster, webmCues},
	webmSeekHead: {webmSeek},
	webmInfo:     {webmMuxingApp, webmWritingApp, 0x2ad7b1, 0x4489}, // TimestampScale, Duration
	webmTracks:   {webmTrack},
	webmTrack: {
		webmTrackNumber, webmTrackType, webmCodecPrivate,
		0x73c5, 0x86, 0xe0, 0xe1, 0xe2, 0x6d80, // TrackUID, CodecID, Video, Audio, TrackOperation, ContentEncodings
		0x56aa, 0x56bb, 0x23e383, 0x23314f, // CodecDelay, SeekPreRoll, DefaultDuration, TrackTimestampScale
		0xb9, 0x88, 0x55aa, 0x9c, 0x22b59c, // FlagEnabled, FlagDefault, FlagForced, FlagLacing, Language
		0x55ee, 0x41e4, // MaxBlockAdditionID, BlockAdditionMapping
	},
	webmCluster: {webmSimpleBlock, webmBlockGroup, 0xe7, 0xa7, 0xab}, // Timestamp, Position, PrevSize
}

// element is an EBML element (RFC 8794), with its header at [start, body) and its payload at [body, end).
type element struct {
	id               uint64 // 0 if the rest of the parent has no valid header
	start, body, end int64
	unknownSize      bool // common in live recordings; end is set to the parent's end
	cut              bool // the declared size extends past the parent or the file
}

// matroskaParser finds the metadata of a Matroska or WebM file.
type matroskaParser struct {
	*container
	tracksOnly         bool            // stop at the first cluster
	played             map[uint64]bool // by track number; true for video and audio tracks
	hasVideo, hasAudio bool
}

// parseMatroska collects the edits that clean c.
func parseMatroska(c *container, tracksOnly bool) *matroskaParser {
	p := &matroskaParser{container: c, tracksOnly: tracksOnly, played: map[uint64]bool{}}
	trailer := p.enter(element{end: c.size, unknownSize: true})
	p.void(trailer, c.size)
	if !p.hasVideo && !p.hasAudio {
		p.refuse("no video or audio track")
	}
	return p
}

// enter cleans the children of an element, and returns the offset of its end. An element of unknown size
// ends before the first element that cannot be its child.
func (p *matroskaParser) enter(parent element) (at int64) {
	for at = parent.body; at < parent.end && p.count(1); {
		e := p.elementAt(at, parent.end)
		needed := slices.Contains(neededElements[parent.id], e.id)
		switch {
		case e.id == webmCluster && p.tracksOnly:
			return p.size
		case parent.unknownSize && !needed && !isOptionalChild(parent.id, e.id):
			return at
		case e.cut && (e.end < p.size || !parent.cut && !parent.unknownSize), // A truncated recording still plays.
			e.unknownSize && e.id != webmSegment && e.id != webmCluster:
			p.refuse("an element has an invalid size")
		case !needed || p.isMetadata(e):
			p.void(e.start, e.end)
		case e.id == webmMuxingApp || e.id == webmWritingApp: // These elements are mandatory, but can be empty.
			p.count(storedElementCost)
			p.blank(e.body, e.end)
		case neededElements[e.id] != nil:
			if e.id == webmTrack {
				p.addTrack(e)
			}
			e.end = p.enter(e)
		}
		at = e.end
	}
	return at
}

// isOptionalChild reports whether id is a valid child of parent despite not being in neededElements. It is
// used to find the end of a parent of unknown size.
func isOptionalChild(parent, id uint64) bool {
	return id == webmVoid || id == webmCRC || parent == webmSegment && (id == webmTags || id == webmAttachments || id == webmChapters)
}

// isMetadata reports whether e is a block of a subtitle or metadata track, or an index entry for a removed element.
func (p *matroskaParser) isMetadata(e element) bool {
	switch e.id {
	case webmSeek:
		return !slices.Contains(neededElements[webmSegment], p.number(e, webmSeekID))
	case webmBlockGroup:
		block := p.child(e, webmBlock)
		return block.id == 0 || p.isMetadata(block)
	case webmBlock, webmSimpleBlock:
		track, width := varint(p.read(e.body, e.end, 8))
		played, known := p.played[track&^(1<<(7*width))]
		if !known && !e.cut {
			p.refuse("a block refers to an unknown track")
		}
		return !played || e.cut
	}
	return false
}

func (p *matroskaParser) addTrack(e element) {
	trackType := p.number(e, webmTrackType)
	p.played[p.number(e, webmTrackNumber)] = trackType == webmVideoTrack || trackType == webmAudioTrack
	p.hasVideo = p.hasVideo || trackType == webmVideoTrack
	p.hasAudio = p.hasAudio || trackType == webmAudioTrack
	p.count(storedElementCost)
}

// void replaces a range with a zeroed Void element. A single byte is too short for one, and is only zeroed.
func (p *matroskaParser) void(from, to int64) {
	if p.tracksOnly || !p.count(storedElementCost) {
		return
	}
	if width := min(8, to-from-1); width > 0 {
		size := big.AppendUint64(nil, 1<<(7*width)|uint64(to-from-1-width))
		p.patch(from, string(append([]byte{webmVoid}, size[8-width:]...)))
		from += 1 + width
	}
	p.blank(from, to)
}

// number returns the value of an unsigned integer child, or 0 if there is none.
func (p *matroskaParser) number(parent element, id uint64) uint64 {
	e := p.child(parent, id)
	return p.take(&span{e.body, e.end}, e.end-e.body)
}

// child returns the first child with the given ID, or the zero element.
func (p *matroskaParser) child(parent element, id uint64) element {
	for at := parent.body; at < parent.end && p.count(1); {
		e := p.elementAt(at, parent.end)
		if e.id == id {
			return e
		}
		at = e.end
	}
	return element{}
}

func (p *matroskaParser) elementAt(at, limit int64) element {
	const maxHeaderBytes = 4 + 8
	header := p.read(at, limit, maxHeaderBytes)
	id, idWidth := varint(header)
	size, sizeWidth := varint(header[idWidth:])
	if sizeWidth == 0 {
		return element{start: at, body: at, end: limit, cut: true}
	}
	e := element{id: id, start: at, body: at + int64(idWidth+sizeWidth), end: limit}
	switch mask := uint64(1)<<(7*sizeWidth) - 1; {
	case size&mask == mask:
		e.unknownSize = true
	case int64(size&mask) > limit-e.body:
		e.cut = true
	default:
		e.end = e.body + int64(size&mask)
	}
	return e
}

// varint decodes an EBML variable-size integer, keeping its marker bit. It returns a length of 0 if b is
// invalid.
func varint(b []byte) (value uint64, length int) {
	if len(b) == 0 || b[0] == 0 || bits.LeadingZeros8(b[0]) >= len(b) {
		return 0, 0
	}
	length = bits.LeadingZeros8(b[0]) + 1
	for _, v := range b[:length] {
		value = value<<8 | uint64(v)
	}
	return value, length
}
