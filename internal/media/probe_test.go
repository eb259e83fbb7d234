package media

import (
	"bytes"
	"testing"
	"time"
)

func TestProbe_ReadsSizeAndDuration(t *testing.T) {
	for name, want := range map[string]Properties{
		"video.mp4":  {96, 64, time.Second},
		"video.mov":  {96, 64, time.Second},
		"voice.m4a":  {Duration: 200 * time.Millisecond},
		"voice.opus": {Duration: 200 * time.Millisecond},
		"rgb.jpg":    {},
	} {
		file := sample(t, name)
		got := Probe(bytes.NewReader(file), int64(len(file)))
		got.Duration = got.Duration.Truncate(100 * time.Millisecond)
		if got != want {
			t.Errorf("Probe(%s) = %v, want %v", name, got, want)
		}
	}
}
