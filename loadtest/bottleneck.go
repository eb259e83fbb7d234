package loadtest

import (
	"fmt"
	"strings"

	"kith.example/loadtest/machine"
)

const (
	// saturated is the utilization at which a resource counts as exhausted.
	saturated = 0.9
	// oneCoreMargin is how far the server's CPU usage may be from one core to suggest a single busy goroutine.
	oneCoreMargin = 0.1
)

// utilization is the use of each resource during the measurement. A zero value was not measured.
type utilization struct {
	cpu         machine.CPUShares
	eventLoop   float64 // cores used by the load generator's process, which has one event loop
	fsync       float64 // the share of the time that a node spent in fsync, averaged over the nodes
	memory      float64 // the server's peak share of the memory limit
	descriptors float64 // the peak share of the open file limit, in any node
}

// FindBottleneck names the resources that were saturated during the measurement, or says that none was. It returns ""
// if nothing was measured.
func (r *Report) FindBottleneck() string { return r.utilization.bottleneck() }

func (u utilization) bottleneck() string {
	var exhausted, spare []string
	check := func(share float64, resource, unit string) {
		text := fmt.Sprintf("%s (%.0f%% of %s)", resource, 100*share, unit)
		if share >= saturated {
			exhausted = append(exhausted, text)
		} else if share > 0 {
			spare = append(spare, text)
		}
	}
	cpu := u.cpu
	busy := cpu.Busy()
	switch most := max(cpu.Server, cpu.Load, cpu.Others); {
	case busy < saturated:
		check(busy, "this machine's CPU", "all cores")
	case most == cpu.Server:
		exhausted = append(exhausted, "the server's CPU ("+cpu.String()+")")
	case most == cpu.Load:
		exhausted = append(exhausted, "the load generator's CPU ("+cpu.String()+")")
	default:
		exhausted = append(exhausted, "CPU taken by other programs ("+cpu.String()+")")
	}
	check(u.eventLoop, "the load generator's event loop", "a core")
	check(u.fsync, "disk fsyncs", "the time")
	check(u.memory, "server memory", "the limit")
	check(u.descriptors, "server file descriptors", "the limit")

	switch {
	case exhausted != nil:
		return strings.Join(exhausted, "; ")
	case spare == nil:
		return ""
	case cpu.Server >= 1-oneCoreMargin && cpu.Server <= 1+oneCoreMargin:
		return fmt.Sprintf("possibly one goroutine: the server used %.2f of %g cores, and nothing else was saturated; check with --profile",
			cpu.Server, cpu.Cores)
	}
	text := "no measured resource was saturated: " + strings.Join(spare, ", ")
	if cpu.Server == 0 {
		text += "; the CPU of the server's machine was not measured"
	}
	return text
}
