package media

import (
	"errors"
	"fmt"
	"image"
	"io"
)

const (
	// MaxPixels is the maximum number of pixels in an image. Cameras marketed as 50 megapixels produce up
	// to 51.1 million.
	MaxPixels = 52_000_000
	// MaxSide is the maximum width and height of an image, in pixels. Browsers cannot draw larger images.
	MaxSide = 32_767
	// MaxImageBytes is the maximum size of an image file.
	MaxImageBytes = 128 << 20
	// MaxFrames is the maximum number of frames in an animation: 3 minutes at 25 fps.
	MaxFrames = 4500
	// maxFramePixels limits the total pixels across an animation's frames, which browsers must decode. It
	// allows 20 seconds of full HD.
	maxFramePixels = 1 << 30
	// maxProfileBytes limits the size of an ICC color profile. The largest print profiles are 3.5 MB.
	maxProfileBytes = 4 << 20
	// maxSegments limits the number of segments or chunks in a file. A typical PNG has one chunk per 8
	// KiB.
	maxSegments = 1 << 16
)

var (
	// ErrNotImage is returned for a file that is corrupt, truncated, or not a JPEG, PNG, GIF or WebP.
	ErrNotImage = errors.New("the file is not an image")
	// ErrTooManyPixels is returned for an image that would take too much memory or time to decode.
	ErrTooManyPixels = errors.New("the image is too large")
)

// parsedImage holds an image's properties and the segments to keep.
type parsedImage struct {
	mime        string
	isPhoto     bool        // a JPEG as cameras write it: one scan, in YCbCr
	size        image.Point // as stored, before applying orientation
	orientation int         // Exif orientation from 1 to 8, or 0 if absent
	colour      colorSpace
	frames      int
	framePixels int64
	segments    int
	passes      int // number of JPEG scans; 0 for other formats

	clean splicedFile // the image without metadata
	// finish, if set, completes clean with work that is expensive enough to require a lease. It runs
	// before decode.
	finish func() error

	decode       func(io.Reader) (image.Image, error)
	decoderBytes int64        // upper bound on the memory allocated by finish and decode
	still        *splicedFile // input for decode
	origin       image.Point  // position of the decoded frame in the image
	reduced      image.Point  // size of the decoded frame if it is scaled down; otherwise zero
	coarse       bool         // the decoded frame contains only the average of each 8 × 8 block
}

func parseImage(in *source) (*parsedImage, error) {
	if in.size > MaxImageBytes {
		return nil, fmt.Errorf("%w: file exceeds %d MiB", ErrTooManyPixels, MaxImageBytes>>20)
	}
	p := &parsedImage{mime: formatOf(in.head())}
	p.still = &p.clean
	var err error
	switch p.mime {
	case "image/jpeg":
		err = p.parseJPEG(newCursor(in))
	case "image/png":
		err = p.parsePNG(newCursor(in))
	case "image/gif":
		err = p.parseGIF(newCursor(in))
	case "image/webp":
		err = p.parseWebP(newCursor(in))
	}
	if err == nil && p.pixels() == 0 {
		err = errors.New("missing or zero dimensions")
	}
	return p, err
}

func (p *parsedImage) setSize(width, height int64) error {
	switch {
	case p.pixels() != 0:
		return errors.New("duplicate dimensions")
	case width > MaxSide || height > MaxSide || width*height > MaxPixels:
		return fmt.Errorf("%w: %d × %d pixels", ErrTooManyPixels, width, height)
	}
	p.size = image.Pt(int(width), int(height))
	return nil
}

func (p *parsedImage) pixels() int64 { return int64(p.size.X) * int64(p.size.Y) }

func (p *parsedImage) countFrame(x, y, width, height int64) error {
	if x+width > int64(p.size.X) || y+height > int64(p.size.Y) {
		return errors.New("frame is outside the image bounds")
	}
	p.frames++
	p.framePixels += width * height
	if p.frames > MaxFrames || p.framePixels > maxFramePixels {
		return fmt.Errorf("%w: too many frames", ErrTooManyPixels)
	}
	return nil
}

func (p *parsedImage) countSegment() error {
	p.segments++
	if p.segments > maxSegments {
		return fmt.Errorf("%w: more than %d segments", ErrTooManyPixels, maxSegments)
	}
	return nil
}

var errLargeProfile = fmt.Errorf("%w: color profile exceeds %d MiB", ErrTooManyPixels, maxProfileBytes>>20)
