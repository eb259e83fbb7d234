package loadtest

import (
	"context"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/loadtest/oracle"
	"kith.example/loadtest/result"
)

// A Report is the result of a load. The counts cover the whole run, including the
// warm-up and the end. Rate, latency and the server's usage cover only the measured
// part. Values that were not measured are null.
type Report struct {
	Sent       uint64 `json:"sent"`
	Acked      uint64 `json:"acked"`
	Delivered  uint64 `json:"delivered"` // to all members except the sender
	Lost       uint64 `json:"lost"`
	Duplicated uint64 `json:"duplicated"`
	Reordered  uint64 `json:"reordered"`

	Rate     *float64 `json:"rate"` // acknowledged messages per second
	AckP50Ms *float64 `json:"ack_p50_ms"`
	AckP99Ms *float64 `json:"ack_p99_ms"`
	E2EP50Ms *float64 `json:"e2e_p50_ms"`
	E2EP99Ms *float64 `json:"e2e_p99_ms"`

	CPUPerMessage        *float64 `json:"server_cpu_us_per_message"`
	BusiestCPUPerMessage *float64 `json:"busiest_cpu_us_per_message,omitempty"` // of one process; cluster only
	CPUPerDelivery       *float64 `json:"server_cpu_us_per_delivery"`
	CPUPerLogin          *float64 `json:"server_cpu_us_per_login"` // includes the idle period after login
	RSS                  *uint64  `json:"server_rss_bytes"`
	BytesPerConnection   *float64 `json:"bytes_per_connection"`
	Fsyncs               *uint64  `json:"fsyncs"`

	Schedule *ScheduleReport `json:"schedule,omitempty"` // open loop only

	BusiestNode *NodeCost       `json:"busiest_node,omitempty"` // cluster only
	Moves       *FailoverCounts `json:"moves,omitempty"`        // cluster only

	Details Details `json:"details,omitempty"` // workload-specific results

	Parameters Parameters `json:"parameters"`
	Versions   Versions   `json:"versions"`
	Echo       *Report    `json:"echo,omitempty"` // the same load on a bare echo server, if requested

	// More holds additional metrics. A new workload only needs More and Time.
	More result.Figures `json:"-"`
	result.Record

	around           result.Figures // from a Recorder
	utilization      utilization    // from a Recorder
	kernelPerMessage float64        // part of CPUPerMessage; 0 if unknown
	deliveries       float64        // per second
	unknown          uint64
	faults           []string
}

// NodeCost is the usage of one node per message of the whole cluster. Each field is the maximum over all nodes.
type NodeCost struct {
	CPU     float64 `json:"cpu_us_per_message"`
	Written float64 `json:"written_bytes_per_message,omitempty"` // see Usage.Written
	Stored  float64 `json:"stored_bytes_per_message"`            // see Usage.Stored
}

// Details holds workload-specific results.
type Details interface {
	// Figures adds the workload's metrics to all.
	Figures(all *result.Figures)
	// Checked describes what a successful run verified.
	Checked() string
}

// Versions describes the server and the machine.
type Versions struct {
	Kith   string `json:"kith"`
	Commit string `json:"commit,omitempty"`
	Go     string `json:"go"`
	Kernel string `json:"kernel"`
	Cores  int    `json:"cores"`
}

func versions(ctx context.Context, s *Server) (v Versions, err error) {
	said, err := s.version(ctx)
	if err != nil {
		return v, err
	}
	v = Versions{Kith: said.Version, Commit: said.Commit, Go: said.Go, Cores: runtime.NumCPU()}
	if said.Modified {
		v.Commit += "+changes"
	}
	if v.Go == "" {
		v.Go = runtime.Version()
	}
	if release, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil { // Only Linux has this file.
		v.Kernel = strings.TrimSpace(string(release))
	}
	return v, nil
}

// Report returns a report that contains only the plan's parameters, the server's versions and details,
// which may be nil.
func (p Plan) Report(ctx context.Context, s *Server, details Details) (r *Report, err error) {
	r = &Report{Parameters: p.parameters(), Details: details}
	r.Versions, err = versions(ctx, s)
	return r, err
}

// newReport computes the metrics for the interval between two snapshots.
func newReport(p Plan, before, after snapshot) *Report {
	r := &Report{Parameters: p.parameters()}
	if rss := after.usage.RSS; rss > 0 {
		r.RSS = &rss
	}
	seconds := after.at.Sub(before.at).Seconds()
	messages := float64(after.counts.Acked - before.counts.Acked)
	deliveries := float64(after.counts.Delivered - before.counts.Delivered)
	if p.Connections > 0 || seconds == 0 {
		return r
	}
	rate := messages / seconds
	r.Rate = &rate
	r.deliveries = deliveries / seconds
	r.AckP50Ms, r.AckP99Ms = Quantiles(after.times.Acked)
	r.E2EP50Ms, r.E2EP99Ms = Quantiles(after.times.Delivered)
	r.Time("ack_", "ack latency", after.times.Acked)
	r.Time("", "delivery latency", after.times.Delivered)
	if before.usage.RSS == 0 || after.usage.CPU == 0 || messages == 0 || deliveries == 0 {
		return r
	}
	used := after.usage.CPU - before.usage.CPU
	perMessage := Micros(used) / messages
	perDelivery := Micros(used) / deliveries
	r.CPUPerMessage = &perMessage
	r.CPUPerDelivery = &perDelivery
	r.kernelPerMessage = Micros(after.usage.System-before.usage.System) / messages
	if len(after.each) > 1 {
		r.addBusiest(before.each, after.each, messages)
	}
	if after.usage.Fsyncs > 0 {
		fsyncs := after.usage.Fsyncs - before.usage.Fsyncs
		r.Fsyncs = &fsyncs
	}
	return r
}

// addBusiest adds the highest usage of any one process and of any one node.
func (r *Report) addBusiest(before, after []Usage, messages float64) {
	process := 0.0
	node := &NodeCost{}
	for i, u := range after {
		cpu := Micros(u.CPU-before[i].CPU) / messages
		process = max(process, cpu)
		if u.Stored > before[i].Stored { // Only nodes store rows.
			node.CPU = max(node.CPU, cpu)
			node.Written = max(node.Written, float64(u.Written-before[i].Written)/messages)
			node.Stored = max(node.Stored, float64(u.Stored-before[i].Stored)/messages)
		}
	}
	r.BusiestCPUPerMessage = &process
	r.BusiestNode = node
}

// Micros converts d to microseconds.
func Micros(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e3 }

// Quantiles returns the median and the 99th percentile in milliseconds.
func Quantiles(h *hdrhistogram.Histogram) (p50, p99 *float64) {
	if h.TotalCount() == 0 {
		return nil, nil
	}
	at := func(q float64) *float64 {
		ms := float64(h.ValueAtQuantile(q)) / 1e3
		return &ms
	}
	return at(50), at(99)
}

// Count adds c to the report's totals.
func (r *Report) Count(c oracle.Counts) {
	r.Sent += c.Sent
	r.Acked += c.Acked
	r.Delivered += c.Delivered
	r.Lost += c.Lost
	r.Duplicated += c.Duplicated
	r.Reordered += c.Reordered
	r.unknown += c.Unknown
}

// addFailovers adds the cluster size and failover counts. If a node dropped connections, it may have
// restarted and reset its counters, so the CPU and fsync metrics are discarded.
func (r *Report) addFailovers(nodes int, m FailoverCounts) {
	r.Parameters.Nodes = nodes
	r.Moves = &m
	if m.Ended > 0 {
		r.CPUPerMessage = nil
		r.BusiestCPUPerMessage = nil
		r.CPUPerDelivery = nil
		r.Fsyncs = nil
		r.BusiestNode = nil
		r.Warnings = append(r.Warnings, "A node crashed or dropped connections. Its users failed over to other nodes, and CPU per message is unavailable.")
	}
}

func (r *Report) counts() oracle.Counts {
	return oracle.Counts{Sent: r.Sent, Lost: r.Lost, Duplicated: r.Duplicated, Reordered: r.Reordered}
}

// Ratio returns the 99th percentile of the latency divided by that of the echo server,
// or 0 if it was not measured.
func (r *Report) Ratio() float64 {
	if r.Echo == nil || r.E2EP99Ms == nil || r.Echo.E2EP99Ms == nil || *r.Echo.E2EP99Ms == 0 {
		return 0
	}
	return *r.E2EP99Ms / *r.Echo.E2EP99Ms
}
