package media

import (
	"bytes"
	"compress/zlib"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

const (
	pngSignature = "\x89PNG\r\n\x1a\n"
	// pngHeadBytes is the combined size of the signature and the IHDR chunk.
	pngHeadBytes = 8 + 12 + 13
	// Recompressing an ICC profile needs packerBytes of memory for zlib's tables, plus perPackedByte per
	// compressed byte for a copy, a growing buffer and the new chunk.
	packerBytes   = 2 << 20
	perPackedByte = 1 + 4 + 2
)

// pngChunks lists the chunks that are copied unchanged, with the maximum payload size of each.
var pngChunks = map[string]int64{
	"PLTE": 768, "tRNS": 256, "IDAT": MaxImageBytes, "IEND": 0, // pixels
	"gAMA": 4, "cHRM": 32, "sRGB": 1, "sBIT": 4, "cICP": 4, "mDCV": 24, "cLLI": 8, "bKGD": 6, "pHYs": 9, // color and aspect ratio
	"acTL": 8, "fcTL": 26, "fdAT": MaxImageBytes, // animation
}

func (p *parsedImage) parsePNG(c *cursor) error {
	if err := p.pngHeader(c.next(pngHeadBytes)); err != nil {
		return err
	}
	var body splicedFile
	var profileFrom, profileTo int64
	afterPixels := false
	p.colour.chunks = map[string]string{}
	for name := ""; name != "IEND"; {
		from := c.at
		header := c.next(8)
		length := int64(big.Uint32(header))
		name = string(header[4:])
		c.skip(length + 4)
		if err := errors.Join(c.err, p.countSegment()); err != nil {
			return err
		}
		start := from + 8
		end := c.at - 4
		var err error
		switch most, known := pngChunks[name]; {
		case known && length <= most:
			body.keep(from, c.at)
			afterPixels = afterPixels || name == "IDAT"
			if slices.Contains(colorChunks, name) && !afterPixels && p.colour.chunks[name] == "" {
				p.colour.chunks[name] = string(readUpTo(c.in, start, end, most))
			}
			if name == "fcTL" {
				err = p.pngFrame(readUpTo(c.in, start, end, most))
			}
		case name == "eXIf" && p.orientation == 0:
			p.orientation = readOrientation(readUpTo(c.in, start, end, bufferBytes))
		case name == "iCCP" && profileTo == 0:
			profileFrom = start
			profileTo = min(end, start+maxProfileBytes)
			p.decoderBytes += packerBytes + perProfileByte*maxThumbnailProfileBytes + perPackedByte*(profileTo-profileFrom)
		case name[0]&0x20 == 0: // An uppercase first letter marks a critical chunk.
			err = errors.New("unsupported critical PNG chunk")
		}
		if err != nil {
			return err
		}
	}
	p.clean.keep(0, pngHeadBytes)
	if p.orientation > 1 {
		p.clean.add(pngChunk("eXIf", minimalExif(p.orientation)))
	}
	p.finish = func() error {
		err := p.repackProfile(io.NewSectionReader(c.in, profileFrom, profileTo-profileFrom))
		p.clean.join(body)
		return err
	}
	return nil
}

func (p *parsedImage) pngHeader(head []byte) error {
	if !hasAt(head, 8, "\x00\x00\x00\x0dIHDR") {
		return errors.New("missing IHDR chunk")
	}
	if err := p.setSize(int64(big.Uint32(head[16:])), int64(big.Uint32(head[20:]))); err != nil {
		return err
	}
	const withPalette = 3
	depth := head[24]
	colours := head[25]
	interlaced := head[28] != 0
	p.decoderBytes = p.pixels()
	switch {
	case depth == 16:
		p.decoderBytes *= 8
	case colours != withPalette:
		p.decoderBytes *= 4
	}
	if interlaced {
		p.decoderBytes *= 2 // Each interlace pass is decoded into a temporary image.
	}
	return nil
}

func (p *parsedImage) pngFrame(control []byte) error {
	if len(control) < 26 {
		return errors.New("truncated fcTL chunk")
	}
	field := func(at int) int64 { return int64(big.Uint32(control[at:])) }
	return p.countFrame(field(12), field(16), field(4), field(8))
}

// repackProfile recompresses the ICC profile from an iCCP chunk and appends it to p.clean. It drops a
// corrupt profile, as browsers do. The profile is streamed, because a few KiB can decompress to
// maxProfileBytes.
func (p *parsedImage) repackProfile(chunk *io.SectionReader) error {
	const mostNameBytes = 79
	name, _, _ := bytes.Cut(readUpTo(chunk, 0, chunk.Size(), mostNameBytes+2), []byte{0, 0}) // The profile name is discarded.
	r, err := zlib.NewReader(io.NewSectionReader(chunk, int64(len(name))+2, chunk.Size()))
	if err != nil {
		return nil
	}
	head, err := io.ReadAll(io.LimitReader(r, maxThumbnailProfileBytes+1))
	if err != nil || len(head) == 0 {
		return nil
	}
	repacked, size, err := packProfile(io.LimitReader(io.MultiReader(bytes.NewReader(head), r), maxProfileBytes+1))
	if size > maxProfileBytes {
		return errLargeProfile
	}
	if err == nil {
		p.colour.profile.add(head)
		p.clean.add(repacked)
	}
	return nil
}

// pngProfile returns an iCCP chunk for profile, or nil if profile is empty.
func pngProfile(profile []byte) []byte {
	if len(profile) == 0 {
		return nil
	}
	chunk, _, _ := packProfile(bytes.NewReader(profile)) // Reading from memory cannot fail.
	return chunk
}

func packProfile(profile io.Reader) (chunk []byte, size int64, err error) {
	data := bytes.NewBufferString("ICC\x00\x00")
	w := zlib.NewWriter(data)
	size, err = io.Copy(w, profile)
	_ = w.Close() // Writing to a bytes.Buffer cannot fail.
	return pngChunk("iCCP", data.Bytes()), size, err
}

func pngChunk(name string, data []byte) []byte {
	chunk := append(append(big.AppendUint32(nil, uint32(len(data))), name...), data...)
	return big.AppendUint32(chunk, crc32.ChecksumIEEE(chunk[4:]))
}
