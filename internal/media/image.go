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

// ErrBusy is returned when the Cleaner is overloaded. The caller can retry later.
var ErrBusy = errors.New("too many images are being processed")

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
	p.chooseDecoder()
	need := p.decoderBytes + thumbnailMemory(cmp.Or(p.reduced, p.size)) + perProfileByte*min(p.colour.profile.size, maxThumbnailProfileBytes)
	if need > c.budget() {
		return ImageInfo{}, fmt.Errorf("%w: decoding needs %d MiB of memory", ErrTooManyPixels, need>>20)
	}
	turn, err := c.newLease(ctx, need, p.isCostly(need, size))
	if err != nil {
		return ImageInfo{}, err
	}
	defer func() { info.HeldUp = turn.release() }()
	in.yield = turn.yield
	first, err := p.firstFrame(in)
	if err != nil || in.err != nil {
		return ImageInfo{}, in.classifyError(err)
	}
	info, thumbnails, err := p.thumbnails(first, in)
	in.yield = nil
	if err != nil || in.err != nil {
		return ImageInfo{}, cmp.Or(in.err, err)
	}
	p.clean.add(thumbnails)
	if _, err := io.Copy(dst, p.clean.reader(in)); err != nil {
		return ImageInfo{}, fmt.Errorf("write the image: %w", err)
	}
	return info, nil
}

func (p *parsedImage) isCostly(memory, fileBytes int64) bool {
	return memory > costlyBytes || p.pixels()*int64(p.passes) > costlyPasses || p.pixels() > max(densePixels, densePixelsPerByte*fileBytes)
}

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
