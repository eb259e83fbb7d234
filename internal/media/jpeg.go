package media

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// maxScans limits the number of scans in a JPEG, because a scan of a few bytes can force the decoder to
// visit every block. Real encoders produce up to 18.
const maxScans = 32

// JPEG markers. See ITU-T T.81, table B.1.
const (
	markBaseline    = 0xc0
	markExtended    = 0xc1
	markProgressive = 0xc2
	markHuffman     = 0xc4
	markRestart0    = 0xd0
	markRestart7    = 0xd7
	markStart       = 0xd8
	markEnd         = 0xd9
	markScan        = 0xda
	markQuantizers  = 0xdb
	markInterval    = 0xdd
	markJFIF        = 0xe0
	markExif        = 0xe1
	markProfile     = 0xe2
	markAdobe       = 0xee
	markLastApp     = 0xef
	markComment     = 0xfe

	profilePrefix = "ICC_PROFILE\x00"
)

// jpegParser holds the state of parsing a JPEG file.
type jpegParser struct {
	*parsedImage
	jfif         []byte
	body         splicedFile
	profileBytes int
	profileParts map[byte]span // by sequence number
	ycc          bool          // the decoder needs no extra buffer for color conversion
	isPlain      bool          // one sequential scan, with a luma and two chroma components as cameras write them
	restarts     bool          // scans have restart markers
	fine         []byte        // IDs of the components with more than one block per minimum coded unit
}

func (p *parsedImage) parseJPEG(c *cursor) error {
	w := jpegParser{parsedImage: p, ycc: true, profileParts: map[byte]span{}}
	c.skip(2)
	for marker := nextMarker(c); marker != markEnd; {
		from := c.at - 2
		length := int(big.Uint16(c.next(2)))
		if length < 2 {
			return errors.New("truncated file or invalid segment length")
		}
		data := c.next(length - 2)
		if c.err != nil {
			return c.err
		}
		if err := errors.Join(p.countSegment(), w.segment(marker, data, from, c.at)); err != nil {
			return err
		}
		isScan := marker == markScan
		scanFrom := c.at
		marker = nextMarker(c)
		if isScan && c.err == nil {
			w.body.keep(scanFrom, c.at-2)
		}
	}
	if !w.ycc {
		p.decoderBytes += 4 * p.pixels()
	}
	for _, n := range slices.Sorted(maps.Keys(w.profileParts)) {
		p.colour.profile.keep(w.profileParts[n].from, w.profileParts[n].to)
	}
	p.clean = w.file()
	p.isPhoto = w.isPlain && w.ycc
	return nil
}

// file assembles a JPEG from the segments kept so far.
func (p *jpegParser) file() (f splicedFile) {
	f.add([]byte{0xff, markStart})
	f.add(p.jfif)
	if p.orientation > 1 {
		f.add(jpegSegment(markExif, []byte(exifPrefix), minimalExif(p.orientation)))
	}
	f.join(p.body)
	f.add([]byte{0xff, markEnd})
	return f
}

// nextMarker consumes and returns the next marker, skipping scan data and restart markers.
func nextMarker(c *cursor) byte {
	for c.err == nil {
		passed, found := c.readThrough(0xff)
		// If the end marker is missing, an appended video would be kept as part of the last scan.
		if at := bytes.Index(passed, []byte("ftyp")); at >= 4 && hasAt(passed, at-4, "\x00\x00\x00") {
			c.err = errors.New("found video data before the JPEG end marker")
		}
		if !found {
			continue
		}
		marker := c.byte()
		for marker == 0xff {
			marker = c.byte()
		}
		if marker != 0 && (marker < markRestart0 || marker > markRestart7) {
			return marker
		}
	}
	return 0
}

// segment keeps, rewrites, drops or rejects the segment at file offsets [from, to).
func (p *jpegParser) segment(marker byte, data []byte, from, to int64) error {
	switch {
	case marker == markBaseline || marker == markExtended || marker == markProgressive:
		p.body.keep(from, to)
		return p.frame(data, marker == markProgressive)
	case marker == markScan:
		p.passes++
		if p.passes > maxScans {
			return fmt.Errorf("%w: more than %d scans", ErrTooManyPixels, maxScans)
		}
		// Some phones write another spectral selection, which a sequential decoder should ignore.
		p.isPlain = p.isPlain && p.passes == 1 && len(data) == 10 && hasAt(data, 7, "\x00\x3f\x00")
		// Go 1.27's decoder miscounts restart intervals in a scan that contains only one of the p.fine
		// components. As a workaround, decode only the earlier scans, which contain the average of each
		// block.
		if p.restarts && !p.coarse && len(data) > 1 && data[0] == 1 && slices.Contains(p.fine, data[1]) {
			still := p.file()
			p.still = &still
			p.coarse = true
		}
		p.body.keep(from, to)
	case marker == markInterval:
		p.restarts = !hasAt(data, 0, "\x00\x00")
		p.body.keep(from, to)
	case marker == markHuffman || marker == markQuantizers:
		p.body.keep(from, to)
	case marker != markComment && (marker < markJFIF || marker > markLastApp):
		return fmt.Errorf("unsupported JPEG marker %#x", marker)
	case p.passes > 0: // Browsers ignore metadata after the first scan.
	case marker == markJFIF && hasAt(data, 0, "JFIF\x00") && len(data) >= 12:
		p.jfif = jpegSegment(markJFIF, data[:12], []byte{0, 0}) // Drop the embedded thumbnail.
	case marker == markExif && hasAt(data, 0, exifPrefix) && p.orientation == 0:
		p.orientation = readOrientation(data)
	case marker == markProfile && hasAt(data, 0, profilePrefix):
		p.profileBytes += len(data)
		if p.profileBytes > maxProfileBytes {
			return errLargeProfile
		}
		if part := data[len(profilePrefix):]; len(part) > 2 { // The first two bytes are the sequence number and part count.
			p.profileParts[part[0]] = span{to - int64(len(part)-2), to}
		}
		p.body.keep(from, to)
	case marker == markAdobe && hasAt(data, 0, "Adobe") && len(data) >= 12:
		p.ycc = p.ycc && data[11] != 0 // data[11] is the color transform.
		p.body.add(jpegSegment(markAdobe, data[:12]))
	}
	return nil
}

// frame parses a start-of-frame segment, and records the image size and the memory needed to decode it.
func (p *jpegParser) frame(data []byte, progressive bool) error {
	if len(data) < 9 || len(data) != 6+3*int(data[5]) {
		return errors.New("invalid frame header length")
	}
	height, width := int64(big.Uint16(data[1:])), int64(big.Uint16(data[3:]))
	if width == 0 || height == 0 {
		return errors.New("zero width or height")
	}
	// The decoder derives the size of a minimum coded unit from the first component's sampling factors.
	across := 8 * max(1, int64(data[7]>>4))
	down := 8 * max(1, int64(data[7]&15))
	units := (width/across + 1) * (height/down + 1)
	for component := range slices.Chunk(data[6:], 3) {
		p.decoderBytes += units * 64 * int64(component[1]>>4) * int64(component[1]&15)
		if component[1] != 0x11 && data[5] > 1 {
			p.fine = append(p.fine, component[0])
		}
	}
	isUsual := len(data) == 15 && slices.Contains([]byte{0x11, 0x12, 0x21, 0x22}, data[7]) && data[10] == 0x11 && data[13] == 0x11
	p.isPlain = isUsual && !progressive
	if progressive {
		p.decoderBytes *= 5 // Progressive decoding needs an extra int32 per sample.
	}
	p.ycc = p.ycc && data[5] != 4 && data[6] != 'R'
	return p.setSize(width, height)
}

func jpegSegment(marker byte, parts ...[]byte) []byte {
	data := slices.Concat(parts...)
	return append(big.AppendUint16([]byte{0xff, marker}, uint16(len(data)+2)), data...)
}
