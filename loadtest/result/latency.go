package result

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// A Latency is all times that one kind of thing has taken during the measurement.
type Latency struct {
	Prefix    string    `json:"prefix"` // of the names of its figures, such as "ack_" for ack_p99; empty for the load's main one
	Row       string    `json:"row"`    // such as "delivered after"
	Histogram Histogram `json:"histogram"`
}

// percentiles are those that become figures.
var percentiles = []struct {
	name string
	of   float64
}{{"p50", 50}, {"p90", 90}, {"p95", 95}, {"p99", 99}, {"p99.9", 99.9}, {"max", 100}}

// Latency adds the percentiles of a latency, unless it has no times.
func (all *Figures) Latency(l Latency) {
	if l.Histogram.Count() == 0 {
		return
	}
	for _, p := range percentiles {
		f := Cost(l.Prefix+p.name, p.name, l.Histogram.Millis(p.of), Milliseconds)
		if f.Name == "p99" {
			f = f.AsHeadline(l.Row + ", p99")
		}
		all.Row(l.Row, f)
	}
}

// A Histogram has times in microseconds. The zero value has none.
//
// In JSON it is a list of pairs: a time, and how often it was taken. So any program can add up those of several runs, which percentiles do
// not allow. The library's own encoding is smaller, but it takes the sizes of what it allocates from the file.
type Histogram struct{ *hdrhistogram.Histogram }

// longestMicros is the longest time in a histogram that was read or merged: an hour.
const longestMicros = 3_600_000_000

// Count returns the number of times.
func (h Histogram) Count() int64 {
	if h.Histogram == nil {
		return 0
	}
	return h.TotalCount()
}

// Millis returns a percentile, from 0 to 100, in milliseconds. The histogram must have times.
func (h Histogram) Millis(percentile float64) float64 {
	return float64(h.ValueAtQuantile(percentile)) / 1e3
}

// Plus returns a new histogram with the times of both.
func (h Histogram) Plus(other Histogram) Histogram {
	sum := hdrhistogram.New(1, longestMicros, 3)
	for _, part := range []Histogram{h, other} {
		if part.Count() > 0 {
			sum.Merge(part.Histogram)
		}
	}
	return Histogram{sum}
}

// MarshalJSON implements json.Marshaler.
func (h Histogram) MarshalJSON() ([]byte, error) {
	pairs := [][2]int64{}
	if h.Count() > 0 {
		for _, bar := range h.Distribution() {
			if bar.Count > 0 {
				pairs = append(pairs, [2]int64{bar.To, bar.Count})
			}
		}
	}
	return json.Marshal(pairs)
}

// mostOfOneTime bounds a count in a file, so that the sum of all cannot overflow.
const mostOfOneTime = 1 << 40

// UnmarshalJSON implements json.Unmarshaler.
func (h *Histogram) UnmarshalJSON(text []byte) error {
	var pairs [][2]int64
	if err := json.Unmarshal(text, &pairs); err != nil {
		return errors.New("a histogram is no list of pairs of whole numbers")
	}
	*h = Histogram{}.Plus(Histogram{})
	for _, p := range pairs {
		if p[0] < 0 || p[1] < 1 || p[1] > mostOfOneTime || h.RecordValues(p[0], p[1]) != nil {
			return fmt.Errorf("a histogram has %d times of %d µs", p[1], p[0])
		}
	}
	return nil
}
