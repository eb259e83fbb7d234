package monitor

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/procfs"
)

const idleSeconds = "kith_machine_idle_seconds_total"

// MachineCollector returns the metric that tells a slow disk from a machine that other programs keep busy. Commits
// take longer in both cases.
func MachineCollector() prometheus.Collector {
	opts := prometheus.CounterOpts{Name: idleSeconds, Help: "Time for which the cores of the machine had nothing to do, or waited for a disk."}
	return prometheus.NewCounterFunc(opts, func() float64 {
		proc, err := procfs.NewDefaultFS()
		if err != nil {
			return math.NaN()
		}
		stat, err := proc.Stat()
		if err != nil {
			return math.NaN()
		}
		return stat.CPUTotal.Idle + stat.CPUTotal.Iowait
	})
}
