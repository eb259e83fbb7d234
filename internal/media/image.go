package media

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"image"
	"io"
	"time"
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

	// DefaultMemoryBytes is the default for Cleaner.MemoryBytes. It is enough to decode common formats at
	// MaxPixels. The most expensive formats, such as progressive JPEG without chroma subsampling, need 15
	// bytes per pixel and are limited to about 30 megapixels.
	DefaultMemoryBytes = 512 << 20
	// An image is scheduled as costly if it needs more memory than a 16-megapixel photo, or more work
	// (pixels times passes) than a 12-megapixel progressive JPEG.
	costlyBytes  = 100 << 20
	costlyPasses = 130_000_000
	// An image larger than densePixels is also costly if it has more than densePixelsPerByte pixels per byte of
	// the file, because it is cheap to upload but expensive to decode. A screenshot has about 20 pixels
	// per byte.
	densePixels, densePixelsPerByte = 1 << 20, 100
)

var (
	// ErrNotImage is returned for a file that is corrupt, truncated, or not a JPEG, PNG, GIF or WebP.
	ErrNotImage = errors.New("the file is not an image")
	// ErrTooManyPixels is returned for an image that would take too much memory or time to decode.
	ErrTooManyPixels = errors.New("the image is too large")
	// ErrBusy is returned when the Cleaner is overloaded. The caller can retry later.
	ErrBusy = errors.New("too many images are being processed")
)

// ImageInfo describes the output of Cleaner.Image. The thumbnails of an animation show its first
// frame.
type ImageInfo struct {
	// Width and Height are the displayed size in pixels, after applying the Exif orientation.
	Width, Height int
	// Bytes, MediumBytes and SmallBytes are the sizes of the cleaned image and its two thumbnails, which
	// are written in that order. A thumbnail that would save little space is omitted and has size 0.
	// Images above about 4 megapixels always get at least one thumbnail.
	Bytes, MediumBytes, SmallBytes int64
	// ThumbnailType is image/jpeg, or image/png if the image has transparency or a color space that only
	// PNG can declare.
	ThumbnailType string
	// Blur is a ThumbHash of at most 25 bytes.
	Blur []byte
	// HeldUp is how long this image blocked other files with work that could not be preempted. It is set
	// even if Image fails.
	HeldUp time.Duration
}

// Image strips the metadata from the image in src, and writes the result to dst followed by its
// thumbnails. The output is deterministic.
//
// If it rejects the image with ErrNotImage, ErrTooManyPixels or ErrBusy, it writes nothing. I/O and
// context errors are never reported as ErrNotImage.
func (c *Cleaner) Image(ctx context.Context, dst io.Writer, src io.ReaderAt, size int64) (info ImageInfo, err error) {
	in := &source{ctx: ctx, r: src, size: size}
	p, err := parseImage(in)
	if err != nil || in.err != nil {
		return ImageInfo{}, in.classifyError(err)
	}
	need := p.decoderBytes + thumbnailMemory(cmp.Or(p.reduced, p.size)) + perProfileByte*min(p.colour.profile.size, maxThumbnailProfileBytes)
	if need > c.budget() {
		return ImageInfo{}, fmt.Errorf("%w: decoding needs %d MiB of memory", ErrTooManyPixels, need>>20)
	}
	turn, err := c.newLease(ctx, need, p.isCostly(need, size))
	if err != nil {
		return ImageInfo{}, err
	}
	defer func() { info.HeldUp = turn.release() }()
	in.lease = turn
	first, err := p.firstFrame(in)
	if err != nil || in.err != nil {
		return ImageInfo{}, in.classifyError(err)
	}
	info, thumbnails, err := p.thumbnails(first, in)
	in.lease = nil
	if err != nil || in.err != nil {
		return ImageInfo{}, cmp.Or(in.err, err)
	}
	p.clean.add(thumbnails)
	if _, err := io.Copy(dst, p.clean.reader(in)); err != nil {
		return ImageInfo{}, fmt.Errorf("write the image: %w", err)
	}
	return info, nil
}

// parsedImage holds an image's properties and the segments to keep.
type parsedImage struct {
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
	p := &parsedImage{}
	p.still = &p.clean
	var err error
	switch formatOf(in.head()) {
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

func (p *parsedImage) isCostly(memory, fileBytes int64) bool {
	return memory > costlyBytes || p.pixels()*int64(p.passes) > costlyPasses || p.pixels() > max(densePixels, densePixelsPerByte*fileBytes)
}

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

func (p *parsedImage) firstFrame(in *source) (first image.Image, err error) {
	defer func() {
		if r := recover(); r != nil {
			first = nil
			err = fmt.Errorf("decoder panicked: %v", r)
		}
	}()
	if p.finish != nil {
		if err := p.finish(); err != nil {
			return nil, err
		}
	}
	file := bufio.NewReaderSize(p.still.reader(in), bufferBytes)
	if p.passes > 1 {
		return p.decode(chunkReader{file, in})
	}
	return p.decode(file)
}

// readChunkBytes is smaller than any scan of a large JPEG, so that every scan causes at least one read.
const readChunkBytes = 32

// chunkReader feeds a decoder a few bytes at a time, so that it yields its core even between passes
// that fit in one buffer.
type chunkReader struct {
	io.Reader
	source *source
}

func (r chunkReader) Read(p []byte) (int, error) {
	if !r.source.checkpoint() {
		return 0, r.source.err
	}
	return r.Reader.Read(p[:min(len(p), readChunkBytes)])
}
