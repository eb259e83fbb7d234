package media

import (
	"errors"
	"image"
)

// Flags in the VP8X chunk.
const (
	webpAnimated   = 1 << 1
	webpHasExif    = 1 << 3
	webpHasAlpha   = 1 << 4
	webpHasProfile = 1 << 5
)

// losslessTreeBytes is the worst-case memory for the lossless decoder's 2,600 groups of Huffman trees. It
// does not depend on the file size, because one bit of input can produce thousands of tree nodes.
const losslessTreeBytes = 136 << 20

// riffChunk is a WebP chunk whose payload is at file offsets [from, to).
type riffChunk struct {
	name     string
	from, to int64
	head     []byte // first 16 bytes of the payload, zero-padded
}

// webpFrame collects the pixel data chunks of one frame.
type webpFrame struct {
	chunks        splicedFile
	alpha         bool // the frame has an ALPH chunk
	lossless      bool
	width, height int64 // zero until the VP8 or VP8L chunk is read
}

// webpParser holds the state of parsing a WebP file.
type webpParser struct {
	*parsedImage
	c                         *cursor
	extended                  bool
	flags                     byte
	profileChunk, loop, shown splicedFile
	only                      webpFrame // the single frame of a still image
}

func (p *parsedImage) parseWebP(c *cursor) error {
	w := webpParser{parsedImage: p, c: c}
	if err := w.chunks(8+int64(little.Uint32(c.next(12)[4:])), w.chunk); err != nil {
		return err
	}
	if w.flags&webpAnimated == 0 {
		if !w.extended {
			if err := p.setSize(w.only.width, w.only.height); err != nil {
				return err
			}
		}
		if err := w.addFrame(w.only, 0, 0, int64(p.size.X), int64(p.size.Y)); err != nil {
			return err
		}
		w.shown = w.only.chunks
	} else if p.frames == 0 || w.loop.size == 0 {
		return errors.New("missing animation chunks")
	}
	var body splicedFile
	if w.extended {
		if p.orientation > 1 {
			w.flags |= webpHasExif
			w.shown.add(append(riffHeader("EXIF", int64(len(minimalExif(1)))), minimalExif(p.orientation)...))
		}
		body.add(webpHeader(w.flags, int64(p.size.X), int64(p.size.Y)))
	}
	body.join(w.profileChunk)
	body.join(w.loop)
	body.join(w.shown)
	p.clean = webpFile(body)
	return nil
}

// chunks calls visit for each chunk between the cursor and the offset end.
func (w *webpParser) chunks(end int64, visit func(riffChunk) error) error {
	for c := w.c; c.at < end; {
		header := c.next(8)
		length := int64(little.Uint32(header[4:]))
		k := riffChunk{name: string(header[:4]), from: c.at, to: c.at + length, head: make([]byte, 16)}
		if k.to > min(end, c.in.size) {
			return errors.New("a chunk is longer than its file or frame")
		}
		copy(k.head, c.next(int(min(length, 16))))
		if err := errors.Join(c.err, w.countSegment()); err != nil {
			return err
		}
		if err := visit(k); err != nil {
			return err
		}
		c.skip(min(k.to+length&1, end) - c.at)
	}
	return w.c.err
}

func (w *webpParser) chunk(k riffChunk) error {
	switch length := k.to - k.from; {
	case k.name == "VP8X" && w.segments == 1 && length == 10:
		w.extended = true
		w.flags = k.head[0] & (webpAnimated | webpHasAlpha)
		return w.setSize(uint24(k.head[4:])+1, uint24(k.head[7:])+1)
	case !w.extended && k.name != "VP8 " && k.name != "VP8L":
	case k.name == "ICCP" && w.flags&webpHasProfile == 0:
		if length > maxProfileBytes {
			return errLargeProfile
		}
		w.flags |= webpHasProfile
		w.colour.profile.keep(k.from, k.to)
		keepChunk(&w.profileChunk, k)
	case k.name == "EXIF" && w.orientation == 0:
		w.orientation = readOrientation(readUpTo(w.c.in, k.from, k.to, bufferBytes))
	case w.flags&webpAnimated == 0:
		return w.only.take(k)
	case k.name == "ANIM" && length == 6 && w.loop.size == 0:
		keepChunk(&w.loop, k)
	case k.name == "ANMF":
		var f webpFrame
		if err := w.chunks(k.to, f.take); err != nil {
			return err
		}
		w.shown.add(append(riffHeader("ANMF", 16+f.chunks.size), k.head...))
		w.shown.join(f.chunks)
		return w.addFrame(f, 2*uint24(k.head), 2*uint24(k.head[3:]), uint24(k.head[6:])+1, uint24(k.head[9:])+1)
	}
	return nil
}

func (f *webpFrame) take(k riffChunk) error {
	switch {
	case f.width != 0:
		return nil
	case k.name == "ALPH" && !f.alpha:
		f.alpha = true
	case k.name == "VP8 " && hasAt(k.head, 3, "\x9d\x01\x2a"):
		f.width = int64(little.Uint16(k.head[6:]) & 0x3fff)
		f.height = int64(little.Uint16(k.head[8:]) & 0x3fff)
		if f.width == 0 || f.height == 0 {
			return errors.New("a frame has no pixels")
		}
	case k.name == "VP8L" && k.head[0] == 0x2f:
		bits := int64(little.Uint32(k.head[1:]))
		f.width = bits&0x3fff + 1
		f.height = bits>>14&0x3fff + 1
		f.lossless = true
	default:
		return nil
	}
	keepChunk(&f.chunks, k)
	return nil
}

// addFrame validates a frame against its declared size. It wraps the first frame in a standalone WebP
// file, because the decoder does not support animations.
func (w *webpParser) addFrame(f webpFrame, x, y, width, height int64) error {
	if f.width == 0 || f.width != width || f.height != height {
		return errors.New("a frame is missing or does not match its declared size")
	}
	if err := w.countFrame(x, y, width, height); err != nil || w.frames > 1 {
		return err
	}
	var body splicedFile
	if f.alpha {
		body.add(webpHeader(webpHasAlpha, width, height))
	}
	body.join(f.chunks)
	still := webpFile(body)
	w.still = &still
	w.origin = image.Pt(int(x), int(y))
	if !f.lossless {
		// The decoder also holds the whole chunk.
		w.decoderBytes = 2*(width+16)*(height+16) + f.chunks.size
	}
	if f.lossless || f.alpha {
		w.decoderBytes += 7*width*height + losslessTreeBytes
	}
	return nil
}

func keepChunk(to *splicedFile, k riffChunk) {
	to.keep(k.from-8, k.to)
	to.add(make([]byte, (k.to-k.from)&1))
}

func webpFile(body splicedFile) (file splicedFile) {
	file.add(append(riffHeader("RIFF", 4+body.size), "WEBP"...))
	file.join(body)
	return file
}

func webpHeader(flags byte, width, height int64) []byte {
	w := width - 1
	h := height - 1
	return append(riffHeader("VP8X", 10), flags, 0, 0, 0, byte(w), byte(w>>8), byte(w>>16), byte(h), byte(h>>8), byte(h>>16))
}

func riffHeader(name string, length int64) []byte {
	return little.AppendUint32([]byte(name), uint32(length))
}

func uint24(b []byte) int64 { return int64(b[0]) | int64(b[1])<<8 | int64(b[2])<<16 }
