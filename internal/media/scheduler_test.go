package media

import (
	"bytes"
	"errors"
	"image"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"kith.example/actors/limiter"
)

// sleepIsWork is a Cleaner.workClock that lets a test simulate work by sleeping.
func sleepIsWork() time.Duration { return time.Duration(time.Now().UnixNano()) }

func TestScheduler_BusyMachineDoesNotMakePhotoCostly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{Cores: 2}
		costly, err := c.newLease(t.Context(), 1, true)
		must(t, err)
		defer costly.release()
		photo, err := c.newLease(t.Context(), 1, false)
		must(t, err)
		time.Sleep(2 * maxWork) // Simulate time in which other threads use the CPU.
		must(t, photo.yield(t.Context()))
		if heldUp := photo.release(); heldUp != 0 {
			t.Errorf("the sender is charged %v, want nothing", heldUp)
		}
	})
}

// A highly compressed image is cheap to upload but costly to decode. If it counted as an ordinary photo, a few accounts
// could keep the photo queue full.
func TestScheduler_HighlyCompressedImageIsCostly(t *testing.T) {
	file := asPNG(t, image.NewGray(image.Rect(0, 0, 1500, 1500)))
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{Cores: 2, workClock: sleepIsWork}
		turn, err := c.newLease(t.Context(), 1, true)
		must(t, err)
		defer turn.release()
		if _, err := c.Image(t.Context(), io.Discard, bytes.NewReader(file), int64(len(file))); !errors.Is(err, ErrBusy) {
			t.Errorf("%d bytes get %v, want to wait for the costly image", len(file), err)
		}
	})
}

// slowFile stands for an image whose bytes keep a decoder busy, such as a PNG with millions of empty blocks.
type slowFile struct {
	*bytes.Reader
	each time.Duration // the delay per 64 KiB
}

func (f slowFile) ReadAt(p []byte, at int64) (int, error) {
	time.Sleep(f.each * time.Duration(len(p)) / bufferBytes)
	return f.Reader.ReadAt(p, at)
}

func TestScheduler_BusyDecoderBlocksNoOther(t *testing.T) {
	noise := image.NewGray(image.Rect(0, 0, 2000, 2000))
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise.Pix) // ChaCha8.Read never fails.
	slow, small := asPNG(t, noise), asPNG(t, image.NewGray(image.Rect(0, 0, 8, 8)))
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{Cores: 1, workClock: sleepIsWork}
		walked := 66 * time.Second
		ended := make(chan error)
		go func() {
			_, err := c.Image(t.Context(), io.Discard, slowFile{bytes.NewReader(slow), time.Second}, int64(len(slow)))
			ended <- err
		}()
		time.Sleep(walked)
		began := time.Now()
		if _, err := c.Image(t.Context(), io.Discard, bytes.NewReader(small), int64(len(small))); err != nil || time.Since(began) > 2*time.Second {
			t.Errorf("a small image gets %v after %v", err, time.Since(began))
		}
		if err := <-ended; !errors.Is(err, ErrTooManyPixels) {
			t.Errorf("the slow one gets %v, want to be given up", err)
		}
	})
}

func TestScheduler_PhotoBypassesImageHoldingAllMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{Cores: 2, workClock: sleepIsWork}
		hog, err := c.newLease(t.Context(), DefaultMemoryBytes, true)
		must(t, err)
		defer hog.release()
		photo, err := c.newLease(t.Context(), 4032*3024*3/2+thumbnailMemory(image.Pt(4032, 3024)), false)
		must(t, err)
		photo.release()
	})
}

func TestScheduler_SlowImageYieldsMemory(t *testing.T) {
	photo := asJPEG(t, image.NewGray(image.Rect(0, 0, 1024, 768)))
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{MemoryBytes: 128 << 20, workClock: sleepIsWork}
		ended := make(chan error)
		hog, err := c.newLease(t.Context(), c.MemoryBytes, true)
		must(t, err)
		go func() {
			for err == nil {
				time.Sleep(slice)
				err = hog.yield(t.Context())
			}
			hog.release()
			ended <- err
		}()
		began := time.Now()
		if _, err := c.Image(t.Context(), io.Discard, bytes.NewReader(photo), int64(len(photo))); err != nil || time.Since(began) > 3*time.Second {
			t.Errorf("the photo gets %v after %v", err, time.Since(began))
		}
		if err := <-ended; !errors.Is(err, ErrBusy) {
			t.Errorf("the slow one gets %v, want to be tried again", err)
		}
	})
}

func TestScheduler_LargeImagesDoNotStarvePhotos(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{MemoryBytes: 128 << 20, workClock: sleepIsWork}
		began := time.Now()
		for range 10 {
			hog, err := c.newLease(t.Context(), c.MemoryBytes, true)
			must(t, err)
			go func() {
				defer hog.release()
				for hog.yield(t.Context()) == nil {
					time.Sleep(slice)
				}
			}()
			photo, err := c.newLease(t.Context(), 70<<20, false)
			must(t, err)
			photo.release()
		}
		if waited := time.Since(began); waited > 3*usualWork {
			t.Errorf("ten photos have waited for %v", waited)
		}
	})
}

// A JPEG scan of 50 million pixels can be as small as 60 bytes, so all scans can fit into one read buffer. Checking the
// time limit once per buffer is not enough.
func TestScheduler_ChecksMultiPassDecoderWithinBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turn, err := (&Cleaner{workClock: sleepIsWork}).newLease(t.Context(), 1, true)
		must(t, err)
		defer turn.release()
		p := &parsedImage{passes: maxScans, still: &splicedFile{}, decode: func(r io.Reader) (image.Image, error) {
			for {
				n, err := r.Read(make([]byte, 4096))
				time.Sleep(time.Duration(n) * time.Second / 60)
				if err != nil {
					return nil, err
				}
			}
		}}
		p.still.keep(0, 60*maxScans)
		in := &source{ctx: t.Context(), r: bytes.NewReader(make([]byte, 4096)), size: 4096, yield: turn.yield}
		began := time.Now()
		if _, err := p.firstFrame(in); !errors.Is(in.classifyError(err), ErrTooManyPixels) || time.Since(began) > maxWork+time.Second {
			t.Errorf("it ends with %v after %v", err, time.Since(began))
		}
	})
}

// A 36-byte WebP can take seconds to decode. The decoder reads no input during that time, so it cannot yield.
func TestScheduler_CompensatesPhotosForUnsharedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cleaner{Cores: 1, workClock: sleepIsWork}
		began := time.Now()
		var heldUp atomic.Int64
		for range 5 {
			go func() {
				if turn, err := c.newLease(t.Context(), 1, true); err == nil {
					time.Sleep(3 * time.Second)
					heldUp.Add(int64(turn.release()))
				}
			}()
		}
		synctest.Wait()
		photo, err := c.newLease(t.Context(), 1, false)
		must(t, err)
		for range 4 {
			time.Sleep(slice)
			must(t, photo.yield(t.Context()))
		}
		photo.release()
		if time.Since(began) > 4*time.Second {
			t.Errorf("a photo of one second has taken %v", time.Since(began))
		}
		time.Sleep(maxWait)
		if time.Duration(heldUp.Load()) != 3*time.Second {
			t.Errorf("their senders are charged %v, want the time that the photo has waited", time.Duration(heldUp.Load()))
		}
	})
}

func always() bool { return true }

// Shrinking a paletted image takes ten times as long as decoding it, so shrink must be interruptible.
func TestScheduler_ThumbnailYieldsAfterEachRow(t *testing.T) {
	m := image.NewGray(image.Rect(0, 0, 640, 640))
	asked := 0
	shrink(m, m.Rect, SmallSide, func() bool {
		asked++
		return asked < 100
	})
	if asked != 100 {
		t.Errorf("it has asked %d times, want to end at the hundredth", asked)
	}
}

func TestScheduler_BacklogOfOneTenantDoesNotDelayAnother(t *testing.T) {
	for _, costly := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			c := &Cleaner{Cores: 1, workClock: sleepIsWork}
			process := func(party limiter.Party) error {
				turn, err := c.newLease(WithParty(t.Context(), party), 70<<20, costly)
				if err == nil {
					time.Sleep(slice)
					turn.release()
				}
				return err
			}
			var backlog sync.WaitGroup
			for account := range uint64(700) {
				// Most of these requests are rejected.
				backlog.Go(func() { _ = process(limiter.Party{Tenant: 2, Account: 1 + account}) })
			}
			synctest.Wait()
			began := time.Now()
			if err := process(limiter.Party{Tenant: 1, Account: 1}); err != nil || time.Since(began) > (filesPerCore+1)*slice {
				t.Errorf("costly = %t: another tenant gets %v after %v", costly, err, time.Since(began))
			}
			backlog.Wait()
		})
	}
}
