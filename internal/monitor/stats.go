package monitor

import (
	"cmp"
	"math"
	"slices"
	"strings"
)

// Stats holds values derived from the metrics, by name. An unknown value is absent, not 0.
type Stats map[string]float64

// Keys of Stats. Latencies are p99 unless noted otherwise.
const (
	Connected   = "connected"
	Messages    = "messages_per_second"
	Commands    = "commands_per_second" // including tells and timers; 0 on a follower
	Refused     = "messages_refused"
	SendMs      = "send_ms"       // from a message's arrival until it is durable
	DiskMs      = "disk_ms"       // commit latency
	DiskWorstMs = "disk_worst_ms" // the slowest commit, which alone can delay most messages
	DiskHangsMs = "disk_hangs_ms" // age of the commit in progress
	Stalls      = "write_stalls"
	Waiting     = "calls_waiting"
	Overloaded  = "calls_overloaded"
	CoresUsed   = "cores_used"
	Cores       = "cores"
	CoresIdle   = "cores_idle" // machine-wide
	Memory      = "memory_bytes"
	Free        = "free_bytes"
	Stored      = "store_bytes"
	FileBytes   = "file_bytes" // size of uploaded files, on disk or in S3

	RelayCalls       = "relay_calls" // voice and video calls that use this node's relay
	RelayAllocations = "relay_allocations"
	RelayMbit        = "relay_mbit"  // per second
	RelayDrops       = "relay_drops" // packets per second
)

const (
	sendMethod    = "Messages.Send"
	commitSeconds = "kith_storage_commit_seconds"
)

// sources defines how each statistic is computed from a metric.
var sources = []struct {
	figure, metric string
	of             func(r snapshot, metric string) float64
}{
	{Connected, "kith_gateway_sessions", level},
	{Messages, socketCalls, func(r snapshot, _ string) float64 { return r.methods[sendMethod].ok / r.seconds }},
	{Refused, socketCalls, func(r snapshot, _ string) float64 { return r.methods[sendMethod].refused }},
	{SendMs, socketSeconds, func(r snapshot, _ string) float64 { return r.methods[sendMethod].took.quantileMs(.99) }},
	{DiskMs, commitSeconds, func(r snapshot, metric string) float64 { return r.histograms[metric].quantileMs(.99) }},
	{DiskWorstMs, commitSeconds, func(r snapshot, metric string) float64 { return r.histograms[metric].quantileMs(1) }},
	{DiskHangsMs, "kith_storage_commit_running_seconds", func(r snapshot, metric string) float64 { return 1000 * level(r, metric) }},
	{Stalls, "kith_storage_write_stalls_total", increase},
	{Commands, "kith_host_group_outcomes", rate},
	{Waiting, "kith_host_unreleased", level},
	{Overloaded, "kith_host_overloaded_total", func(r snapshot, metric string) float64 {
		return increase(r, metric) + increase(r, "kith_gateway_overloaded_total")
	}},
	{CoresUsed, "process_cpu_seconds_total", rate},
	{Cores, "go_sched_gomaxprocs_threads", level},
	{CoresIdle, idleSeconds, rate},
	{Memory, "process_resident_memory_bytes", level},
	{Free, "kith_storage_free_bytes", level},
	{Stored, "kith_storage_disk_bytes", level},
	{FileBytes, "kith_files_stored_bytes", level},
	{RelayCalls, "kith_relay_calls", level},
	{RelayAllocations, "kith_relay_allocations", level},
	{RelayMbit, "kith_relay_bytes_total", func(r snapshot, metric string) float64 { return rate(r, metric) * 8 / 1e6 }},
	{RelayDrops, relayDrops, rate},
}

func level(r snapshot, metric string) float64    { return r.gauges[metric] }
func increase(r snapshot, metric string) float64 { return r.counters[metric] }
func rate(r snapshot, metric string) float64     { return r.counters[metric] / r.seconds }

// stats returns the statistics and the names of any expected metrics that are missing.
func (snap snapshot) stats() (all Stats, gone []string) {
	all = Stats{}
	for _, s := range sources {
		_, gauge := snap.gauges[s.metric]
		if _, counter := snap.counters[s.metric]; !gauge && !counter {
			if !strings.HasPrefix(s.metric, "kith_relay_") { // An external TURN server can replace the relay.
				gone = append(gone, s.metric)
			}
		} else if v := s.of(snap, s.metric); !math.IsNaN(v) {
			all[s.figure] = rounded(v)
		}
	}
	return all, slices.Compact(gone)
}

func rounded(v float64) float64 { return math.Round(v*1000) / 1000 }

// A Method holds the call counts and latencies of one API method.
type Method struct {
	Name    string  `json:"name"`
	Calls   int     `json:"calls"`
	Refused int     `json:"refused"`
	P50Ms   float64 `json:"p50_ms"`
	P99Ms   float64 `json:"p99_ms"`
}

// slowest returns the methods that were called, by descending p99 latency.
func (snap snapshot) slowest() []Method {
	all := []Method{}
	for name, c := range snap.methods {
		m := Method{Name: name, Calls: int(c.ok + c.refused), Refused: int(c.refused)}
		if p50 := c.took.quantileMs(.5); !math.IsNaN(p50) {
			m.P50Ms, m.P99Ms = rounded(p50), rounded(c.took.quantileMs(.99))
		}
		if m.Calls > 0 {
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b Method) int { return cmp.Or(cmp.Compare(b.P99Ms, a.P99Ms), cmp.Compare(a.Name, b.Name)) })
	return all
}
