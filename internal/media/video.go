package media

import (
	"slices"
	"sort"

	"github.com/abema/go-mp4"
)

const (
	// maxSamples limits the metadata samples of a video: one hour at 200 per second.
	maxSamples = 720_000
	// maxTableBytes limits the total size of the boxes decoded from a file. It allows an offset and a size
	// for each sample.
	maxTableBytes = 12 * maxSamples
)

// neededBoxes lists the boxes required for playback, by parent name ("" for the root). All other boxes are
// zeroed, including udta, uuid, vendor boxes and free space, which can contain old metadata. A meta box is
// kept only if it contains items.
var neededBoxes = map[string][]string{
	"":     {"ftyp", "moov", "mdat", "moof", "mfra", "styp", "sidx", "ssix"},
	"moov": {"mvhd", "trak", "mvex", "iods"},
	"trak": {"tkhd", "mdia", "edts", "tref", "trgr", "tapt"},
	"mdia": {"mdhd", "hdlr", "minf", "elng"},
	"minf": {"vmhd", "smhd", "nmhd", "sthd", "gmhd", "hmhd", "hdlr", "dinf", "stbl"},
	"stbl": {
		"stsd", "stts", "ctts", "cslg", "stsc", "stsz", "stz2", "stco", "co64", "stss", "stps", "stsh", "stdp",
		"padb", "sdtp", "sbgp", "csgp", "sgpd", "subs", "saiz", "saio", "senc",
	},
	"dinf": {"dref"},
	"edts": {"elst"},
	"mvex": {"mehd", "trex", "trep", "leva"},
	"moof": {"mfhd", "traf"},
	"traf": {"tfhd", "tfdt", "trun", "sbgp", "sgpd", "sdtp", "subs"},
	"meta": {"hdlr", "dinf", "pitm", "iloc", "iinf", "iref", "iprp", "idat", "grpl"},
}

// playedHandlers lists the handler types of video, audio and image sequence tracks. All other tracks are
// treated as metadata, including subtitles, where drones record their position.
var playedHandlers = []string{"vide", "soun", "auxv", "pict"}

// mp4Parser finds the metadata of an MP4, QuickTime or HEIF file.
type mp4Parser struct {
	boxReader
	heif           bool
	movies         int
	defaults       mp4Box   // mvex
	fragments      []mp4Box // each moof
	itemBoxes      []mp4Box // each meta that has items
	media          []span   // the payload of each mdat and idat, in file order
	metadataTracks []mp4Box
	samplesLeft    int64 // metadata samples that can still be processed
	sampleBytes    int64
}

// parseMP4 collects the edits that clean c, with each parser limit divided by share.
func parseMP4(c *container, share int64) {
	c.partsLeft = maxBoxes / share
	p := &mp4Parser{boxReader: boxReader{c, maxTableBytes / share}, samplesLeft: maxSamples / share}
	_, p.heif = p.brand()
	p.enter(p.root())
	var images []span
	for _, meta := range p.itemBoxes {
		images = append(images, p.blankItems(meta)...)
	}
	if p.heif && p.movies == 0 && len(images) > 0 {
		p.blankMediaExcept(images)
	} else if p.movies != 1 {
		p.refuse("expected an image or exactly one moov box")
	}
	p.blankMetadataTracks()
}

func (p *mp4Parser) enter(parent mp4Box) {
	for b := range p.boxes(parent) {
		needed := slices.Contains(neededBoxes[parent.name], b.name)
		switch top := parent.name == ""; {
		case needed && b.name == "mdat": // A truncated recording still plays.
			p.media = append(p.media, span{b.body, b.end})
		case b.end-b.start < mp4.SmallHeaderSize:
			p.blank(b.start, b.end)
		case top && (b.name == "" || b.cut || b.name == "ftyp" && b.start > 0 && p.heif):
			// A trailer, such as an archive or a motion photo's video, becomes free space to the end of the file.
			p.patch(b.start, "\x00\x00\x00\x00free")
			p.blank(b.start+mp4.SmallHeaderSize, p.size)
			return
		case b.name == "" || b.cut || b.name == "cmov":
			p.refuse("a box has an invalid size, or is compressed")
		case b.name == "meta" && (top || parent.name == "moov" || parent.name == "trak") && p.find(b.skip(4), "iloc").name != "":
			p.itemBoxes = append(p.itemBoxes, b.skip(4))
			p.enter(b.skip(4))
		case needed:
			p.keep(b)
		default:
			p.free(b)
		}
	}
}

// free turns a box into zeroed free space.
func (p *mp4Parser) free(b mp4Box) {
	p.patch(b.start+4, "free")
	p.blank(b.body, b.end)
}

func (p *mp4Parser) keep(b mp4Box) {
	switch b.name {
	case "moov":
		p.movies++
	case "mvex":
		p.defaults = b
	case "moof":
		p.fragments = append(p.fragments, b)
	case "idat":
		p.media = append(p.media, span{b.body, b.end})
	case "trak":
		if !slices.Contains(playedHandlers, p.handler(b)) {
			p.metadataTracks = append(p.metadataTracks, b)
		}
	case "hdlr": // The trailing name field can identify the user or the device.
		p.blank(b.body+24, b.end)
	case "dref": // Data references can contain file paths.
		for entry := range p.boxes(b.skip(8)) {
			p.blank(entry.body+4, entry.end)
		}
	case "mvhd", "tkhd", "mdhd": // The creation and modification times follow the version and flags.
		times := int64(8)
		if hasAt(p.read(b.body, b.end, 1), 0, "\x01") {
			times = 16
		}
		p.blank(b.body+4, min(b.body+4+times, b.end))
	}
	if neededBoxes[b.name] != nil {
		p.enter(b)
	}
}

// blankMetadataTracks zeroes the samples of all metadata tracks.
func (p *mp4Parser) blankMetadataTracks() {
	for _, track := range p.metadataTracks {
		for c := range p.tableChunks(track) {
			p.samplesLeft -= max(1, int64(c.count))
			if p.samplesLeft < 0 {
				p.refuse("a metadata track has too many samples")
			}
			p.blankMedia(c.at, c.at+p.clamp(c.bytes()))
		}
	}
	if len(p.metadataTracks) == 0 || len(p.fragments) == 0 {
		return
	}
	isMetadata := map[uint32]bool{}
	for _, track := range p.metadataTracks {
		isMetadata[p.trackID(track)] = true
	}
	p.eachFragmentChunk(p.defaults, slices.Values(p.fragments), func(trackID uint32, c sampleChunk) {
		if isMetadata[trackID] {
			p.blankMedia(c.at, c.at+p.clamp(c.bytes()))
		}
	})
}

// blankMedia zeroes a range, clipped to the mdat or idat box in which it starts. Clipping prevents a
// corrupt sample table from overwriting other boxes.
func (p *mp4Parser) blankMedia(from, to int64) {
	to = min(to, p.mediaEnd(from))
	p.blank(from, to)
	p.sampleBytes += to - from
	if p.sampleBytes > p.size {
		p.refuse("samples overlap")
	}
}

// mediaEnd returns the end of the mdat or idat that contains an offset, or the offset if there is none.
func (p *mp4Parser) mediaEnd(at int64) int64 {
	i := sort.Search(len(p.media), func(i int) bool { return p.media[i].to > at })
	if i == len(p.media) || p.media[i].from > at {
		return at
	}
	return p.media[i].to
}
