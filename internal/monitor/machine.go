package monitor

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/procfs"
)

const idleSeconds = "kith_machine_idle_seconds_total"

// MachineCollector returns a collector for machine-wide CPU idle time. This metric shows whether slow
// commits are caused by the disk or by other programs competing for CPU.
func MachineCollector() prometheus.Collector {
	opts := prometheus.CounterOpts{Name: idleSeconds, Help: "Total time that the machine's CPU cores spent idle or waiting for I/O."}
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
