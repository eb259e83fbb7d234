package media

import (
	"errors"
)

// GIF block introducers and extension labels.
const (
	gifExtension = 0x21
	gifFrame     = 0x2c
	gifEnd       = 0x3b

	gifText        = 0x01
	gifControl     = 0xf9
	gifApplication = 0xff
)

func (p *parsedImage) parseGIF(c *cursor) error {
	head := c.next(13)
	if err := p.setSize(int64(little.Uint16(head[6:])), int64(little.Uint16(head[8:]))); err != nil {
		return err
	}
	p.decoderBytes = 2 * p.pixels() // An interlaced frame is copied once.
	skipPalette(c, head[10])
	p.clean.keep(0, c.at)
	var control splicedFile // the next frame's graphic control extension (delay and transparency)
	for {
		from := c.at
		kind := c.byte()
		if err := errors.Join(c.err, p.countSegment()); err != nil {
			return err
		}
		switch kind {
		case gifEnd:
			p.clean.keep(from, c.at)
			return nil
		case gifFrame:
			d := c.next(9)
			field := func(at int) int64 { return int64(little.Uint16(d[at:])) }
			if err := p.countFrame(field(0), field(2), field(4), field(6)); err != nil {
				return err
			}
			skipPalette(c, d[8])
			c.skip(1) // LZW minimum code size
			skipBlocks(c)
			p.clean.join(control)
			p.clean.keep(from, c.at)
			control = splicedFile{}
		case gifExtension:
			if err := p.gifExtension(c, &control); err != nil {
				return err
			}
		case 0: // Some encoders pad with zero bytes.
		default:
			return errors.New("unknown GIF block type")
		}
	}
}

func (p *parsedImage) gifExtension(c *cursor, control *splicedFile) error {
	from := c.at - 1
	label := c.byte()
	first := string(c.next(int(c.byte())))
	if first != "" {
		skipBlocks(c)
	}
	switch length := c.at - from; {
	case label == gifText: // Browsers ignore plain text blocks, so drop the block and its control extension.
		*control = splicedFile{}
	case label == gifControl && len(first) == 4 && length == 8:
		*control = splicedFile{}
		control.keep(from, c.at)
	case label != gifApplication:
	case (first == "NETSCAPE2.0" || first == "ANIMEXTS1.0") && length == 19: // loop count
		p.clean.keep(from, c.at)
	case first == "ICCRGBG1012" && p.frames == 0:
		p.clean.keep(from, c.at)
		if p.clean.size > maxProfileBytes {
			return errLargeProfile
		}
	}
	return nil
}

func skipPalette(c *cursor, flags byte) {
	if flags&0x80 != 0 {
		c.skip(3 << (flags&7 + 1))
	}
}

func skipBlocks(c *cursor) {
	for n := c.byte(); n != 0; n = c.byte() {
		c.skip(int64(n))
	}
}
