package media

import (
	"iter"

	"github.com/abema/go-mp4"
)

// Flags of a trun box. See ISO/IEC 14496-12, section 8.8.
const trunHasOffset, trunHasSizes = 0x1, 0x200

// A sampleChunk is a run of consecutive samples of one track.
type sampleChunk struct {
	at    int64
	count uint32
	size  uint32   // the size of every sample; 0 if sizes is set
	sizes []uint32 // the size of each sample
}

// bytes returns the total size of the chunk's samples.
func (c sampleChunk) bytes() uint64 {
	n := uint64(c.count) * uint64(c.size)
	for _, size := range c.sizes {
		n += uint64(size)
	}
	return n
}

// clamp limits an offset or length to the file's size, so that sums cannot overflow.
func (m *boxReader) clamp(n uint64) int64 { return int64(min(n, uint64(m.size))) }

func (m *boxReader) trackID(track mp4Box) uint32 {
	var tkhd mp4.Tkhd
	m.decode(m.find(track, "tkhd"), &tkhd)
	return tkhd.TrackID
}

// tableChunks yields the chunks in a track's sample table: stco or co64 lists their offsets, stsc their
// sample counts, and stsz the sample sizes.
func (m *boxReader) tableChunks(track mp4Box) iter.Seq[sampleChunk] {
	return func(yield func(sampleChunk) bool) {
		table := m.find(track, "mdia", "minf", "stbl")
		stco := &mp4.Stco{}
		co64 := &mp4.Co64{}
		stsc := &mp4.Stsc{}
		stsz := &mp4.Stsz{}
		for _, dst := range []mp4.IBox{stco, co64, stsc, stsz} {
			m.decode(m.find(table, dst.GetType().String()), dst)
		}
		if stsz.SampleCount > maxSamples || m.find(table, "stz2").name != "" {
			m.refuse("a track has too many samples or an unsupported stz2 box")
		}
		offsets := co64.ChunkOffset
		runs := stsc.Entries
		sizes := stsz.EntrySize
		left := stsz.SampleCount
		for _, offset := range stco.ChunkOffset {
			offsets = append(offsets, uint64(offset))
		}
		var perChunk uint32
		for i, offset := range offsets {
			for ; len(runs) > 0 && runs[0].FirstChunk <= uint32(i+1); runs = runs[1:] {
				perChunk = runs[0].SamplesPerChunk
			}
			n := min(perChunk, left)
			c := sampleChunk{m.clamp(offset), n, stsz.SampleSize, sizes[:min(int(n), len(sizes))]}
			left = left - n
			sizes = sizes[len(c.sizes):]
			if m.err != nil || !yield(c) {
				return
			}
		}
	}
}

// trackRun is a trun box whose entries are decoded only if they contain sample sizes. Entries without
// sizes can be zero bytes long, so a 16-byte box could make package mp4 allocate four billion of them.
type trackRun struct{ mp4.Trun }

// GetFieldLength implements mp4.ICustomFieldObject.
func (r *trackRun) GetFieldLength(name string, ctx mp4.Context) uint {
	if !r.CheckFlag(trunHasSizes) {
		return 0
	}
	return r.Trun.GetFieldLength(name, ctx)
}

// eachFragmentChunk calls visit for each chunk in the given moof boxes. defaults is the mvex box.
func (m *boxReader) eachFragmentChunk(defaults mp4Box, fragments iter.Seq[mp4Box], visit func(trackID uint32, c sampleChunk)) {
	defaultSizes := map[uint32]uint32{}
	for b := range m.named(defaults, "trex") {
		var trex mp4.Trex
		m.decode(b, &trex)
		defaultSizes[trex.TrackID] = trex.DefaultSampleSize
	}
	for fragment := range fragments {
		at := fragment.start // By default, a track's samples follow those of the previous track.
		for track := range m.named(fragment, "traf") {
			var tfhd mp4.Tfhd
			m.decode(m.find(track, "tfhd"), &tfhd)
			if tfhd.CheckFlag(mp4.TfhdBaseDataOffsetPresent) {
				at = m.clamp(tfhd.BaseDataOffset)
			} else if tfhd.CheckFlag(mp4.TfhdDefaultBaseIsMoof) {
				at = fragment.start
			}
			if !tfhd.CheckFlag(mp4.TfhdDefaultSampleSizePresent) {
				tfhd.DefaultSampleSize = defaultSizes[tfhd.TrackID]
			}
			base := at
			for b := range m.named(track, "trun") {
				var run trackRun
				m.decode(b, &run)
				if run.CheckFlag(trunHasOffset) {
					at = base + int64(run.DataOffset)
				}
				c := sampleChunk{at: at, count: run.SampleCount, size: tfhd.DefaultSampleSize}
				for _, entry := range run.Entries {
					c.size = 0
					c.sizes = append(c.sizes, entry.SampleSize)
				}
				visit(tfhd.TrackID, c)
				at += m.clamp(c.bytes())
			}
		}
	}
}
