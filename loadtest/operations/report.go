package operations

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"kith.example/loadtest/result"
)

// maxGrowth is the highest growth that is not a gap. It leaves room for noise, caches and logarithmic lookups.
var maxGrowth = map[Growth]float64{Flat: 2, Linear: 1.5 * factor}

// A Report holds the results of the operations workload.
type Report struct {
	Operations []Timing `json:"operations"`        // worst first
	Skipped    []string `json:"skipped,omitempty"` // operations and fixtures that need a method that the server lacks
}

// A Timing is the server's cost of one operation, at the usual and the large size.
type Timing struct {
	Name   string     `json:"name"`
	Sizes  [2]int     `json:"sizes"`
	CPUMs  [2]float64 `json:"cpu_ms"`
	Growth float64    `json:"growth"`
	Needs  Growth     `json:"needs"`
	Gap    bool       `json:"gap"` // it grows more than it needs to
}

func newTiming(name string, needs Growth, sizes [2]int, cpu [2]time.Duration) Timing {
	growth := float64(cpu[1]) / float64(cpu[0])
	return Timing{
		Name:   name,
		Sizes:  sizes,
		CPUMs:  [2]float64{1e3 * cpu[0].Seconds(), 1e3 * cpu[1].Seconds()},
		Growth: growth,
		Needs:  needs,
		Gap:    growth > maxGrowth[needs],
	}
}

// Checked implements loadtest.Details.
func (*Report) Checked() string { return "Every operation succeeded, and returned the expected items." }

// Figures implements loadtest.Details.
func (r *Report) Figures(all *result.Figures) {
	gaps := 0
	for _, t := range r.Operations {
		if t.Gap {
			gaps++
		}
	}
	all.Row("operations", result.Count("operations", "timed", len(r.Operations)),
		result.Cost("gaps", "gaps", float64(gaps), result.Things).AsHeadline("operations that grow too much"))
	for _, t := range r.Operations {
		name := strings.NewReplacer(": ", "_", ".", "_", " ", "_").Replace(strings.ToLower(t.Name))
		row := t.Name
		if t.Gap {
			row = "GAP " + row
		}
		all.Row(row,
			result.Cost(name+"_usual", fmt.Sprintf("at %d:", t.Sizes[0]), t.CPUMs[0], result.Milliseconds),
			result.Cost(name+"_large", fmt.Sprintf("at %d:", t.Sizes[1]), t.CPUMs[1], result.Milliseconds),
			result.Cost(name+"_growth", fmt.Sprintf("needs %s, grows", t.Needs), t.Growth, result.Times))
	}
}

// sort orders the operations by how far their growth exceeds what is allowed.
func (r *Report) sort() {
	slices.SortStableFunc(r.Operations, func(a, b Timing) int {
		return cmp.Compare(b.Growth/maxGrowth[b.Needs], a.Growth/maxGrowth[a.Needs])
	})
}

func (r *Report) warnings() []string {
	if len(r.Skipped) == 0 {
		return nil
	}
	return []string{"The server lacks a method for " + strings.Join(r.Skipped, ", ") + "."}
}
