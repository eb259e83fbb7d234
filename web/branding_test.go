package web

import (
	"bytes"
	"image"
	"image/png"
	"io/fs"
	"strings"
	"testing"
)

func blankPNG(t *testing.T, width, height int) []byte {
	var b bytes.Buffer
	if err := png.Encode(&b, image.NewGray(image.Rect(0, 0, width, height))); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestBrand_ReplacesNameAndIcon(t *testing.T) {
	branded, err := Brand("Tom & <Co>", blankPNG(t, 192, 192))
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{pageFile: "<title>Tom &amp; &lt;Co&gt;</title>", manifestFile: `"sizes":"192x192"`} {
		data, err := fs.ReadFile(branded.Files, file)
		if err != nil {
			t.Fatal(err)
		}
		got := string(data)
		if !strings.Contains(got, want) || strings.Contains(got, "Kith") || strings.Contains(got, "kith.svg") {
			t.Errorf("%s = %s, want %s and neither Kith's name nor its icon", file, got, want)
		}
	}
}

func TestBrand_RejectsUnusableIcons(t *testing.T) {
	for name, icon := range map[string][]byte{
		"empty":      {},
		"not a PNG":  []byte(Logo),
		"small":      blankPNG(t, 64, 64),
		"not square": blankPNG(t, 512, 256),
		"large":      append(blankPNG(t, 192, 192), make([]byte, maxIconBytes)...),
	} {
		if _, err := Brand("", icon); err == nil {
			t.Errorf("Brand accepted an icon that is %s", name)
		}
	}
}
