package simclient

import (
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// windowSeconds is the length of a SlidingWindow.
const windowSeconds = 10

// A SlidingWindow finds the highest p99 latency of any 10 seconds. It advances in steps of one second.
type SlidingWindow struct {
	seconds *hdrhistogram.WindowedHistogram
	start   int64 // in nanoseconds
	elapsed int64 // completed seconds
	worst   int64 // in microseconds
}

// NewSlidingWindow returns a window that starts at now, in nanoseconds. Its precision is only 1%, because the
// event loop merges its histograms every second.
func NewSlidingWindow(now int64) *SlidingWindow {
	return &SlidingWindow{seconds: hdrhistogram.NewWindowed(windowSeconds, 1, time.Minute.Microseconds(), 2), start: now}
}

// Record adds a latency that ended at now. Both are in nanoseconds. It does nothing if w is nil.
func (w *SlidingWindow) Record(now, latency int64) {
	if w == nil {
		return
	}
	for w.elapsed < (now-w.start)/int64(time.Second) {
		w.elapsed++
		if w.elapsed >= windowSeconds {
			w.worst = w.WorstP99()
		}
		w.seconds.Rotate()
	}
	Record(w.seconds.Current, latency)
}

// WorstP99 returns the highest p99 in microseconds, including the current window, or 0 without samples.
func (w *SlidingWindow) WorstP99() int64 { return max(w.worst, w.seconds.Merge().ValueAtQuantile(99)) }
