package main

import (
	"fmt"
	"slices"
	"time"
)

// A tally collects the statistics for the final summary.
type tally struct {
	began time.Time
	of    map[string][]*injection // by the fault's name

	histories             int // those that are linearizable
	sends, unknown, reads int // operations in all histories; unknown counts sends
}

const rowFormat = "%-18s %6v %10v %10v %8v %8v %12v %12v %12v\n"

func (t *tally) print(copies int) {
	fmt.Printf(rowFormat, "fault", "count", "at leader", "failovers", "median", "worst", "longest gap", "slowest ack", "disconnects")
	var all []*injection
	for _, f := range slices.Concat([]fault{{name: "split"}, {name: "split-kill"}}, faults, gatewayFaults, setFaults) {
		if injections := t.of[f.name]; injections != nil {
			printRow(f.name, injections)
			all = append(all, injections...)
		}
	}
	printRow("all", all)
	fmt.Println("Failover time is the longest gap between acks until a new leader serves. The last three columns include recovery.")
	if *setCount > 1 {
		fmt.Println("With several sets, failover time is the slowest ack instead, because the other sets keep acknowledging.")
	}
	fmt.Printf("Ran for %v; nodes fetched %d copies of the store.\n", time.Since(t.began).Round(time.Second), copies)
	fmt.Printf("Porcupine checked %d sends (%d with an unknown outcome) and %d reads, and accepted %d histories.\n", t.sends, t.unknown, t.reads, t.histories)
}

func printRow(name string, injections []*injection) {
	var atLeader, dropped uint64
	var gap, slowest time.Duration
	var failovers []time.Duration
	for _, i := range injections {
		gap = max(gap, i.gap)
		slowest = max(slowest, i.slowest)
		dropped = dropped + i.dropped
		if i.leads {
			atLeader++
		}
		if i.failover > 0 {
			failovers = append(failovers, i.failover.Round(time.Millisecond))
		}
	}
	var median, worst any = "", ""
	if n := len(failovers); n > 0 {
		slices.Sort(failovers)
		median, worst = failovers[n/2], failovers[n-1]
	}
	fmt.Printf(rowFormat, name, len(injections), atLeader, len(failovers), median, worst, gap.Round(time.Millisecond), slowest.Round(time.Millisecond), dropped)
}
