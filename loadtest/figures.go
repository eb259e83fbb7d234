package loadtest

import (
	"io"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/loadtest/result"
)

// Time adds a latency histogram in microseconds. It produces the metrics prefix+"p50" through prefix+"max"
// and a line in the percentile chart. The workload's main latency uses an empty prefix.
func (r *Report) Time(prefix, row string, times *hdrhistogram.Histogram) {
	r.Latencies = append(r.Latencies, result.Latency{Prefix: prefix, Row: row, Histogram: result.Histogram{Histogram: times}})
}

// Figures returns the report's metrics. For a failed run, it returns only message and error counts.
func (r *Report) Figures() (all result.Figures) {
	if r.Rate != nil || r.Sent > 0 {
		all.Row("messages", result.Count("sent", "sent", r.Sent), result.Count("acked", "acknowledged", r.Acked), result.Count("unknown", "unknown", r.unknown))
		all.Row("deliveries", result.Count("delivered", "", r.Delivered),
			result.Faults("lost", r.Lost), result.Faults("duplicated", r.Duplicated), result.Faults("reordered", r.Reordered))
	}
	r.Moves.figures(&all)
	if r.Failed != "" {
		return append(all, slices.DeleteFunc(slices.Clone(r.More), func(f result.Figure) bool { return !f.Fault })...)
	}
	if r.Rate != nil {
		all.Row("throughput", result.Gain("rate", "messages", *r.Rate, result.PerSecond).AsHeadline("messages"),
			result.Gain("delivery_rate", "deliveries", r.deliveries, result.PerSecond))
	}
	if r.Details != nil {
		r.Details.Figures(&all)
	}
	all = append(all, r.More...)
	for _, l := range r.Latencies {
		all.Latency(l)
	}
	r.usageFigures(&all)
	r.echoFigures(&all)
	return append(all, r.around...)
}

func (r *Report) usageFigures(all *result.Figures) {
	const cpu, memory = "server CPU", "server memory"
	all.Row(cpu, result.Cost("cpu_per_message", "per message", result.Known(r.CPUPerMessage), result.Microseconds).AsHeadline("server CPU per message"))
	if r.CPUPerMessage != nil && r.kernelPerMessage > 0 {
		all.Row(cpu, result.Cost("kernel_cpu_per_message", "kernel", r.kernelPerMessage, result.Microseconds))
	}
	all.Row(cpu, result.Cost("busiest_cpu_per_message", "busiest process", result.Known(r.BusiestCPUPerMessage), result.Microseconds))
	all.Row(cpu, result.Cost("cpu_per_delivery", "per delivery", result.Known(r.CPUPerDelivery), result.Microseconds),
		result.Cost("cpu_per_login", "per login", result.Known(r.CPUPerLogin), result.Microseconds).AsHeadline("server CPU per login"))
	if n := r.BusiestNode; n != nil {
		const node = "busiest node"
		all.Row(node, result.Cost("node_cpu_per_message", "CPU per message", n.CPU, result.Microseconds),
			result.Cost("node_stored_per_message", "stored", n.Stored, result.Bytes))
		if n.Written > 0 {
			all.Row(node, result.Cost("node_written_per_message", "written", n.Written, result.Bytes))
		}
	}
	all.Row("fsyncs", result.Fact("fsyncs", "", result.Known(r.Fsyncs), result.Things))
	all.Row(memory, result.Cost("memory", "", result.Known(r.RSS), result.Bytes).AsHeadline(memory),
		result.Cost("memory_per_connection", "per connection", result.Known(r.BytesPerConnection), result.Bytes).AsHeadline("memory per connection"))
}

func (r *Report) echoFigures(all *result.Figures) {
	if r.Ratio() == 0 {
		return
	}
	all.Row("bare echo", result.Fact("echo_p50", "p50", result.Known(r.Echo.E2EP50Ms), result.Milliseconds),
		result.Fact("echo_p99", "p99", result.Known(r.Echo.E2EP99Ms), result.Milliseconds),
		result.Fact("echo_rate", "messages", result.Known(r.Echo.Rate), result.PerSecond),
		result.Fact("echo_cpu_per_message", "CPU per message", result.Known(r.Echo.CPUPerMessage), result.Microseconds))
	all.Row("p99 relative to echo", result.Cost("p99_to_echo", "", r.Ratio(), result.Times))
}

// Result converts the report to the workload-independent format.
func (r *Report) Result() *result.Result {
	out := &result.Result{Format: result.Format, Load: r.Parameters.Load, Figures: r.Figures(), Record: r.Record}
	if r.Failed == "" {
		out.Checked = slices.Concat(r.Checked, r.checked())
	}
	return out
}

// checked describes what a successful run verified.
func (r *Report) checked() []string {
	switch {
	case r.Details != nil:
		return []string{r.Details.Checked()}
	case r.Sent > 0 && r.Acked == r.Sent && r.counts().Err() == nil:
		return []string{"Every message was delivered to all recipients exactly once and in order."}
	}
	return nil
}

// WriteJSON writes one JSON object with the fields of both the report and its Result.
func (r *Report) WriteJSON(out io.Writer) error {
	shared := r.Result()
	own := *r
	own.Record = shared.Record
	return result.WriteJSON(out, struct {
		Format  int            `json:"format"`
		Load    string         `json:"load"`
		Figures result.Figures `json:"figures"`
		*Report
	}{shared.Format, shared.Load, shared.Figures, &own})
}

// WriteTable writes the report as a text table, optionally highlighting errors in red.
func (r *Report) WriteTable(out io.Writer, colour bool) error {
	return r.Result().WriteTable(out, colour)
}
