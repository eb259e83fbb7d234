package media

import (
	"bytes"
	"errors"
	"strings"
	"testing"
)

// pixels stands for the image or audio data that cleaning must keep.
const pixels = "PIXELS"

func wantOnlyPixels(t *testing.T, name, file string) {
	t.Helper()
	got, err := cleanVideo(t, []byte(file))
	if err != nil || bytes.Contains(got, []byte(canary)) || bytes.Count(got, []byte(pixels)) != strings.Count(file, pixels) {
		t.Errorf("%s: got %q (%v), want all pixels and no metadata", name, got, err)
	}
}

// itemBox returns a meta box. Item 1 is an image at offset 24. Item 2 has a type, a construction method, and extents of 6 bytes.
func itemBox(itemType string, method int, offsets []int, more ...string) string {
	iloc := numbers(1<<24, 0x4400<<16|2, 1<<16, 1, 24, len(pixels), 2<<16|method, len(offsets))
	for _, offset := range offsets {
		iloc += numbers(offset, len(canary))
	}
	entry := func(id int, itemType string) string {
		return atom("infe", numbers(2<<24, id<<16), itemType, canary, "\x00")
	}
	return atom("meta", numbers(0), atom("pitm", numbers(1<<24, 1)), atom("iloc", iloc),
		atom("iinf", numbers(1<<24, 2), entry(1, "hvc1"), entry(2, itemType)), strings.Join(more, ""))
}

var heifHead = atom("ftyp", "heic", numbers(0)) + atom("mdat", pixels, canary, canary)

func TestHEIF_KeepsOnlyImages(t *testing.T) {
	both := []int{36, 30}
	still := itemBox("Exif", 0, both)
	video := fileType + atom("moov", track("vide")) + atom("mdat", canary)
	frames := track("pict", atom("stco", numbers(0, 1, 24)), atom("stsc", numbers(0, 1, 1, 1, 1)), atom("stsz", numbers(0, 6, 1)))
	for name, rest := range map[string]string{
		"Exif in two extents": still,
		"XMP":                 itemBox("mime", 0, both),
		"a JPEG thumbnail":    itemBox("jpeg", 0, both),
		"unreferenced data":   itemBox("Exif", 0, nil),
		"Exif in idat":        itemBox("Exif", 1, []int{0}, atom("idat", canary)),
		"a grid in idat":      itemBox("grid", 1, []int{6}, atom("idat", canary, pixels)),
		"descriptions":        itemBox("Exif", 0, both, atom("xml ", canary), atom("iprp", atom("ipco", atom("udes", canary), atom("hvcC", pixels)))),
		"a motion photo":      still + atom("mpvd", video),
		"an appended video":   still + video,
		"a sequence":          still + atom("moov", frames, atom("udta", canary)),
		"Exif of a track":     atom("moov", atom("trak", frames[8:], still)),
	} {
		wantOnlyPixels(t, name, heifHead+rest)
	}
	shared := strings.ReplaceAll(itemBox("Exif", 0, []int{30}), numbers(30, 6), numbers(30, 6000))
	wantOnlyPixels(t, "Exif shared with a track",
		heifHead[:16]+atom("mdat", pixels, strings.Repeat(canary, 1000))+shared+atom("moov", atom("trak", frames[8:], shared)))
}

func TestHEIF_RejectsUnknownLayouts(t *testing.T) {
	for name, rest := range map[string]string{
		"no items":                atom("mini", canary),
		"an item in an item":      itemBox("Exif", 2, []int{0}),
		"an image beyond mdat":    itemBox("hvc1", 0, []int{40}),
		"a JPEG as primary image": strings.Replace(itemBox("hvc1", 0, nil), "hvc1", "jpeg", 1),
	} {
		if _, err := cleanVideo(t, []byte(heifHead+rest)); !errors.Is(err, ErrUncleanable) {
			t.Errorf("%s: error = %v, want ErrUncleanable", name, err)
		}
	}
}
