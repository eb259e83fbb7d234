package media

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/color"
	"io"
	"math"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/image/draw"
)

// cleanResult is the output of a Cleaner, split into its parts.
type cleanResult struct {
	ImageInfo
	image, medium, small []byte
}

func tryClean(t testing.TB, c *Cleaner, file []byte) (cleanResult, error) {
	t.Helper()
	var out bytes.Buffer
	info, err := c.Image(t.Context(), &out, bytes.NewReader(file), int64(len(file)))
	if want := info.Bytes + info.MediumBytes + info.SmallBytes; int64(out.Len()) != want {
		t.Errorf("%d bytes were written (%v), want %d", out.Len(), err, want)
	}
	return cleanResult{info, out.Next(int(info.Bytes)), out.Next(int(info.MediumBytes)), out.Next(int(info.SmallBytes))}, err
}

func clean(t testing.TB, file []byte) cleanResult {
	t.Helper()
	got, err := tryClean(t, &Cleaner{}, file)
	must(t, err)
	return got
}

func decode(t *testing.T, file []byte) image.Image {
	t.Helper()
	m, _, err := image.Decode(bytes.NewReader(file))
	must(t, err)
	return m
}

func wantQuarters(t *testing.T, m image.Image, width, height int, want [4]color.NRGBA) {
	t.Helper()
	if got := m.Bounds().Size(); got != image.Pt(width, height) {
		t.Errorf("size = %v, want %d × %d", got, width, height)
	}
	near := func(a, b byte) bool { return math.Abs(float64(a)-float64(b)) <= 15 }
	for i, w := range want {
		c := color.RGBAModel.Convert(m.At(width/4+i%2*width/2, height/4+i/2*height/2)).(color.RGBA)
		if !near(c.R, w.R) || !near(c.G, w.G) || !near(c.B, w.B) || c.A != w.A {
			t.Errorf("quarter %d has the colour %v, want %v", i, c, w)
		}
	}
}

// shown returns the decoded image from which thumbnails are made, even if the file is too small to get thumbnails.
func shown(t *testing.T, file []byte) *image.RGBA {
	t.Helper()
	in := &source{ctx: t.Context(), r: bytes.NewReader(file), size: int64(len(file))}
	p, err := parseImage(in)
	must(t, err)
	p.chooseDecoder()
	first, err := p.firstFrame(in)
	must(t, err)
	return p.medium(first, always)
}

func allocated(f func()) int64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int64(after.TotalAlloc - before.TotalAlloc)
}

func TestImage_StripsOnlyMetadata(t *testing.T) {
	for name, pair := range plainAndDirty(t) {
		t.Run(name, func(t *testing.T) {
			plain := pair[0]
			got := clean(t, pair[1])
			if !bytes.Equal(got.image, plain) {
				t.Errorf("the image has %d bytes, want the %d that it had before it got metadata", len(got.image), len(plain))
			}
			if bytes.Contains(slices.Concat(got.image, got.medium, got.small), []byte(canary)) {
				t.Error("metadata is left")
			}
			if again := clean(t, plain); !reflect.DeepEqual(again, got) {
				t.Errorf("without metadata the result is %+v, want %+v", again.ImageInfo, got.ImageInfo)
			}
			if got.Width != 96 || got.Height != 64 {
				t.Errorf("info = %+v, want 96 × 64", got.ImageInfo)
			}
			colours := upright
			if name == "transparent.webp" {
				colours = seeThrough
			}
			wantQuarters(t, shown(t, got.image), 96, 64, colours)
		})
	}
}

func TestImage_KeepsOrientation(t *testing.T) {
	// Each comment names the sides on which Exif displays the first stored row and the first stored column.
	for orientation, want := range map[int][4]color.NRGBA{
		1: upright,                   // top, left
		2: {green, red, white, blue}, // top, right
		3: {white, blue, green, red}, // bottom, right
		4: {blue, white, red, green}, // bottom, left
		5: {red, blue, green, white}, // left, top
		6: {blue, red, white, green}, // right, top
		7: {white, green, blue, red}, // right, bottom
		8: {green, white, red, blue}, // left, bottom
		9: upright,                   // invalid, so ignored
	} {
		for format, file := range withOrientation(t, orientation) {
			t.Run(fmt.Sprint(format, orientation), func(t *testing.T) {
				got := clean(t, file)
				if tall := orientation >= 5 && orientation <= 8; tall != (got.Height > got.Width) {
					t.Errorf("size = %d × %d, want tall: %t", got.Width, got.Height, tall)
				}
				if bytes.Contains(got.image, minimalExif(orientation)) != (want != upright) || bytes.Contains(got.image, []byte(canary)) {
					t.Error("the image must have an orientation if it is turned, and nothing else")
				}
				decode(t, got.image)
				wantQuarters(t, shown(t, got.image), got.Width, got.Height, want)
				if format != "webp" { // The WebP sample is too small for thumbnails.
					size := fit(image.Pt(got.Width, got.Height), SmallSide)
					wantQuarters(t, decode(t, got.small), size.X, size.Y, want)
				}
			})
		}
	}
}

func TestThumbnail_FitsAndIsSmaller(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	grey := image.NewGray16(image.Rect(0, 0, 700, 700))
	draw.Draw(grey, grey.Rect, quarters(700, 700, [4]color.NRGBA{white, white, white, white}), image.Point{}, draw.Src)
	for _, c := range []struct {
		name, mime    string
		file          []byte
		colours       [4]color.NRGBA
		medium, small image.Point
	}{
		{"a photo", "image/jpeg", asJPEG(t, quarters(2701, 901, upright)), upright, image.Pt(1280, 427), image.Pt(320, 107)},
		{"a tall one with a hole", "image/png", asPNG(t, quarters(400, 1800, seeThrough)), seeThrough, image.Pt(284, 1280), image.Pt(71, 320)},
		{"a heavy one that fits", "image/jpeg", asPNG(t, grey), [4]color.NRGBA{white, white, white, white}, image.Pt(700, 700), image.Pt(320, 320)},
		{"a light one that fits", "image/jpeg", clean(t, asPNG(t, quarters(800, 600, upright))).medium, upright, image.Point{}, image.Pt(320, 240)},
		{"a tiny one", "image/jpeg", sample(t, "lossless.webp"), upright, image.Point{}, image.Point{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := clean(t, c.file)
			for i, file := range [][]byte{got.medium, got.small} {
				switch want := []image.Point{c.medium, c.small}[i]; {
				case (len(file) == 0) != (want == image.Point{}):
					t.Errorf("thumbnail %d has %d bytes, want the size %v", i, len(file), want)
				case len(file) > 0:
					wantQuarters(t, decode(t, file), want.X, want.Y, c.colours)
					if formatOf(file) != c.mime || got.ThumbnailType != c.mime {
						t.Errorf("type = %s, said to be %s, want %s", formatOf(file), got.ThumbnailType, c.mime)
					}
				}
			}
		})
	}
	for _, size := range []image.Point{{1, 1}, {MaxSide, 1}, {1, MaxSide}} {
		got := clean(t, asPNG(t, quarters(size.X, size.Y, seeThrough)))
		if got.Width != size.X || got.Height != size.Y || len(got.Blur) < 5 || len(got.Blur) > 25 {
			t.Errorf("%v gives %+v", size, got.ImageInfo)
		}
	}
}

func TestThumbnail_MadeForHighlyCompressedImage(t *testing.T) {
	if got := clean(t, asPNG(t, image.NewGray(image.Rect(0, 0, 3000, 3000)))); got.MediumBytes == 0 {
		t.Errorf("%+v: each browser would decode all its pixels", got.ImageInfo)
	}
}

func TestThumbnail_KeepsFirstFrameOffset(t *testing.T) {
	wantQuarters(t, shown(t, asGIF(t, image.Rect(48, 32, 96, 64))), 96, 64, [4]color.NRGBA{3: white})
	moved := patch(sample(t, "animated.webp"), 24, "\xbf\x00\x00\x7f\x00\x00") // Enlarge the canvas to 192 × 128.
	moved = patch(moved, bytes.Index(moved, []byte("ANMF"))+8, "\x30\x00\x00\x20\x00\x00")
	if m := shown(t, moved); m.RGBAAt(95, 63).A != 0 || m.RGBAAt(96, 64) != color.RGBA(red) || m.RGBAAt(191, 127) != color.RGBA(white) {
		t.Error("the frame of the WebP is not in the last quarter")
	}
}

func TestThumbnail_AvoidsBlockArtifacts(t *testing.T) {
	for side, want := range map[int]bool{8*SmallSide - 1: false, 8 * SmallSide: true} {
		p := &parsedImage{size: image.Pt(side, 64), coarse: true, clean: splicedFile{size: 1 << 20}}
		info, _, err := p.thumbnails(quarters(side, 64, upright), &source{ctx: t.Context()})
		if err != nil || info.MediumBytes != 0 || (info.SmallBytes != 0) != want {
			t.Errorf("%d pixels give %+v (%v), want no medium thumbnail, and a small one: %t", side, info, err, want)
		}
	}
}

func TestThumbnail_LossyWebPHasFullRange(t *testing.T) {
	if got := shown(t, sample(t, "lossy.webp")).RGBAAt(72, 48); min(got.R, got.G, got.B) < 252 {
		t.Errorf("white = %v", got)
	}
}

func TestImage_KeepsColourProfiles(t *testing.T) {
	inJPEG := segment(markProfile, profilePrefix+"\x01\x01"+string(profile))
	inPNG := pngProfile(profile)
	got := clean(t, insert(asJPEG(t, quarters(480, 320, upright)), 2, inJPEG))
	if !bytes.Contains(got.image, inJPEG) || !bytes.Contains(got.small, inJPEG) {
		t.Error("a JPEG or its thumbnail has lost the profile")
	}
	decode(t, got.small)
	got = clean(t, insert(asPNG(t, quarters(640, 320, seeThrough)), pngHeadBytes, chunk("iCCP", canary+"\x00\x00"+string(deflate(t, profile)))))
	if !bytes.Contains(got.image, inPNG) || !bytes.Contains(got.small, inPNG) || bytes.Contains(got.image, []byte(canary)) {
		t.Error("a PNG or its thumbnail has lost the profile, or has kept its name")
	}
	decode(t, got.small)
	for _, file := range [][]byte{
		asWebP(webpHeader(webpHasProfile, 96, 64), riff("ICCP", profile), sample(t, "lossless.webp")[12:]),
		insert(asGIF(t, screen), 13+12, []byte("\x21\xff\x0bICCRGBG1012\x41"), profile, []byte{0}),
	} {
		if !bytes.Equal(clean(t, file).image, file) {
			t.Errorf("%s with a profile has changed", formatOf(file))
		}
	}
}

func pngOfSize(t testing.TB, width, height uint32, depth byte) []byte {
	header := append(big.AppendUint32(big.AppendUint32(nil, width), height), depth, 6, 0, 0, 0)
	return slices.Concat([]byte(pngSignature), pngChunk("IHDR", header), pngChunk("IDAT", deflate(t, make([]byte, 8<<20))), chunk("IEND", ""))
}

func TestImage_RejectsBombsCheaply(t *testing.T) {
	jpg := sample(t, "progressive.jpg")
	png := asPNG(t, quarters(96, 64, upright))
	gif := asGIF(t, image.Rect(0, 0, 1, 1))
	lossless, animated := sample(t, "lossless.webp"), sample(t, "animated.webp")
	size := bytes.Index(jpg, []byte{0xff, markProgressive}) + 5
	scan := jpg[bytes.LastIndex(jpg, []byte{0xff, markScan}) : len(jpg)-2]
	frame := gif[bytes.LastIndexByte(gif, gifFrame) : len(gif)-1]
	large := "\x00\x10\x00\x10"
	control := func(width string) []byte {
		return chunk("fcTL", "\x00\x00\x00\x00"+width+"\x00\x00\x00\x01"+strings.Repeat("\x00", 14))
	}
	for want, files := range map[error]map[string][]byte{
		ErrTooManyPixels: {
			"PNG of 100,000 × 100,000":    pngOfSize(t, 100_000, 100_000, 8),
			"PNG whose pixels overflow":   pngOfSize(t, math.MaxUint32, math.MaxUint32, 8),
			"PNG with a long side":        pngOfSize(t, MaxSide+1, 1, 8),
			"PNG with a row too many":     pngOfSize(t, 10_000, MaxPixels/10_000+1, 8),
			"PNG with a bomb as profile":  insert(png, pngHeadBytes, chunk("iCCP", "a\x00\x00"+string(deflate(t, make([]byte, 64<<20))))),
			"PNG with endless chunks":     insert(png, pngHeadBytes, bytes.Repeat(chunk("tEXt", ""), maxSegments)),
			"PNG with endless frames":     insert(png, pngHeadBytes, bytes.Repeat(control("\x00\x00\x00\x01"), MaxFrames+1)),
			"JPEG of 65,535 × 65,535":     patch(jpg, size, "\xff\xff\xff\xff"),
			"JPEG that needs much memory": patch(patch(jpg, size, "\x1b\x58\x1b\x58"), size+6, "\x11"),
			"JPEG with 5,000 scans":       insert(jpg, len(jpg)-2, bytes.Repeat(scan, 5000)),
			"JPEG with a huge profile":    insert(jpg, 2, bytes.Repeat(segment(markProfile, profilePrefix+strings.Repeat("p", 60_000)), 80)),
			"GIF of 65,535 × 65,535":      patch(gif, 6, "\xff\xff\xff\xff"),
			"GIF with a million frames":   insert(gif, len(gif)-1, bytes.Repeat(frame, 1_000_000)),
			"GIF with 100 huge frames":    insert(patch(gif, 6, large), len(gif)-1, bytes.Repeat(patch(frame, 5, large), 100)),
			"WebP with a huge canvas":     asWebP(webpHeader(0, 1<<24, 1<<24), lossless[12:]),
			"WebP of 16,384 × 16,384":     patch(lossless, 21, "\xff\xff\xff\x0f"),
		},
		ErrNotImage: {
			"nothing":                       nil,
			"SVG":                           []byte(`<svg xmlns="http://www.w3.org/2000/svg"/>`),
			"AVIF":                          sample(t, "still.avif"),
			"a page that begins like GIF":   []byte("GIF89a\x01\x00\x01\x00\x00\x00\x00<script>alert(1)</script>"),
			"JPEG with a video in its scan": insert(jpg, len(jpg)-2, []byte(fileType+atom("udta", canary))),
			"JPEG without pixels":           []byte("\xff\xd8\xff\xd9"),
			"JPEG without a scan":           append(slices.Clone(jpg[:bytes.Index(jpg, []byte{0xff, markScan})]), 0xff, markEnd),
			"JPEG with two sizes":           insert(jpg, 2, patch(jpg[size-5:size+14], 5, "\x00\x01\x00\x01")),
			"JPEG with arithmetic codes":    patch(jpg, size-4, "\xc9"),
			"PNG with a bomb as pixels":     pngOfSize(t, 1, 1, 8),
			"PNG without pixels":            pngOfSize(t, 0, 0, 8),
			"PNG with a second header":      insert(png, pngHeadBytes, pngOfSize(t, 100_000, 100_000, 8)[8:pngHeadBytes]),
			"PNG with a huge frame":         insert(png, pngHeadBytes, control("\x7f\xff\xff\xff")),
			"PNG with a flipped bit":        patch(png, 100, string([]byte{png[100] ^ 1})),
			"GIF with a huge second frame":  insert(gif, len(gif)-1, patch(frame, 5, "\xff\xff\xff\xff")),
			"WebP larger than its canvas":   asWebP(webpHeader(0, 96, 64), patch(lossless, 21, "\xff\xff\xff\x0f")[12:]),
			"WebP with a huge last frame":   patch(animated, bytes.LastIndex(animated, []byte("VP8L"))+9, "\xff\xff\xff\x0f"),
		},
	} {
		for name, file := range files {
			var err error
			if used := allocated(func() { _, err = tryClean(t, &Cleaner{}, file) }); !errors.Is(err, want) || used > 24<<20 {
				t.Errorf("%s: error = %v after %d KiB, want %v after a few MiB", name, err, used>>10, want)
			}
		}
	}
	if _, err := new(Cleaner).Image(t.Context(), io.Discard, bytes.NewReader(jpg), MaxImageBytes+1); !errors.Is(err, ErrTooManyPixels) {
		t.Errorf("a huge file: error = %v, want ErrTooManyPixels", err)
	}
}

func TestImage_RejectsTruncatedFile(t *testing.T) {
	for name, pair := range plainAndDirty(t) {
		for n := len(pair[0]) - 1; n >= 0; n -= 1 + (len(pair[0])-n)/16 {
			if _, err := tryClean(t, &Cleaner{}, pair[0][:n]); !errors.Is(err, ErrNotImage) {
				t.Errorf("%s with %d of %d bytes: error = %v, want ErrNotPicture", name, n, len(pair[0]), err)
			}
		}
	}
}

func TestImage_AllocatesWithinReservation(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	deep := image.NewNRGBA64(image.Rect(0, 0, 1500, 900))
	for name, file := range map[string][]byte{
		"photo":       insert(asJPEG(t, quarters(2700, 1000, upright)), 2, segment(markExif, exifPrefix+string(exif(6)))),
		"transparent": asPNG(t, quarters(900, 1500, seeThrough)),
		"square":      asJPEG(t, quarters(1400, 1400, upright)),
		"16 bits":     asPNG(t, deep),
		"strip":       asPNG(t, quarters(MaxSide, 30, upright)),
		"progressive": patch(sample(t, "progressive.jpg"), bytes.Index(sample(t, "progressive.jpg"), []byte{0xff, markProgressive})+5, "\x0b\xb8\x0b\xb8"),
	} {
		in := &source{ctx: t.Context(), r: bytes.NewReader(file), size: int64(len(file))}
		p, err := parseImage(in)
		must(t, err)
		p.chooseDecoder()
		if used := allocated(func() { _, err = p.firstFrame(in) }); used > p.decoderBytes+1<<20 {
			t.Errorf("%s: the decoder has allocated %d KiB, want about %d", name, used>>10, p.decoderBytes>>10)
		}
		reserved := p.decoderBytes + thumbnailMemory(p.size)
		used := allocated(func() { _, err = (&Cleaner{MemoryBytes: reserved}).Image(t.Context(), io.Discard, in.r, in.size) })
		// The progressive sample declares a false size, so it may fail.
		if used > reserved || used < reserved/4 || err != nil && name != "progressive" {
			t.Errorf("%s: %d KiB were allocated (%v), want up to the %d that were reserved", name, used>>10, err, reserved>>10)
		}
	}
}

// readerAt calls before at each read.
type readerAt struct {
	file   []byte
	before func() error
}

func (r readerAt) ReadAt(p []byte, at int64) (int, error) {
	if err := r.before(); err != nil {
		return 0, err
	}
	return bytes.NewReader(r.file).ReadAt(p, at)
}

func TestImage_ReportsIOAndContextErrors(t *testing.T) {
	for name, pair := range plainAndDirty(t) {
		for _, want := range []error{syscall.EIO, context.Canceled} {
			for good := 0; ; good++ {
				ctx, cancel := context.WithCancel(t.Context())
				reads := 0
				_, err := new(Cleaner).Image(ctx, io.Discard, readerAt{pair[1], func() error {
					reads++
					if reads != good+1 {
						return nil
					}
					cancel()
					return want
				}}, int64(len(pair[1])))
				cancel()
				if reads <= good {
					must(t, err)
					break
				}
				if !errors.Is(err, want) || errors.Is(err, ErrNotImage) {
					t.Errorf("%s after %d reads: error = %v, want %v", name, good, err, want)
				}
			}
		}
	}
}

func TestImage_RecoversDecoderPanic(t *testing.T) {
	p := &parsedImage{still: &splicedFile{}, decode: func(io.Reader) (image.Image, error) { panic("index out of range") }}
	if _, err := p.firstFrame(&source{}); err == nil {
		t.Error("there is no error")
	}
}

// gate is a writer that blocks until its channel open is closed.
type gate struct {
	open    chan struct{}
	reached chan struct{}
}

func (g gate) Write([]byte) (int, error) {
	g.reached <- struct{}{}
	<-g.open
	return 0, syscall.ENOSPC
}

func TestScheduler_BoundsWaitForResources(t *testing.T) {
	file := sample(t, "lossy.webp")
	for name, c := range map[string]*Cleaner{"cores": {Cores: 2}, "memory": {Cores: 5, MemoryBytes: 10 << 20}} {
		synctest.Test(t, func(t *testing.T) {
			const count = 2 + maxWaiting + 1
			g := gate{make(chan struct{}), make(chan struct{}, count)}
			results := make(chan error, count)
			var all sync.WaitGroup
			for range count {
				all.Go(func() {
					_, err := c.Image(t.Context(), g, bytes.NewReader(file), int64(len(file)))
					results <- err
				})
				synctest.Wait()
			}
			if len(g.reached) != 2 || len(results) < count-maxWaiting {
				t.Errorf("%s: %d are at work and %d refused, want 2 and at least %d", name, len(g.reached), len(results), count-maxWaiting)
			}
			time.Sleep(2*maxWait + time.Second) // The clock is simulated.
			close(g.open)
			all.Wait()
			for n := range count {
				if err := <-results; errors.Is(err, ErrBusy) == (n >= count-2) || errors.Is(err, syscall.ENOSPC) != (n >= count-2) {
					t.Errorf("%s: result %d = %v, want ErrBusy for all but the two whose disk is full", name, n, err)
				}
			}
			if _, err := tryClean(t, c, file); err != nil {
				t.Errorf("%s: afterwards the error is %v", name, err)
			}
		})
	}
}

func FuzzImage(f *testing.F) {
	for _, pair := range plainAndDirty(f) {
		f.Add(pair[0])
		f.Add(pair[1])
	}
	f.Add(withOrientation(f, 6)["webp"])
	c := &Cleaner{MemoryBytes: losslessTreeBytes + 16<<20}
	f.Fuzz(func(t *testing.T, file []byte) {
		got, err := tryClean(t, c, file)
		if err != nil {
			if !errors.Is(err, ErrNotImage) && !errors.Is(err, ErrTooManyPixels) {
				t.Errorf("error = %v, want a refusal", err)
			}
			return
		}
		if again, err := tryClean(t, c, got.image); err != nil || !reflect.DeepEqual(again, got) {
			t.Errorf("cleaned again it is %+v (%v), want %+v", again.ImageInfo, err, got.ImageInfo)
		}
	})
}

// BenchmarkImage cleans a rotated 12-megapixel photo and a phone screenshot.
func BenchmarkImage(b *testing.B) {
	for name, file := range map[string][]byte{
		"photo":      insert(asJPEG(b, quarters(4032, 3024, upright)), 2, segment(markExif, exifPrefix+string(exif(6)))),
		"screenshot": asPNG(b, quarters(1170, 2532, upright)),
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(file)))
			start := processorTime(b)
			for b.Loop() {
				_, err := new(Cleaner).Image(b.Context(), io.Discard, bytes.NewReader(file), int64(len(file)))
				must(b, err)
			}
			b.ReportMetric(float64((processorTime(b)-start).Milliseconds())/float64(b.N), "cpu-ms/op")
		})
	}
}

// BenchmarkShrink compares shrink with the scaler of x/image.
func BenchmarkShrink(b *testing.B) {
	m := image.NewYCbCr(image.Rect(0, 0, 4032, 3024), image.YCbCrSubsampleRatio420)
	to := image.NewRGBA(image.Rect(0, 0, 1280, 960))
	part := image.Rect(0, 0, 2048, 1536)
	for name, f := range map[string]func(){
		"shrink/4032": func() { shrink(m, m.Rect, MediumSide, always) },
		"scaler/4032": func() { draw.CatmullRom.Scale(to, to.Rect, m, m.Rect, draw.Src, nil) },
		"shrink/2048": func() { shrink(m, part, MediumSide, always) },
		"scaler/2048": func() { draw.CatmullRom.Scale(to, to.Rect, m, part, draw.Src, nil) },
	} {
		b.Run(name, func(b *testing.B) {
			start := processorTime(b)
			for b.Loop() {
				f()
			}
			b.ReportMetric(float64((processorTime(b)-start).Milliseconds())/float64(b.N), "cpu-ms/op")
		})
	}
}

func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestScheduler_OrdinaryImageWaitsForOneCostlyImage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{Cores: 1}
		order := make(chan bool, 11)
		for i := range cap(order) {
			go func() {
				turn, err := c.newLease(t.Context(), 1, i < 10)
				must(t, err)
				order <- i < 10
				time.Sleep(time.Second)
				turn.release()
			}()
			synctest.Wait()
		}
		if first, second := <-order, <-order; !first || second {
			t.Errorf("the first two were costly: %t, %t; want the usual one second", first, second)
		}
		time.Sleep(time.Minute)
	})
}

func TestScheduler_WaitingImageHoldsNoProfile(t *testing.T) {
	large := make([]byte, maxProfileBytes)
	for _, file := range [][]byte{
		insert(asPNG(t, quarters(96, 64, upright)), pngHeadBytes, chunk("iCCP", "a\x00\x00"+string(deflate(t, large)))),
		asWebP(webpHeader(webpHasProfile, 96, 64), riff("ICCP", large), sample(t, "lossless.webp")[12:]),
	} {
		var err error
		in := &source{ctx: t.Context(), r: bytes.NewReader(file), size: int64(len(file))}
		if used := allocated(func() { _, err = parseImage(in) }); used > 256<<10 || err != nil {
			t.Errorf("%s: %d KiB were allocated before its turn (%v), want only buffers", formatOf(file), used>>10, err)
		}
		clean(t, file)
	}
}

// A server with 512 MiB of memory has 128 MiB for image processing.
func TestScheduler_SmallServerAcceptsOrdinaryPhotos(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for long := MediumSide; long <= 4096; long += 32 {
		for _, size := range []image.Point{{long, long}, {long, long * 3 / 4}, {long * 9 / 16, long}} {
			if need := int64(size.X*size.Y)*3/2 + thumbnailMemory(size); need > 128<<20 {
				t.Fatalf("a JPEG of %v needs %d MiB", size, need>>20)
			}
		}
	}
	got, err := tryClean(t, &Cleaner{MemoryBytes: 128 << 20}, asJPEG(t, quarters(2400, 1800, upright)))
	must(t, err)
	wantQuarters(t, decode(t, got.medium), MediumSide, 960, upright)
}
