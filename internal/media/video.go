package media

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sort"
	"time"
)

// maxSamples bounds the samples of metadata in a video: an hour at 200 a second.
const (
	maxSamples = 720_000
	// videoMemoryBytes is what a video with so many samples and with maxBoxes takes.
	videoMemoryBytes = 96 << 20
	// A video with more than one in usualShare of either is costly.
	usualShare = 32
)

// ErrNotVideo says that a file begins like an MP4 but is broken, or has too many parts to clean.
var ErrNotVideo = errors.New("the file is not a video")

// videoBoxes lists, for each box that is entered, the children that are needed to play a video. All
// others are blanked: udta, meta and uuid, which have places, devices and XMP, what makers invent,
// and free space, which may have old metadata. The file itself has the empty name.
var videoBoxes = map[string][]string{
	"":     {"ftyp", "moov", "mdat", "moof", "mfra", "styp", "sidx", "ssix"},
	"moov": {"mvhd", "trak", "mvex", "iods"},
	"trak": {"tkhd", "mdia", "edts", "tref", "trgr", "tapt"},
	"mdia": {"mdhd", "hdlr", "minf", "elng"},
	"minf": {"vmhd", "smhd", "nmhd", "sthd", "gmhd", "hmhd", "hdlr", "dinf", "stbl"},
	"stbl": {"stsd", "stts", "ctts", "cslg", "stsc", "stsz", "stz2", "stco", "co64", "stss", "stps", "stsh", "stdp", "padb", "sdtp", "sbgp", "csgp", "sgpd", "subs", "saiz", "saio", "senc"},
	"dinf": {"dref"},
	"edts": {"elst"},
	"mvex": {"mehd", "trex", "trep", "leva"},
	"moof": {"mfhd", "traf"},
	"traf": {"tfhd", "tfdt", "trun", "sbgp", "sgpd", "sdtp", "subs"},
}

// playedHandlers mark the tracks with images and sound. All others count as metadata: action cameras, drones and phones
// record there where they are, also as subtitles.
var playedHandlers = []string{"vide", "soun", "auxv"}

// Video overwrites the metadata of an MP4, QuickTime or M4A file: places, devices, titles, the
// times of recording, and the samples of tracks with metadata. The
// file keeps its size. It is left as it is if it has another format, or if the error is ErrNotVideo.
// A second call changes nothing, or finishes the work of an interrupted one. The caller syncs f.
// It returns for how long it has had a core, also after an error. A real video needs a few milliseconds.
func (c *Cleaner) Video(ctx context.Context, f *os.File) (worked time.Duration, err error) {
	if worked, err = c.cleanVideo(ctx, f, usualShare); !errors.Is(err, ErrNotVideo) {
		return worked, err
	}
	more, err := c.cleanVideo(ctx, f, 1) // It may only have had too many parts for that.
	return worked + more, err
}

// cleanVideo cleans a video that has at most a share of the most boxes and samples.
func (c *Cleaner) cleanVideo(ctx context.Context, f *os.File, share int) (worked time.Duration, err error) {
	turn, err := c.newLease(ctx, min(videoMemoryBytes/int64(share), c.budget()), share == 1)
	if err != nil {
		return 0, err
	}
	defer turn.release()
	err = cleanWithLease(ctx, f, share, turn)
	return turn.worked + time.Since(turn.since), err
}

func cleanWithLease(ctx context.Context, f *os.File, share int, turn *lease) error {
	info, err := f.Stat()
	if err != nil {
		return fmt.Errorf("read the video: %w", err)
	}
	turn.patient = true
	in := &source{ctx: ctx, r: f, size: info.Size(), lease: turn}
	w := &videoParser{mp4: mp4{r: in, left: maxBoxes / share}, size: info.Size(), maxSamples: maxSamples / int64(share)}
	if videoBrand(w.read(0, w.size, headBytes)) == "" {
		return w.err
	}
	w.enter(box{end: w.size})
	if w.movies != 1 {
		w.refuse("it does not have one list of tracks")
	}
	for _, track := range w.metadataTracks {
		w.blankSamples(w.find(track, "mdia", "minf", "stbl"))
	}
	w.blankFragments()
	if w.err != nil {
		return w.err
	}
	if err := w.write(f); err != nil {
		return fmt.Errorf("clean the video: %w", err)
	}
	return nil
}

// videoParser collects the edits to a video before any is applied, so an invalid file stays
// unchanged.
type videoParser struct {
	mp4
	size           int64
	movies         int
	defaults       box    // mvex
	fragments      []box  // each moof
	media          []span // the content of each mdat, in order
	metadataTracks []box
	samples        int64 // of those tracks
	sampleBytes    int64
	maxSamples     int64

	renames []int64 // where a name becomes "free"
	blanks  []span
}

type span struct{ from, to int64 }

func (p *videoParser) enter(parent box) {
	for b := range p.boxes(parent) {
		needed := slices.Contains(videoBoxes[parent.name], b.name)
		switch top := parent.name == ""; {
		case needed && b.name == "mdat": // A recording that was cut off plays up to there.
			p.media = append(p.media, span{b.body, b.end})
		case b.name == "" || b.cut && top:
			// What is no box, such as a trailer or an appended archive, becomes free space.
			if b.end-b.start >= 8 {
				p.blanks = append(p.blanks, span{b.start, b.start + 4}, span{b.start + 8, b.end})
				p.renames = append(p.renames, b.start+4)
			} else {
				p.blanks = append(p.blanks, span{b.start, b.end})
			}
			if !top && b.end-b.start >= 8 {
				p.refuse("a box has no valid header")
			}
		case b.cut || b.name == "cmov":
			p.refuse("a box is longer than its parent, or compressed")
		case !needed:
			p.renames = append(p.renames, b.start+4)
			p.blanks = append(p.blanks, span{b.body, b.end})
		default:
			p.keep(b)
		}
	}
}

func (p *videoParser) keep(b box) {
	switch b.name {
	case "moov":
		p.movies++
	case "mvex":
		p.defaults = b
	case "moof":
		p.fragments = append(p.fragments, b)
	case "trak":
		if !slices.Contains(playedHandlers, p.handler(b)) {
			p.metadataTracks = append(p.metadataTracks, b)
		}
	case "hdlr": // It ends with a name, which an editor may take from the person or the device.
		p.blanks = append(p.blanks, span{min(b.body+24, b.end), b.end})
	case "dref": // After their flags, its entries may have the paths of other files.
		for entry := range p.boxes(box{body: b.body + 8, end: b.end}) {
			p.blanks = append(p.blanks, span{entry.body + 4, entry.end})
		}
	case "mvhd", "tkhd", "mdhd":
		// After the version and the flags, they say when they were made and changed.
		times := int64(8)
		if hasAt(p.read(b.body, b.end, 1), 0, "\x01") {
			times = 16
		}
		p.blanks = append(p.blanks, span{b.body + 4, min(b.body+4+times, b.end)})
	}
	if videoBoxes[b.name] != nil {
		p.enter(b)
	}
}

// blankSamples blanks the samples that a table describes. They lie in chunks, whose offsets one box
// has; a second says from which chunk on each has how many samples, and a third their sizes.
func (p *videoParser) blankSamples(table box) {
	content := func(name string, skip int64) []byte {
		b := p.find(table, name)
		return p.read(b.body+skip, b.end, 24+12*p.maxSamples)
	}
	offsets, width := content("stco", 8), 4
	if offsets == nil {
		offsets, width = content("co64", 8), 8
	}
	runs, sizes := content("stsc", 8), content("stsz", 4)
	if p.find(table, "stz2").name != "" {
		p.refuse("a track with metadata has compact sizes")
	}
	if len(sizes) < 8 {
		return
	}
	each, left, sizes := int64(big.Uint32(sizes)), int64(big.Uint32(sizes[4:])), sizes[8:]
	if p.samples += max(left, int64(len(offsets)/width), int64(len(runs)/12)); p.samples > p.maxSamples || each == 0 && int64(len(sizes)) < 4*left {
		p.refuse("a track has too many samples, or no sizes for them")
	}
	var perChunk int64
	for chunk := uint32(1); len(offsets) >= width && p.err == nil; chunk, offsets = chunk+1, offsets[width:] {
		for ; len(runs) >= 12 && big.Uint32(runs) <= chunk; runs = runs[12:] {
			perChunk = int64(big.Uint32(runs[4:]))
		}
		from := int64(big.Uint32(offsets))
		if width == 8 {
			from = int64(min(big.Uint64(offsets), uint64(p.size)))
		}
		n := min(perChunk, left)
		length := n * each
		for left -= n; each == 0 && n > 0; n, sizes = n-1, sizes[4:] {
			length += int64(big.Uint32(sizes))
		}
		p.blankMedia(from, from+length)
	}
}

// blankMedia blanks a range as far as it is in the mdat in which it starts, so that no table can
// make it destroy a box.
func (p *videoParser) blankMedia(from, to int64) {
	i := sort.Search(len(p.media), func(i int) bool { return p.media[i].to > from })
	if i == len(p.media) || p.media[i].from > from {
		return
	}
	to = min(to, p.media[i].to)
	p.blanks = append(p.blanks, span{from, to})
	if p.sampleBytes += to - from; p.sampleBytes > p.size {
		p.refuse("its samples overlap")
	}
}

func (p *videoParser) write(f *os.File) error {
	names, zeros := make([]span, 0, len(p.renames)), make([]span, 0, len(p.blanks))
	for _, at := range p.renames {
		names = append(names, span{at, at + 4})
	}
	for _, s := range p.blanks {
		for at := s.from; at < s.to; at += bufferBytes {
			zeros = append(zeros, span{at, min(s.to, at+bufferBytes)})
		}
	}
	if err := p.overwrite(f, names, func(b []byte) { copy(b, "free") }); err != nil {
		return err
	}
	return p.overwrite(f, zeros, func(b []byte) { clear(b) })
}

// overwrite changes spans of at most bufferBytes. Those that are close share a read and a write, so the work depends on the size of the video,
// not on its number of samples. What is right already is not written, so that a clean file stays untouched.
func (p *videoParser) overwrite(f *os.File, spans []span, change func([]byte)) error {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	have, want := make([]byte, bufferBytes), make([]byte, bufferBytes)
	for len(spans) > 0 {
		from, to, n := spans[0].from, spans[0].to, 1
		for ; n < len(spans) && spans[n].to <= from+bufferBytes; n++ {
			to = max(to, spans[n].to)
		}
		have, want = have[:to-from], want[:to-from]
		if _, err := p.r.ReadAt(have, from); err != nil {
			return err
		}
		copy(want, have)
		for _, s := range spans[:n] {
			change(want[s.from-from : s.to-from])
		}
		if spans = spans[n:]; bytes.Equal(have, want) {
			continue
		}
		if _, err := f.WriteAt(want, from); err != nil {
			return err
		}
	}
	return nil
}
