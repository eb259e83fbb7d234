package media

import (
	"bytes"
	"slices"

	"github.com/abema/go-mp4"
)

// maxCodecHeaderBytes limits the description of an audio track's format.
const maxCodecHeaderBytes = 4 << 10

// audioTrack collects the packets of one track of a file.
type audioTrack struct {
	file    *container
	packets [][]byte
	bytes   int64
}

// add reads the packet at [from, to). If the track exceeds a limit, it sets file.err.
func (t *audioTrack) add(from, to int64) {
	t.bytes += to - from
	switch {
	case t.bytes > maxSpeechBytes || len(t.packets) == maxPackets:
		t.file.err = ErrSpeechTooLarge
	case from < 0 || to > t.file.size || t.bytes > t.file.size || from == to:
		t.file.refuse("an audio packet has an invalid position or size")
	default:
		t.packets = append(t.packets, t.file.read(from, to, to-from))
	}
}

func (t *audioTrack) addChunk(c sampleChunk) {
	for i := 0; i < int(c.count) && t.file.err == nil; i++ {
		if i < len(c.sizes) {
			c.size = c.sizes[i]
		}
		t.add(c.at, c.at+int64(c.size))
		c.at += int64(c.size)
	}
}

// webmAudio returns the first audio track of a WebM file, or the zero Speech if it is not Opus.
func webmAudio(c *container) Speech {
	p := &matroskaParser{container: c}
	audio := &audioTrack{file: c}
	var head []byte
	var number uint64
	for at := int64(0); at < c.size && c.count(1); {
		e := p.elementAt(at, c.size)
		at = e.end
		switch e.id {
		case webmSegment, webmTracks, webmCluster, webmBlockGroup:
			at = e.body // Descend into the children, ignoring the size, which live recorders leave unknown.
		case webmTrack:
			if number == 0 && p.number(e, webmTrackType) == webmAudioTrack {
				private := p.child(e, webmCodecPrivate)
				number = p.number(e, webmTrackNumber)
				head = c.read(private.body, private.end, maxCodecHeaderBytes)
			}
		case webmBlock, webmSimpleBlock:
			// A block starts with its track number, a 2-byte timestamp and flags.
			const laced = 0x06 // Lacing puts several packets in one block. Browsers do not use it.
			header := c.read(e.body, e.end, 8+3)
			track, n := varint(header)
			if track&^(1<<(7*n)) != number || e.cut {
				continue
			}
			if len(header) < n+3 || header[n+2]&laced != 0 {
				return Speech{}
			}
			audio.add(e.body+int64(n+3), e.end)
		}
	}
	return writeOpus(head, audio.packets)
}

// mp4Audio returns the first AAC or Opus track of an MP4 or QuickTime file, or the zero Speech if there is
// none.
func mp4Audio(c *container) Speech {
	const maxDecodedBytes = 2 << 20 // twice the sample tables of a 10-minute video
	m := &boxReader{c, maxDecodedBytes}
	audio := &audioTrack{file: c}
	movie := m.find(m.root(), "moov")
	for track := range m.named(movie, "trak") {
		formats := m.find(track, "mdia", "minf", "stbl", "stsd").skip(8)
		entry := m.boxAt(formats.body, formats.end)
		if entry.name != "mp4a" && entry.name != "Opus" {
			continue
		}
		var format mp4.AudioSampleEntry
		format.SetType(mp4.BoxTypeMp4a()) // All audio sample entries start with the same fields.
		m.decode(entry, &format)
		for c := range m.tableChunks(track) {
			audio.addChunk(c)
		}
		id := m.trackID(track)
		m.eachFragmentChunk(m.find(movie, "mvex"), m.named(m.root(), "moof"), func(trackID uint32, c sampleChunk) {
			if trackID == id {
				audio.addChunk(c)
			}
		})
		if entry.name == "Opus" {
			return writeOpus(opusHead(byte(format.ChannelCount)), audio.packets)
		}
		return writeM4A(m.read(entry.start, entry.end, maxCodecHeaderBytes), uint32(format.GetSampleRateInt()), audio.packets)
	}
	return Speech{}
}

// writeM4A builds an MP4 file with one AAC track and no metadata. entry is the track's mp4a box.
func writeM4A(entry []byte, hertz uint32, frames [][]byte) Speech {
	const frameSamples, selfContained, enabled = 1024, 1, 1
	count := uint32(len(frames))
	sizes := &mp4.Stsz{SampleCount: count}
	for _, frame := range frames {
		sizes.EntrySize = append(sizes.EntrySize, uint32(len(frame)))
	}
	duration := count * frameSamples
	identity := [9]int32{0: 1 << 16, 4: 1 << 16, 8: 1 << 30}
	header := encodeBox(&mp4.Ftyp{MajorBrand: mp4.StrToBoxType("M4A ")})
	movie := func(dataAt int) []byte {
		table := encodeBox(&mp4.Stbl{},
			encodeBox(&mp4.Stsd{EntryCount: 1}, entry),
			encodeBox(&mp4.Stts{EntryCount: 1, Entries: []mp4.SttsEntry{{SampleCount: count, SampleDelta: frameSamples}}}),
			encodeBox(&mp4.Stsc{EntryCount: 1, Entries: []mp4.StscEntry{{FirstChunk: 1, SamplesPerChunk: count, SampleDescriptionIndex: 1}}}),
			encodeBox(sizes),
			encodeBox(&mp4.Stco{EntryCount: 1, ChunkOffset: []uint32{uint32(dataAt)}}))
		location := encodeBox(&mp4.Dref{EntryCount: 1}, encodeBox(&mp4.Url{FullBox: mp4.FullBox{Flags: [3]byte{2: selfContained}}}))
		return encodeBox(&mp4.Moov{},
			encodeBox(&mp4.Mvhd{Timescale: hertz, DurationV0: duration, Rate: 1 << 16, Volume: 1 << 8, Matrix: identity, NextTrackID: 2}),
			encodeBox(&mp4.Trak{},
				encodeBox(&mp4.Tkhd{FullBox: mp4.FullBox{Flags: [3]byte{2: enabled}}, TrackID: 1, DurationV0: duration, Volume: 1 << 8, Matrix: identity}),
				encodeBox(&mp4.Mdia{},
					encodeBox(&mp4.Mdhd{Timescale: hertz, DurationV0: duration}),
					encodeBox(&mp4.Hdlr{HandlerType: mp4.StrToBoxType("soun")}),
					encodeBox(&mp4.Minf{}, encodeBox(&mp4.Smhd{}), encodeBox(&mp4.Dinf{}, location), table))))
	}
	// The index comes first, so that the file can be decoded from a pipe.
	dataAt := len(header) + len(movie(0)) + mp4.SmallHeaderSize
	file := slices.Concat(header, movie(dataAt), encodeBox(&mp4.Mdat{}, frames...))
	return Speech{file, "audio/mp4", "m4a", lengthOf(int64(duration), int64(hertz))}
}

// encodeBox returns a box with the given fields, followed by its encoded children.
func encodeBox(fields mp4.IImmutableBox, children ...[]byte) []byte {
	out := bytes.NewBuffer(mp4.EncodeBoxInfo(&mp4.BoxInfo{Type: fields.GetType()}))
	if _, err := mp4.Marshal(out, fields, mp4.Context{}); err != nil {
		panic(err) // Only a count that differs from its list can cause this.
	}
	for _, child := range children {
		out.Write(child)
	}
	big.PutUint32(out.Bytes(), uint32(out.Len()))
	return out.Bytes()
}
