package media

import "github.com/abema/go-mp4"

// Flags of a trun box. See ISO/IEC 14496-12, section 8.8.
const trunHasOffset, trunHasSizes = 0x1, 0x200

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

// bytes returns the total size of the run's samples.
func (r *trackRun) bytes(defaultSize uint32) (n uint64) {
	if !r.CheckFlag(trunHasSizes) {
		return uint64(r.SampleCount) * uint64(defaultSize)
	}
	for _, entry := range r.Entries {
		n += uint64(entry.SampleSize)
	}
	return n
}

// blankFragments blanks the samples of metadata tracks in movie fragments.
func (p *mp4Parser) blankFragments() {
	if len(p.metadataTracks) == 0 || len(p.fragments) == 0 {
		return
	}
	isMetadata, sizes := map[uint32]bool{}, map[uint32]uint32{}
	for _, track := range p.metadataTracks {
		var tkhd mp4.Tkhd
		p.decode(p.find(track, "tkhd"), &tkhd)
		isMetadata[tkhd.TrackID] = true
	}
	for b := range p.named(p.defaults, "trex") {
		var trex mp4.Trex
		p.decode(b, &trex)
		sizes[trex.TrackID] = trex.DefaultSampleSize
	}
	for _, fragment := range p.fragments {
		end := fragment.start
		for b := range p.named(fragment, "traf") {
			end = p.blankRuns(b, fragment.start, end, isMetadata, sizes)
		}
	}
}

// blankRuns zeroes the samples of a track fragment if it belongs to a metadata track, and returns the
// offset at which the samples end. base is their default start offset: the end of the previous track's
// samples.
func (p *mp4Parser) blankRuns(track box, fragment, base int64, isMetadata map[uint32]bool, sizes map[uint32]uint32) int64 {
	var tfhd mp4.Tfhd
	p.decode(p.find(track, "tfhd"), &tfhd)
	if tfhd.CheckFlag(mp4.TfhdBaseDataOffsetPresent) {
		base = p.clamp(tfhd.BaseDataOffset)
	} else if tfhd.CheckFlag(mp4.TfhdDefaultBaseIsMoof) {
		base = fragment
	}
	if !tfhd.CheckFlag(mp4.TfhdDefaultSampleSizePresent) {
		tfhd.DefaultSampleSize = sizes[tfhd.TrackID]
	}
	at := base
	for b := range p.named(track, "trun") {
		var run trackRun
		if p.decode(b, &run); run.CheckFlag(trunHasOffset) {
			at = base + int64(run.DataOffset)
		}
		length := p.clamp(run.bytes(tfhd.DefaultSampleSize))
		if isMetadata[tfhd.TrackID] {
			p.blankMedia(at, at+length)
		}
		at += length
	}
	return at
}
