package media

import (
	"cmp"
	"fmt"
	"image"
	"slices"

	"golang.org/x/image/draw"
)

const (
	// MediumSide and SmallSide are the maximum width and height of the two thumbnails, in pixels.
	MediumSide = 1280
	SmallSide  = 320
	// blurSide is the maximum side of the image passed to thumbHash, which keeps only 7 × 7 frequencies.
	blurSide = 64

	thumbnailQuality = 80
	// clearlySmallerPercent is the largest file size at which a thumbnail is worth keeping, as a
	// percentage of the next larger version.
	clearlySmallerPercent = 70
	// Images above manyPixels always get a thumbnail, because a chat can show dozens of images and
	// browsers decode every pixel. Above finePixels, the 8 × 8 blocks of a coarsely decoded JPEG are
	// barely visible in a thumbnail.
	manyPixels, finePixels = 4 << 20, 16 << 20
)

// thumbnails returns the encoded medium and small thumbnails, concatenated. The caller must discard them
// if in.err is set on return.
func (p *parsedImage) thumbnails(first image.Image, in *source) (ImageInfo, []byte, error) {
	goesOn := in.checkpoint
	medium := p.medium(first, goesOn)
	small := shrink(medium, medium.Rect, SmallSide, goesOn)
	info := ImageInfo{Width: p.size.X, Height: p.size.Y, Bytes: p.clean.size}
	if swapsSides(p.orientation) {
		info.Width, info.Height = info.Height, info.Width
	}
	info.Blur = thumbHash(shrink(small, small.Rect, blurSide, goesOn))
	format := p.colour.thumbnailFormat(in, medium.Opaque())
	info.ThumbnailType = format.mime
	if format.changesColors && p.pixels() <= manyPixels {
		return info, nil, nil // The image itself is served instead.
	}
	var all []byte
	larger := info.Bytes
	for _, t := range []struct {
		pixels *image.RGBA
		bytes  *int64
	}{{medium, &info.MediumBytes}, {small, &info.SmallBytes}} {
		if p.coarse && p.pixels() <= finePixels && 8*max(t.pixels.Rect.Dx(), t.pixels.Rect.Dy()) > max(p.size.X, p.size.Y) {
			continue // The thumbnail would look blocky.
		}
		file, err := format.encode(t.pixels)
		if err != nil {
			return ImageInfo{}, nil, fmt.Errorf("encode a thumbnail: %w", err)
		}
		if size := int64(len(file)); size*100 <= larger*clearlySmallerPercent || all == nil && p.pixels() > manyPixels {
			all = append(all, file...)
			*t.bytes = size
			larger = size
		}
	}
	return info, all, nil
}

func (p *parsedImage) medium(first image.Image, goesOn func() bool) *image.RGBA {
	area := image.Rectangle{Max: cmp.Or(p.reduced, p.size)}.Sub(p.origin)
	return oriented(shrink(first, area, MediumSide, goesOn), p.orientation)
}

// thumbnailMemory returns an upper bound on the bytes allocated to generate an image's thumbnails.
func thumbnailMemory(size image.Point) int64 {
	const (
		fixed = 4 << 20 // buffers of decoders, encoders and the scaler, and the smallest images
		// The medium thumbnail is held before rotation, after rotation, and in the encoder's growing
		// buffers.
		perMediumPixel = 4 + 4 + 24
	)
	total := int64(fixed)
	medium := fit(size, MediumSide)
	for _, step := range []struct {
		from image.Point
		side int
	}{{size, MediumSide}, {medium, SmallSide}} {
		factor, averaged := boxes(step.from, step.side)
		total += 4 * int64(averaged.X*averaged.Y+factor*step.from.X)
	}
	return total + perMediumPixel*int64(medium.X*medium.Y)
}

// fit scales size down to fit within side × side, preserving the aspect ratio. It never scales up.
func fit(size image.Point, side int) image.Point {
	long := max(size.X, size.Y)
	if long <= side {
		return size
	}
	return image.Pt(max(1, (size.X*side+long/2)/long), max(1, (size.Y*side+long/2)/long))
}

// boxes returns the integer downscaling factor that average uses, and the resulting image size.
func boxes(size image.Point, side int) (factor int, count image.Point) {
	factor = max(1, max(size.X, size.Y)/side)
	return factor, size.Add(image.Pt(factor-1, factor-1)).Div(factor)
}

// shrink scales an area of m down to fit within side × side. It applies a box filter first, which is
// faster for photos and avoids a full-size copy (BenchmarkShrink).
func shrink(m image.Image, area image.Rectangle, side int, goesOn func() bool) *image.RGBA {
	averaged := average(m, area, side, goesOn)
	size := fit(area.Size(), side)
	if size == averaged.Rect.Size() {
		return averaged
	}
	return scale(averaged, size)
}

// average downscales an area of m by an integer factor, using a box filter. Pixels outside m are
// transparent. It stops early if goesOn returns false.
func average(m image.Image, area image.Rectangle, side int, goesOn func() bool) *image.RGBA {
	width := area.Dx()
	height := area.Dy()
	factor, count := boxes(area.Size(), side)
	out := image.NewRGBA(image.Rectangle{Max: count})
	if factor == 1 {
		draw.Draw(out, out.Rect, m, area.Min, draw.Src)
		return out
	}
	strip := image.NewRGBA(image.Rect(0, 0, width, factor))
	for y := 0; y < count.Y && goesOn(); y++ {
		clear(strip.Pix)
		draw.Draw(strip, strip.Rect, m, area.Min.Add(image.Pt(0, y*factor)), draw.Src)
		rows := min(factor, height-y*factor)
		for x := range count.X {
			columns := min(factor, width-x*factor)
			var r, g, b, a uint32
			for row := range rows {
				for px := strip.Pix[row*strip.Stride+4*x*factor:][:4*columns]; len(px) >= 4; px = px[4:] {
					r = r + uint32(px[0])
					g = g + uint32(px[1])
					b = b + uint32(px[2])
					a = a + uint32(px[3])
				}
			}
			n := uint32(rows * columns)
			px := out.Pix[y*out.Stride+4*x:][:4]
			px[0] = byte((r + n/2) / n)
			px[1] = byte((g + n/2) / n)
			px[2] = byte((b + n/2) / n)
			px[3] = byte((a + n/2) / n)
		}
	}
	return out
}

func swapsSides(orientation int) bool { return orientation >= 5 }

// oriented returns m rotated and flipped according to an Exif orientation.
func oriented(m *image.RGBA, orientation int) *image.RGBA {
	if orientation <= 1 {
		return m
	}
	width := m.Rect.Dx()
	height := m.Rect.Dy()
	if swapsSides(orientation) {
		width, height = height, width
	}
	mirrored := slices.Contains([]int{2, 3, 6, 7}, orientation)
	flipped := slices.Contains([]int{3, 4, 7, 8}, orientation)
	out := image.NewRGBA(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			u, v := x, y
			if mirrored {
				u = width - 1 - x
			}
			if flipped {
				v = height - 1 - y
			}
			if swapsSides(orientation) {
				u, v = v, u
			}
			out.SetRGBA(x, y, m.RGBAAt(u, v))
		}
	}
	return out
}
