package result

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// A Latency is the latency distribution of one operation during the measurement.
type Latency struct {
	Prefix    string    `json:"prefix"` // metric name prefix, such as "ack_"; empty for the main latency
	Row       string    `json:"row"`    // such as "delivery latency"
	Histogram Histogram `json:"histogram"`
}

// percentiles lists the percentiles that are reported as metrics.
var percentiles = []struct {
	name string
	of   float64
}{{"p50", 50}, {"p90", 90}, {"p95", 95}, {"p99", 99}, {"p99.9", 99.9}, {"max", 100}}

// Latency adds l's percentiles as metrics, unless its histogram is empty.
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

// A Histogram holds latencies in microseconds. The zero value is empty.
//
// Its JSON form is a list of [microseconds, count] pairs, so any tool can merge the histograms of several
// runs. HdrHistogram's own encoding is smaller, but would let an untrusted file control allocation sizes.
type Histogram struct{ *hdrhistogram.Histogram }

// longestMicros is the maximum value of a decoded or merged histogram: one hour.
const longestMicros = 3_600_000_000

// Count returns the number of samples.
func (h Histogram) Count() int64 {
	if h.Histogram == nil {
		return 0
	}
	return h.TotalCount()
}

// Millis returns the given percentile (0 to 100) in milliseconds. The histogram must not be empty.
func (h Histogram) Millis(percentile float64) float64 {
	return float64(h.ValueAtQuantile(percentile)) / 1e3
}

// Plus returns a new histogram that merges h and other.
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

// maxBucketCount limits a decoded bucket count, so that the total cannot overflow.
const maxBucketCount = 1 << 40

// UnmarshalJSON implements json.Unmarshaler.
func (h *Histogram) UnmarshalJSON(text []byte) error {
	var pairs [][2]int64
	if err := json.Unmarshal(text, &pairs); err != nil {
		return errors.New("a histogram must be a list of integer pairs")
	}
	*h = Histogram{}.Plus(Histogram{})
	for _, p := range pairs {
		if p[0] < 0 || p[1] < 1 || p[1] > maxBucketCount || h.RecordValues(p[0], p[1]) != nil {
			return fmt.Errorf("invalid histogram bucket: %d samples at %d µs", p[1], p[0])
		}
	}
	return nil
}
