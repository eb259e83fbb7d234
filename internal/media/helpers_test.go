package media

import (
	"bytes"
	"compress/zlib"
	"image"
	"image/color"
	"image/gif"
	"image/jpeg"
	"image/png"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// canary is a marker that the tests put into all metadata.
const canary = "CANARY"

// The colors of each test image's quadrants: top left, top right, bottom left, bottom right.
var (
	red, green  = color.NRGBA{255, 0, 0, 255}, color.NRGBA{0, 255, 0, 255}
	blue, white = color.NRGBA{0, 0, 255, 255}, color.NRGBA{255, 255, 255, 255}
	upright     = [4]color.NRGBA{red, green, blue, white}
	seeThrough  = [4]color.NRGBA{red, green, blue, {}}
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sample(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name)
	must(t, err)
	return b
}

// quarters draws an image with four colored quadrants. Noise makes it as hard to compress as a photo.
func quarters(width, height int, colours [4]color.NRGBA) *image.NRGBA {
	m := image.NewNRGBA(image.Rect(0, 0, width, height))
	random := rand.New(rand.NewPCG(1, 2))
	for y := range height {
		for x := range width {
			c := colours[2*x/width+2*(2*y/height)]
			grain := byte(random.Uint32() & 15)
			m.SetNRGBA(x, y, color.NRGBA{c.R ^ grain, c.G ^ grain, c.B ^ grain, c.A})
		}
	}
	return m
}

func asJPEG(t testing.TB, m image.Image) []byte {
	var b bytes.Buffer
	must(t, jpeg.Encode(&b, m, &jpeg.Options{Quality: 92}))
	return b.Bytes()
}

func asPNG(t testing.TB, m image.Image) []byte {
	var b bytes.Buffer
	must(t, (&png.Encoder{CompressionLevel: png.BestSpeed}).Encode(&b, m))
	return b.Bytes()
}

// asGIF returns a GIF of 96 × 64 pixels with one frame for each rectangle.
func asGIF(t testing.TB, frames ...image.Rectangle) []byte {
	palette := color.Palette{red, green, blue, white}
	g := &gif.GIF{LoopCount: 3, Config: image.Config{Width: 96, Height: 64, ColorModel: palette}}
	for i, r := range frames {
		m := image.NewPaletted(r, palette)
		for y := r.Min.Y; y < r.Max.Y; y++ {
			for x := r.Min.X; x < r.Max.X; x++ {
				m.SetColorIndex(x, y, byte(x/48+2*(y/32)+i)%4)
			}
		}
		g.Image = append(g.Image, m)
		g.Delay = append(g.Delay, 10+i)
	}
	var b bytes.Buffer
	must(t, gif.EncodeAll(&b, g))
	return b.Bytes()
}

var screen = image.Rect(0, 0, 96, 64)

// exif returns Exif data as a phone writes it: a maker, an orientation, and a directory for GPS.
func exif(orientation int) []byte {
	return []byte("II*\x00\x08\x00\x00\x00" + "\x03\x00" +
		"\x0f\x01\x02\x00\x07\x00\x00\x00\x44\x00\x00\x00" +
		"\x12\x01\x03\x00\x01\x00\x00\x00" + string(rune(orientation)) + "\x00\x00\x00" +
		"\x25\x88\x04\x00\x01\x00\x00\x00\x32\x00\x00\x00" + "\x00\x00\x00\x00" +
		"\x01\x00" + "\x1c\x00\x07\x00\x06\x00\x00\x00\x44\x00\x00\x00" + "\x00\x00\x00\x00" + canary + "\x00")
}

// profile is a fake ICC color profile: a plausible header followed by filler.
var profile = []byte("\x00\x00\x00\x41appl\x04\x00\x00\x00mntrRGB XYZ " + strings.Repeat("p", 41))

func deflate(t testing.TB, data []byte) []byte {
	var b bytes.Buffer
	w := zlib.NewWriter(&b)
	_, err := w.Write(data)
	must(t, err)
	must(t, w.Close())
	return b.Bytes()
}

func insert(file []byte, at int, parts ...[]byte) []byte {
	return slices.Concat(file[:at], slices.Concat(parts...), file[at:])
}

func patch(file []byte, at int, text string) []byte {
	return slices.Concat(file[:at], []byte(text), file[at+len(text):])
}

func segment(marker byte, text string) []byte { return jpegSegment(marker, []byte(text)) }

func chunk(name, text string) []byte { return pngChunk(name, []byte(text)) }

func riff(name string, parts ...[]byte) []byte {
	data := slices.Concat(parts...)
	return slices.Concat(riffHeader(name, int64(len(data))), data, make([]byte, len(data)&1))
}

func asWebP(chunks ...[]byte) []byte { return riff("RIFF", []byte("WEBP"), slices.Concat(chunks...)) }

// withOrientation returns an image with the given Exif orientation in each format that supports one.
func withOrientation(t testing.TB, orientation int) map[string][]byte {
	m := quarters(480, 320, upright)
	return map[string][]byte{
		"jpeg": insert(asJPEG(t, m), 2, segment(markExif, exifPrefix+string(exif(orientation)))),
		"png":  insert(asPNG(t, m), pngHeadBytes, pngChunk("eXIf", exif(orientation))),
		"webp": asWebP(webpHeader(webpHasExif, 96, 64), sample(t, "lossy.webp")[12:], riff("EXIF", exif(orientation))),
	}
}

// plainAndDirty returns pairs of images: one without metadata, and a copy with every kind of metadata for its format.
func plainAndDirty(t testing.TB) map[string][2][]byte {
	const archive = "PK\x03\x04" + canary + "<script>"
	text := []byte(canary + "!") // Its length is odd.
	pairs := map[string][2][]byte{}
	for name, plain := range map[string][]byte{"jpeg": asJPEG(t, quarters(96, 64, upright)), "progressive": sample(t, "progressive.jpg"),
		"restarts": sample(t, "restarts.jpg"), "rgb": sample(t, "rgb.jpg")} {
		dirty := insert(plain, len(plain)-2, segment(markComment, canary), segment(markProfile, profilePrefix+canary))
		dirty = insert(dirty, bytes.LastIndex(dirty, []byte{0xff, markScan}), segment(markComment, canary), text, []byte{0xff, 0xff})
		dirty = insert(dirty, 2, segment(markExif, exifPrefix+string(exif(1))+string(plain)), segment(markExif, exifPrefix+string(exif(6))),
			segment(markExif, "http://ns.adobe.com/xap/1.0/\x00"+canary), segment(0xed, "Photoshop 3.0\x00"+canary),
			segment(markProfile, "MPF\x00"+canary), segment(markJFIF, "JFXX\x00"+canary), segment(0xeb, "JP"+canary))
		if at := bytes.Index(dirty[len(dirty)-len(plain)-200:], []byte("JFIF\x00")); at >= 0 {
			at += len(dirty) - len(plain) - 200
			dirty = insert(patch(patch(dirty, at-2, "\x00\x16"), at+12, "\x02\x01"), at+14, []byte(canary))
		}
		pairs[name] = [2][]byte{plain, slices.Concat(dirty, plain, []byte(archive))}
	}
	for name, plain := range map[string][]byte{"png": asPNG(t, quarters(96, 64, upright)), "apng": sample(t, "animated.png")} {
		dirty := insert(plain, len(plain)-12, chunk("iTXt", "XML:com.adobe.xmp\x00"+canary), chunk("tIME", canary+"!"))
		dirty = insert(dirty, pngHeadBytes, pngChunk("eXIf", exif(1)), chunk("tEXt", canary), chunk("caBX", canary),
			chunk("gAMA", canary), chunk("iCCP", canary+"\x00\x00broken"), chunk("zTXt", canary+"\x00\x00"+string(deflate(t, make([]byte, 8<<20)))))
		pairs[name] = [2][]byte{plain, append(dirty, archive...)}
	}
	plain := asGIF(t, screen, image.Rect(8, 8, 20, 20))
	dirty := insert(plain, len(plain)-1, []byte("\x21\xfe\x06"+canary+"\x06"+canary+"\x00\x00\x21\xfe\x00"))
	dirty = insert(dirty, 13+12, []byte("\x21\xff\x0bXMP DataXMP\x06"+canary+"\x00"), []byte("\x21\xff\x0bNETSCAPE2.0\x06"+canary+"\x00"),
		[]byte("\x21\xf9\x04\x00\x01\x00\x00\x00"+"\x21\x01\x0c"+canary+canary+"\x00"))
	pairs["gif"] = [2][]byte{plain, append(dirty, archive...)}
	for _, name := range []string{"lossy.webp", "lossless.webp", "transparent.webp", "animated.webp"} {
		plain := sample(t, name)
		chunks := plain[12:]
		if hasAt(chunks, 0, "VP8X") {
			chunks = patch(chunks, 8, string(rune(chunks[8]|webpHasExif|1<<2)))
		}
		if at := bytes.LastIndex(chunks, []byte("ANMF")); at >= 0 {
			chunks = slices.Concat(chunks[:at], riff("ANMF", chunks[at+8:], riff("note", text)))
		}
		pairs[name] = [2][]byte{plain, append(asWebP(chunks, riff("EXIF", exif(1)), riff("XMP ", text), riff("C2PA", text)), archive...)}
	}
	return pairs
}
