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

// maxSamples bounds the samples of metadata in a film: an hour at 200 a second.
const (
	maxSamples = 720_000
	// filmMemoryBytes is what a film with so many samples and with maxBoxes takes.
	filmMemoryBytes = 96 << 20
	// A film with more than one in usualShare of either is costly.
	usualShare = 32
)

// ErrNotFilm says that a file begins like an MP4 but is broken, or has too many parts to clean.
var ErrNotFilm = errors.New("the file is not a film")

// filmBoxes lists, for each box that is entered, the children that are needed to play a film. All
// others are blanked: udta, meta and uuid, which have places, devices and XMP, what makers invent,
// and free space, which may have old metadata. The file itself has the empty name.
var filmBoxes = map[string][]string{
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

// playedHandlers mark the tracks with pictures and sound. All others count as metadata: action cameras, drones and phones
// record there where they are, also as subtitles.
var playedHandlers = []string{"vide", "soun", "auxv"}

// Film overwrites the metadata of an MP4, QuickTime or M4A file: places, devices, titles, the
// times of recording, and the samples of tracks with metadata. The
// file keeps its size. It is left as it is if it has another format, or if the error is ErrNotFilm.
// A second call changes nothing, or finishes the work of an interrupted one. The caller syncs f.
// It returns for how long it has had a core, also after an error. A real film needs a few milliseconds.
func (c *Cleaner) Film(ctx context.Context, f *os.File) (worked time.Duration, err error) {
	if worked, err = c.film(ctx, f, usualShare); !errors.Is(err, ErrNotFilm) {
		return worked, err
	}
	more, err := c.film(ctx, f, 1) // It may only have had too many parts for that.
	return worked + more, err
}

// film cleans a film that has at most a share of the most boxes and samples.
func (c *Cleaner) film(ctx context.Context, f *os.File, share int) (worked time.Duration, err error) {
	turn, err := c.take(ctx, min(filmMemoryBytes/int64(share), c.budget()), share == 1)
	if err != nil {
		return 0, err
	}
	defer turn.end()
	err = cleanInTurn(ctx, f, share, turn)
	return turn.worked + time.Since(turn.since), err
}

func cleanInTurn(ctx context.Context, f *os.File, share int, turn *turn) error {
	info, err := f.Stat()
	if err != nil {
		return fmt.Errorf("read the film: %w", err)
	}
	turn.patient = true
	in := &source{ctx: ctx, r: f, size: info.Size(), turn: turn}
	w := &filmWalk{mp4: mp4{r: in, left: maxBoxes / share}, size: info.Size(), mostSamples: maxSamples / int64(share)}
	if filmBrand(w.read(0, w.size, headBytes)) == "" {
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
		return fmt.Errorf("clean the film: %w", err)
	}
	return nil
}

// filmWalk collects the changes to a film, so that a broken one gets none.
type filmWalk struct {
	mp4
	size           int64
	movies         int
	defaults       box    // mvex
	fragments      []box  // each moof
	media          []span // the content of each mdat, in order
	metadataTracks []box
	samples        int64 // of those tracks
	sampleBytes    int64
	mostSamples    int64

	renames []int64 // where a name becomes "free"
	blanks  []span
}

type span struct{ from, to int64 }

func (w *filmWalk) enter(parent box) {
	for b := range w.boxes(parent) {
		needed := slices.Contains(filmBoxes[parent.name], b.name)
		switch top := parent.name == ""; {
		case needed && b.name == "mdat": // A recording that was cut off plays up to there.
			w.media = append(w.media, span{b.body, b.end})
		case b.name == "" || b.cut && top:
			// What is no box, such as a trailer or an appended archive, becomes free space.
			if b.end-b.start >= 8 {
				w.blanks = append(w.blanks, span{b.start, b.start + 4}, span{b.start + 8, b.end})
				w.renames = append(w.renames, b.start+4)
			} else {
				w.blanks = append(w.blanks, span{b.start, b.end})
			}
			if !top && b.end-b.start >= 8 {
				w.refuse("a box has no valid header")
			}
		case b.cut || b.name == "cmov":
			w.refuse("a box is longer than its parent, or compressed")
		case !needed:
			w.renames = append(w.renames, b.start+4)
			w.blanks = append(w.blanks, span{b.body, b.end})
		default:
			w.keep(b)
		}
	}
}

func (w *filmWalk) keep(b box) {
	switch b.name {
	case "moov":
		w.movies++
	case "mvex":
		w.defaults = b
	case "moof":
		w.fragments = append(w.fragments, b)
	case "trak":
		if !slices.Contains(playedHandlers, w.handler(b)) {
			w.metadataTracks = append(w.metadataTracks, b)
		}
	case "hdlr": // It ends with a name, which an editor may take from the person or the device.
		w.blanks = append(w.blanks, span{min(b.body+24, b.end), b.end})
	case "dref": // After their flags, its entries may have the paths of other files.
		for entry := range w.boxes(box{body: b.body + 8, end: b.end}) {
			w.blanks = append(w.blanks, span{entry.body + 4, entry.end})
		}
	case "mvhd", "tkhd", "mdhd":
		// After the version and the flags, they say when they were made and changed.
		times := int64(8)
		if hasAt(w.read(b.body, b.end, 1), 0, "\x01") {
			times = 16
		}
		w.blanks = append(w.blanks, span{b.body + 4, min(b.body+4+times, b.end)})
	}
	if filmBoxes[b.name] != nil {
		w.enter(b)
	}
}

// blankSamples blanks the samples that a table describes. They lie in chunks, whose offsets one box
// has; a second says from which chunk on each has how many samples, and a third their sizes.
func (w *filmWalk) blankSamples(table box) {
	content := func(name string, skip int64) []byte {
		b := w.find(table, name)
		return w.read(b.body+skip, b.end, 24+12*w.mostSamples)
	}
	offsets, width := content("stco", 8), 4
	if offsets == nil {
		offsets, width = content("co64", 8), 8
	}
	runs, sizes := content("stsc", 8), content("stsz", 4)
	if w.find(table, "stz2").name != "" {
		w.refuse("a track with metadata has compact sizes")
	}
	if len(sizes) < 8 {
		return
	}
	each, left, sizes := int64(big.Uint32(sizes)), int64(big.Uint32(sizes[4:])), sizes[8:]
	if w.samples += max(left, int64(len(offsets)/width), int64(len(runs)/12)); w.samples > w.mostSamples || each == 0 && int64(len(sizes)) < 4*left {
		w.refuse("a track has too many samples, or no sizes for them")
	}
	var perChunk int64
	for chunk := uint32(1); len(offsets) >= width && w.err == nil; chunk, offsets = chunk+1, offsets[width:] {
		for ; len(runs) >= 12 && big.Uint32(runs) <= chunk; runs = runs[12:] {
			perChunk = int64(big.Uint32(runs[4:]))
		}
		from := int64(big.Uint32(offsets))
		if width == 8 {
			from = int64(min(big.Uint64(offsets), uint64(w.size)))
		}
		n := min(perChunk, left)
		length := n * each
		for left -= n; each == 0 && n > 0; n, sizes = n-1, sizes[4:] {
			length += int64(big.Uint32(sizes))
		}
		w.blankMedia(from, from+length)
	}
}

// blankMedia blanks a range as far as it is in the mdat in which it starts, so that no table can
// make it destroy a box.
func (w *filmWalk) blankMedia(from, to int64) {
	i := sort.Search(len(w.media), func(i int) bool { return w.media[i].to > from })
	if i == len(w.media) || w.media[i].from > from {
		return
	}
	to = min(to, w.media[i].to)
	w.blanks = append(w.blanks, span{from, to})
	if w.sampleBytes += to - from; w.sampleBytes > w.size {
		w.refuse("its samples overlap")
	}
}

func (w *filmWalk) write(f *os.File) error {
	names, zeros := make([]span, 0, len(w.renames)), make([]span, 0, len(w.blanks))
	for _, at := range w.renames {
		names = append(names, span{at, at + 4})
	}
	for _, s := range w.blanks {
		for at := s.from; at < s.to; at += bufferBytes {
			zeros = append(zeros, span{at, min(s.to, at+bufferBytes)})
		}
	}
	if err := w.overwrite(f, names, func(b []byte) { copy(b, "free") }); err != nil {
		return err
	}
	return w.overwrite(f, zeros, func(b []byte) { clear(b) })
}

// overwrite changes spans of at most bufferBytes. Those that are close share a read and a write, so the work depends on the size of the film,
// not on its number of samples. What is right already is not written, so that a clean file stays untouched.
func (w *filmWalk) overwrite(f *os.File, spans []span, change func([]byte)) error {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	have, want := make([]byte, bufferBytes), make([]byte, bufferBytes)
	for len(spans) > 0 {
		from, to, n := spans[0].from, spans[0].to, 1
		for ; n < len(spans) && spans[n].to <= from+bufferBytes; n++ {
			to = max(to, spans[n].to)
		}
		have, want = have[:to-from], want[:to-from]
		if _, err := w.r.ReadAt(have, from); err != nil {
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
