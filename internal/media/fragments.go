package media

// A video in fragments says in each where its samples are: see section 8.8 of ISO/IEC 14496-12.

// The flags of the header of a track in a fragment (tfhd), and of a run of its samples (trun). Most say that a field is there.
const (
	hasBase, hasDescription, hasUsualDuration, hasUsualSize, baseIsFragment   = 0x1, 0x2, 0x8, 0x10, 0x20000
	hasOffset, hasFirstFlags, haveDurations, haveSizes, haveFlags, haveDelays = 0x1, 0x4, 0x100, 0x200, 0x400, 0x800
)

// boxFields reads the content of an MP4 box. Fields past its end are 0.
type boxFields []byte

func (f *boxFields) next() (n uint32) {
	if len(*f) >= 4 {
		n, *f = big.Uint32(*f), (*f)[4:]
	}
	return n
}

// nextIf reads a field that is there only with a flag.
func (f *boxFields) nextIf(flag uint32) uint32 {
	if flag == 0 {
		return 0
	}
	return f.next()
}

func (p *videoParser) fieldsOf(b box, limit int64) *boxFields {
	f := boxFields(p.read(b.body, b.end, limit))
	return &f
}

// blankFragments blanks the samples that the tracks with metadata have in fragments.
func (p *videoParser) blankFragments() {
	if len(p.metadataTracks) == 0 || len(p.fragments) == 0 {
		return
	}
	isMetadata, sizes := map[uint32]bool{}, map[uint32]uint32{}
	for _, track := range p.metadataTracks {
		f := p.fieldsOf(p.find(track, "tkhd"), 24)
		for range 2 << min(f.next()>>24, 1) { // Its two times, which are twice as long in version 1.
			f.next()
		}
		isMetadata[f.next()] = true
	}
	for b := range p.boxes(p.defaults) {
		if trex := p.read(b.body, b.end, 20); b.name == "trex" && len(trex) == 20 {
			sizes[big.Uint32(trex[4:])] = big.Uint32(trex[16:])
		}
	}
	for _, fragment := range p.fragments {
		end := fragment.start
		for b := range p.boxes(fragment) {
			if b.name == "traf" {
				end = p.blankRuns(b, fragment.start, end, isMetadata, sizes)
			}
		}
	}
}

// blankRuns goes through the samples of one track in a fragment, and returns where they end. Unless it says otherwise, they
// begin where those of the track before it end.
func (p *videoParser) blankRuns(track box, fragment, base int64, isMetadata map[uint32]bool, sizes map[uint32]uint32) int64 {
	header := p.fieldsOf(p.find(track, "tfhd"), 32)
	flags, id := header.next(), header.next()
	if flags&hasBase != 0 {
		base = int64(min(uint64(header.next())<<32|uint64(header.next()), uint64(p.size)))
	} else if flags&baseIsFragment != 0 {
		base = fragment
	}
	header.nextIf(flags & hasDescription)
	header.nextIf(flags & hasUsualDuration)
	usual := sizes[id]
	if flags&hasUsualSize != 0 {
		usual = header.next()
	}
	at := base
	for b := range p.boxes(track) {
		if b.name != "trun" {
			continue
		}
		run := p.fieldsOf(b, 16+16*p.maxSamples)
		flags, count := run.next(), run.next()
		if flags&hasOffset != 0 {
			at = base + int64(int32(run.next()))
		}
		run.nextIf(flags & hasFirstFlags)
		length := int64(min(runBytes(run, flags, count, usual), uint64(p.size)))
		if isMetadata[id] {
			p.blankMedia(at, at+length)
		}
		at += length
	}
	return at
}

// runBytes adds up the sizes of the samples of a run.
func runBytes(run *boxFields, flags, count, usual uint32) (n uint64) {
	if flags&haveSizes == 0 {
		return uint64(count) * uint64(usual)
	}
	for ; count > 0 && len(*run) >= 4; count-- {
		run.nextIf(flags & haveDurations)
		n += uint64(run.next())
		run.nextIf(flags & haveFlags)
		run.nextIf(flags & haveDelays)
	}
	return n
}
