package media

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func sniff(file []byte) (Kind, string) { return Sniff(bytes.NewReader(file), int64(len(file))) }

func TestSniff_RecognizesOnlySafeTypes(t *testing.T) {
	video := sample(t, "video.mp4")
	for _, c := range []struct {
		name string // the sample to load if file is nil
		file []byte
		kind Kind
		mime string
	}{
		{"progressive.jpg", nil, Image, "image/jpeg"},
		{"animated.png", nil, Image, "image/png"},
		{"a GIF", asGIF(t, screen), Image, "image/gif"},
		{"animated.webp", nil, Image, "image/webp"},
		{"video.mp4", nil, Video, "video/mp4"},
		{"video.mov", nil, Video, "video/quicktime"},
		{"video.webm", nil, Video, "video/webm"},
		{"voice.webm", nil, Sound, "audio/webm"},
		{"voice.m4a", nil, Sound, "audio/mp4"},
		{"fragments.mp4", nil, Sound, "audio/mp4"},
		{"voice.opus", nil, Sound, "audio/ogg"},
		{"voice.mp3", nil, Sound, "audio/mpeg"},
		{"untagged.mp3", nil, Sound, "audio/mpeg"},
		{"voice.wav", nil, Sound, "audio/wav"},
		{"voice.flac", nil, Sound, "audio/flac"},
		{"voice.aac", nil, Sound, "audio/aac"},
		{"ADTS after an ID3 tag", append([]byte("ID3\x04\x00\x00\x00\x00\x00\x01\x00"), sample(t, "voice.aac")...), Sound, "audio/aac"},
		{"3GP", patch(video, 8, "3gp4"), Video, "video/mp4"},
		{"QuickTime without ftyp", []byte(atom("mdat", "frame") + atom("moov", track("vide"))), Video, "video/quicktime"},

		{"still.avif", nil, DownloadOnly, ""},
		{"video.mkv", nil, DownloadOnly, ""},
		{"HEIC with a track", patch(video, 8, "heic"), DownloadOnly, ""},
		{"AVIF that calls itself MP4 first", patch(video, 20, "avis"), DownloadOnly, ""},
		{"an MP4 without tracks", video[:len(video)/2], Uncleanable, ""},
		{"nothing", []byte{}, Document, ""},
		{"SVG", []byte(`<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>`), Document, ""},
		{"HTML", []byte("<!doctype html>"), Document, ""},
		{"HTML that begins like MP4", []byte("<!--ftypisom--><script>alert(1)</script>"), Document, ""},
		{"HTML with a tag of MP3", []byte("ID3\x04\x00\x00\x00\x00\x00\x00<script>alert(1)</script>"), Document, ""},
		{"UTF-16", []byte("\xff\xfe" + strings.Repeat("a\x00", 2000)), Document, ""},
		{"one header of MP3", []byte("\xff\xfb\x90\x00" + strings.Repeat("a", 2000)), Document, ""},
		{"Ogg with a video", bytes.Replace(sample(t, "voice.opus"), []byte("OpusHead"), []byte("\x80theora\x03"), 1), Uncleanable, ""},
		{"AVI", []byte("RIFF\x00\x00\x00\x00AVI LIST\x00"), Uncleanable, ""},
		{"TIFF or DNG", exif(1), Uncleanable, ""},
		{"CR3", patch(video, 8, "crx "), Uncleanable, ""},
		{"RAF", []byte("FUJIFILMCCD-RAW 0201"), Uncleanable, ""},
		{"a JPEG XL container", []byte(atom("JXL ", "\r\n\x87\n")), Uncleanable, ""},
		{"a JPEG XL codestream", []byte("\xff\x0a\x00\x00"), Document, ""},
		{"AVCHD", []byte(strings.Repeat(zeros(4)+"\x47"+zeros(187), 6)), Uncleanable, ""},
		{"one header of ADTS", append(sample(t, "voice.aac")[:7], zeros(500)...), Document, ""},
		{"PDF", []byte("%PDF-1.7\n"), Document, ""},
	} {
		if c.file == nil {
			c.file = sample(t, c.name)
		}
		if c.mime == "" {
			c.mime = "application/octet-stream"
		}
		if kind, mime := sniff(c.file); kind != c.kind || mime != c.mime {
			t.Errorf("%s is %d %s, want %d %s", c.name, kind, mime, c.kind, c.mime)
		}
	}
}

// cleanVideo returns the cleaned file. It checks that cleaning keeps the size, leaves a rejected file unchanged, and is
// idempotent.
func cleanVideo(t testing.TB, file []byte) ([]byte, error) {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "video"))
	must(t, err)
	defer f.Close()
	_, err = f.Write(file)
	must(t, err)
	_, refusal := new(Cleaner).InPlace(context.Background(), f)
	got, err := os.ReadFile(f.Name())
	must(t, err)
	if len(got) != len(file) || refusal != nil && (!errors.Is(refusal, ErrUncleanable) || !bytes.Equal(got, file)) {
		t.Errorf("%d bytes became %d with the error %v, want the same size, and no change after an error", len(file), len(got), refusal)
	}
	// A second call must not even try to write.
	readOnly, err := os.Open(f.Name())
	must(t, err)
	defer readOnly.Close()
	if _, err := new(Cleaner).InPlace(context.Background(), readOnly); refusal == nil && err != nil {
		t.Errorf("the second call gives %v", err)
	}
	return got, refusal
}

func content(file []byte, path ...string) []byte {
	b := newBoxReader(bytes.NewReader(file), int64(len(file)), maxBoxes, 0).find(mp4Box{end: int64(len(file))}, path...)
	return file[b.body:b.end]
}

func TestVideo_StripsLocationAndTimeKeepsSamples(t *testing.T) {
	const recorded = "\xda\x5b\xde\x1a" // in seconds since 1904
	for _, name := range []string{"video.mp4", "video.mov", "voice.m4a", "fragments.mp4"} {
		file := sample(t, name)
		got, err := cleanVideo(t, file)
		must(t, err)
		place := "loci"
		if name == "video.mov" {
			place = "+48.8584"
		}
		for _, secret := range []string{canary, place, recorded} {
			if before, after := bytes.Contains(file, []byte(secret)), bytes.Contains(got, []byte(secret)); !before || after {
				t.Errorf("%s has %q before: %t, after: %t", name, secret, before, after)
			}
		}
		for _, path := range [][]string{{"mdat"}, {"moov", "trak", "mdia", "minf", "stbl"}, {"moov", "trak", "edts"}, {"moof"}} {
			if !bytes.Equal(content(got, path...), content(file, path...)) {
				t.Errorf("%s: %v has changed", name, path)
			}
		}
		if header := []string{"moov", "trak", "tkhd"}; !bytes.Equal(content(got, header...)[12:], content(file, header...)[12:]) {
			t.Errorf("%s: the size or the rotation has changed", name)
		}
	}
}

func atom(name string, parts ...string) string {
	body := strings.Join(parts, "")
	return numbers(8+len(body)) + name + body
}

func numbers(list ...int) string {
	var b []byte
	for _, n := range list {
		b = big.AppendUint32(b, uint32(n))
	}
	return string(b)
}

func zeros(n int) string { return strings.Repeat("\x00", n) }

func track(handler string, table ...string) string {
	return atom("trak", atom("mdia", atom("hdlr", numbers(0, 0), handler, numbers(0, 0, 0)), atom("minf", atom("stbl", table...))))
}

// fileType has 16 bytes, so the content of an mdat after it starts at 24.
var fileType = atom("ftyp", "mp42", numbers(0))

func TestVideo_BlanksAllButPlaybackData(t *testing.T) {
	const blank = "\x00\x00\x00\x00\x00\x00"
	movie, free := atom("moov", track("vide")), atom("free", blank)
	oneEach := atom("stsc", numbers(0, 1, 1, 1, 1))
	listed := atom(
		"moov",
		track(
			"meta",
			atom("stco", numbers(0, 3, 25, 38, 45)),
			atom("stsc", numbers(0, 2, 1, 2, 1, 2, 1, 1)),
			atom("stsz", numbers(0, 0, 4, 5, 7, 6, 6)),
		),
	)
	fixed := atom("moov", track("camm", atom("co64", numbers(0, 1, 0, 25)), oneEach, atom("stsz", numbers(0, 6, 1))))
	astray := atom("moov", track("meta", atom("stco", numbers(0, 3, 0, 25, 1<<30)), oneEach, atom("stsz", numbers(0, 1000, 3))))
	for name, c := range map[string][2]string{
		"XMP and what makers invent": {atom("uuid", canary) + movie + atom("sefd", canary), free + movie + free},
		"old metadata in free space": {movie + atom("skip", canary), movie + free},
		"deep inside": {
			atom("moov", atom("meta", canary), atom("trak", atom("udta", canary), atom("mdia", atom("minf", atom("uuid", canary))))) +
				atom("moof", atom("traf", atom("udta", canary))),
			atom("moov", free, atom("trak", free, atom("mdia", atom("minf", free)))) + atom("moof", atom("traf", free))},
		"a size of 64 bits":     {movie + numbers(1) + "meta" + numbers(0, 22) + canary, movie + numbers(1) + "free" + numbers(0, 22) + blank},
		"a box up to the end":   {movie + numbers(0) + "meta" + canary, movie + numbers(0) + "free" + blank},
		"times of 64 bits":      {atom("moov", atom("mvhd", numbers(1<<24, 1, 2, 3, 4, 600))), atom("moov", atom("mvhd", numbers(1<<24, 0, 0, 0, 0, 600)))},
		"an appended archive":   {movie + "PK\x03\x04abcd" + canary, movie + numbers(0) + "free" + blank},
		"a short trailer":       {movie + canary, movie + blank},
		"an interrupted call":   {movie + "PK\x03\x04free" + canary, movie + numbers(0) + "free" + blank},
		"a cut recording stays": {movie + numbers(1000) + "mdat" + "frames", movie + numbers(1000) + "mdat" + "frames"},
		"a track of places": {
			atom("mdat", "a", canary, canary, "b", canary, "c", canary, "d") + listed,
			atom("mdat", "a", blank, blank, "b", blank, "c", blank, "d") + listed,
		},
		"one with fixed sizes":   {atom("mdat", "a", canary, "b") + fixed, atom("mdat", "a", blank, "b") + fixed},
		"one that points astray": {atom("mdat", "a", canary) + astray, atom("mdat", "a", blank) + astray},
	} {
		if got, err := cleanVideo(t, []byte(fileType+c[0])); err != nil || string(got) != fileType+c[1] {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, fileType+c[1])
		}
	}
}

func TestVideo_RejectsBrokenAndIgnoresOtherFormats(t *testing.T) {
	movie := atom("moov", atom("udta", canary))
	for name, rest := range map[string]string{
		"no tracks":           atom("udta", canary),
		"truncated":           movie[:len(movie)-1],
		"two lists of tracks": movie + movie,
		"a child too long":    atom("moov", numbers(100), "udta", canary),
		"a child too short":   atom("moov", numbers(4), "udta", canary),
		"compressed":          atom("moov", atom("cmov", canary)),
		"endless boxes":       movie + strings.Repeat(atom("free"), maxBoxes),
		"endless samples":     atom("moov", track("meta", atom("stsz", numbers(0, 1, 1<<30)))),
		"the same samples again and again": atom("mdat", strings.Repeat("a", 1000)) +
			atom("moov", track("meta", atom("stco", numbers(0, 3, 24, 24, 24)), atom("stsc", numbers(0, 1, 1, 1, 1)), atom("stsz", numbers(0, 1000, 3)))),
	} {
		if _, err := cleanVideo(t, []byte(fileType+rest)); !errors.Is(err, ErrUncleanable) {
			t.Errorf("%s: error = %v, want ErrUncleanable", name, err)
		}
	}
	for _, name := range []string{"voice.aac", "untagged.mp3", "rgb.jpg"} {
		if got, err := cleanVideo(t, sample(t, name)); err != nil || !bytes.Equal(got, sample(t, name)) {
			t.Errorf("%s has changed (%v)", name, err)
		}
	}
}

func FuzzSniffAndVideo(f *testing.F) {
	for _, name := range []string{"video.mov", "fragments.mp4", "voice.webm", "voice.opus", "voice.mp3", "gps.avif", "gps.webm", "video.mkv",
		"located/voice.aac", "located/voice.flac", "located/voice.oga", "located/voice.wav"} {
		f.Add(sample(f, name))
	}
	f.Add([]byte(fileType + atom("mdat", canary) + atom("moov", track("soun"),
		track("meta", atom("stco", numbers(0, 1, 24)), atom("stsc", numbers(0, 1, 1, 1, 1)), atom("stsz", numbers(0, 0, 1, 6))))))
	f.Fuzz(func(t *testing.T, file []byte) {
		_, before := sniff(file)
		got, _ := cleanVideo(t, file) // cleanVideo checks the error.
		if _, after := sniff(got); after != before && before != documentType {
			t.Errorf("%s has become %s", before, after)
		}
	})
}

// BenchmarkVideo shows that the samples of a video of 200 MB are not read.
func BenchmarkVideo(b *testing.B) {
	const size = 200 << 20
	f, err := os.Create(filepath.Join(b.TempDir(), "video"))
	must(b, err)
	defer f.Close()
	head := slices.Concat(sample(b, "video.mov"), []byte(numbers(0)+"mdat"))
	must(b, f.Truncate(size))
	for b.Loop() {
		_, err := f.WriteAt(head, 0)
		if kind, _ := Sniff(f, size); kind != Video {
			b.Fatal("it is no video")
		}
		must(b, err)
		_, err = new(Cleaner).InPlace(context.Background(), f)
		must(b, err)
	}
}

func TestVideo_StripsLocationFromEveryTrack(t *testing.T) {
	const place, frame = "+52.5123", "IMAGE!"
	numbered := func(id int, handler string) string {
		return atom("trak", atom("tkhd", numbers(0, 0, 0, id), zeros(68)), atom("mdia", atom("hdlr", numbers(0, 0), handler, numbers(0, 0, 0))))
	}
	// fragment returns a fragmented MP4 with one frame and two location samples. It passes tracks the offset of the
	// sample data from the start of the moof box.
	fragment := func(tracks func(data int) string) string {
		movie := atom("moov", numbered(1, "vide"), numbered(2, "meta"), atom("mvex", atom("trex", numbers(0, 2, 1, 0, 8, 0))))
		return fileType + movie + atom("moof", tracks(len(atom("moof", tracks(0)))+8)) + atom("mdat", frame, place, place)
	}
	video := func(data int) string {
		return atom("traf", atom("tfhd", numbers(0x10, 1, 8)), atom("trun", numbers(1, 1, data)))
	}
	table := atom("stco", numbers(0, 1, 32)) + atom("stsc", numbers(0, 1, 1, 1, 1)) + atom("stsz", numbers(0, 8, 1))
	for name, file := range map[string]string{
		"subtitles, as drones write them": fileType + atom("mdat", frame, place) + atom("moov", track("vide"), track("sbtl", table)),
		"before the first fragment":       fileType + atom("mdat", frame, place) + atom("moov", track("vide"), track("meta", table), atom("mvex")),
		"in a fragment, after the track before it": fragment(func(data int) string {
			return video(data) + atom("traf", atom("tfhd", numbers(0, 2)), atom("trun", numbers(0, 1)), atom("trun", numbers(0, 1)))
		}),
		"in a fragment, with an offset and sizes": fragment(func(data int) string {
			return video(data) + atom("traf", atom("tfhd", numbers(0x20000, 2)), atom("trun", numbers(0x305, 2, data+8, 0, 40, 3, 40, 13)))
		}),
	} {
		got, err := cleanVideo(t, []byte(file))
		if err != nil || bytes.Contains(got, []byte("52.5")) || !bytes.Contains(got, []byte(frame)) {
			t.Errorf("%s: %v, %q", name, err, got)
		}
	}
}

func TestVideo_BatchesIOForTinySamples(t *testing.T) {
	const samples = 100_000
	offsets := make([]int, samples)
	for i := range offsets {
		offsets[i] = 24 + 2*(i*7919%samples) // Shuffle the offsets.
	}
	movie := atom(
		"moov",
		track(
			"meta",
			atom("stco", numbers(0, samples), numbers(offsets...)),
			atom("stsc", numbers(0, 1, 1, 1, 1)),
			atom("stsz", numbers(0, 1, samples)),
		),
	)
	writes := func() (n int) {
		all, err := os.ReadFile("/proc/self/io")
		if _, count, ok := strings.Cut(string(all), "syscw:"); err == nil && ok {
			_, err = fmt.Sscan(count, &n)
		}
		if err != nil {
			t.Skip("the kernel does not count writes:", err)
		}
		return n
	}
	before := writes()
	got, err := cleanVideo(t, []byte(fileType+atom("mdat", strings.Repeat("xy", samples))+movie))
	if n := writes() - before; err != nil || n > samples/100 || string(got) != fileType+atom("mdat", strings.Repeat("\x00y", samples))+movie {
		t.Errorf("the video took %d writes (%v), or is not what it should be; want a few", n, err)
	}
}

func TestVideo_StripsNamesFromTrackDescription(t *testing.T) {
	media := func(parts ...string) string { return atom("trak", atom("mdia", parts...)) }
	hidden := atom("udta", canary)
	for name, movie := range map[string]string{
		"the name of a track":     media(atom("hdlr", numbers(0, 0), "vide", numbers(0, 0, 0), canary)),
		"the name of its handler": media(atom("minf", atom("hdlr", numbers(0, 0), "alis", numbers(0, 0, 0), canary))),
		"the path of its source":  media(atom("minf", atom("dinf", atom("dref", numbers(0, 1), atom("alis", numbers(1), canary))))),
		"beside that path":        media(atom("minf", atom("dinf", hidden))),
		"among its tables":        track("vide", hidden),
		"among its cuts":          atom("trak", atom("edts", hidden)),
		"among fragment defaults": atom("mvex", hidden),
	} {
		if got, err := cleanVideo(t, []byte(fileType+atom("moov", movie))); err != nil || bytes.Contains(got, []byte(canary)) {
			t.Errorf("%s: %v, %q", name, err, got)
		}
	}
}

func TestVideo_HandlesLocationWithCompactSizes(t *testing.T) {
	places := track("meta", atom("stco", numbers(0, 1, 24)), atom("stsc", numbers(0, 1, 1, 1, 1)), atom("stz2", numbers(0, 8, 1), "\x06"))
	if got, err := cleanVideo(t, []byte(fileType+atom("mdat", canary)+atom("moov", track("vide"), places))); !errors.Is(err, ErrUncleanable) {
		t.Errorf("error = %v with %q, want ErrUncleanable", err, got)
	}
}

func TestVideo_IgnoresHugeDeclaredCounts(t *testing.T) {
	fragment := func(run string) string {
		return atom("moov", track("meta")) + atom("moof", atom("traf", atom("trun", run)))
	}
	for name, rest := range map[string]string{
		"empty trun entries": fragment(numbers(0, 1<<22)),
		"trun sizes":         fragment(numbers(trunHasSizes, 1<<30)),
		"chunk offsets":      atom("moov", track("meta", atom("stco", numbers(0, 1<<30)))),
		"items":              atom("meta", numbers(0), atom("iinf", zeros(6)), atom("iloc", numbers(2<<24), zeros(2), numbers(1<<30))),
	} {
		var err error
		if used := allocated(func() { _, err = cleanVideo(t, []byte(fileType+rest)) }); used > 4<<20 {
			t.Errorf("%s: allocated %d KiB (%v), want only buffers", name, used>>10, err)
		}
	}
}
