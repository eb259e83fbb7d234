package media

import (
	"bytes"
	"errors"
	"image"
	"io"
	"testing"
	"testing/synctest"
)

// Such a file costs its sender nothing, so a few accounts could keep the queue of photos full.
func TestAFewBytesWithManyPixelsWaitWithTheCostlyPictures(t *testing.T) {
	file := asPNG(t, image.NewGray(image.Rect(0, 0, 1500, 1500)))
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{Cores: 2}
		end, err := c.take(t.Context(), 1, true)
		must(t, err)
		defer end()
		if _, err := c.Picture(t.Context(), io.Discard, bytes.NewReader(file), int64(len(file))); !errors.Is(err, ErrBusy) {
			t.Errorf("%d bytes get %v, want to wait for the costly picture", len(file), err)
		}
	})
}
