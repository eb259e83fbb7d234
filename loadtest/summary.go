package loadtest

import (
	"math"
	"os"
	"slices"

	"kith.example/internal/config"
	"kith.example/loadtest/machine"
	"kith.example/loadtest/result"
)

// A summary aggregates the samples within the measurement phase, by series name.
type summary struct {
	sums    map[string]float64
	weights map[string]float64
	peaks   map[string]float64
}

func summarize(r result.Record) summary {
	measured := func(from, to float64) bool {
		return slices.ContainsFunc(r.Phases, func(p result.Phase) bool { return p.Name == result.Measuring && p.From <= from && to <= p.To })
	}
	all := summary{sums: map[string]float64{}, weights: map[string]float64{}, peaks: map[string]float64{}}
	fsyncsAt := map[float64]float64{}
	for _, s := range r.Series { // fsync_rate precedes fsync_time, which is weighted by it.
		for i, p := range s.Points {
			if i == 0 || !measured(s.Points[i-1][0], p[0]) {
				continue
			}
			weight := p[0] - s.Points[i-1][0]
			switch s.Name {
			case "fsync_rate":
				fsyncsAt[p[0]] = p[1] * weight
			case "fsync_time":
				weight = fsyncsAt[p[0]]
			}
			all.sums[s.Name] += p[1] * weight
			all.weights[s.Name] += weight
			all.peaks[s.Name] = max(all.peaks[s.Name], p[1])
		}
	}
	return all
}

// mean returns NaN for a series without samples.
func (s summary) mean(name string) float64 { return s.sums[name] / s.weights[name] }

// figures returns the fsync, GC and queue metrics.
func (s summary) figures() (all result.Figures) {
	mean := func(name, label string, unit result.Unit) result.Figure {
		return result.Fact(name, label, s.mean(name), unit)
	}
	all.Row("fsyncs", mean("fsync_time", "mean latency", result.Milliseconds))
	all.Row("GC", mean("gc_rate", "collections", result.PerSecond), mean("gc_pause", "pause time per second", result.Milliseconds))
	if peak, ok := s.peaks["calls_waiting"]; ok {
		all.Row("queued calls", result.Fact("most_calls_waiting", "peak", peak, result.Things))
	}
	return all
}

// utilization relates the samples of a server with the given number of nodes to the limits of their resources.
func (s summary) utilization(cpu machine.CPUShares, nodes int) utilization {
	known := func(v float64) float64 {
		if math.IsNaN(v) || math.IsInf(v, 0) {
			return 0
		}
		return v
	}
	u := utilization{
		cpu:         cpu,
		eventLoop:   known(s.mean("load_cores")),
		fsync:       known(s.mean("fsync_rate") * s.mean("fsync_time") / 1e3 / float64(nodes)),
		descriptors: s.peaks["descriptors"] / 100,
	}
	if cpu.Server > 0 { // The memory limit of another machine is unknown.
		u.memory = known(s.peaks["memory"] / float64(config.MemoryOf(os.DirFS("/"))))
	}
	return u
}
