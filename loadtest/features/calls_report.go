package features

import "kith.example/loadtest/result"

// maxCallSlowdown is the goal for the p99 latency of messages with calls, as a multiple of the baseline.
const maxCallSlowdown = 2

// A CallsReport holds the results of the calls workload.
type CallsReport struct {
	Sent     int64 `json:"packets_sent"`
	Received int64 `json:"packets_received"`

	// PacketRate and Cores are measured while no messages are sent.
	PacketRate float64 `json:"packets_per_second"`
	Cores      float64 `json:"server_cores"`

	TextP99Ms      *float64 `json:"text_p99_ms"`       // message delivery latency with calls
	QuietTextP99Ms *float64 `json:"quiet_text_p99_ms"` // message delivery latency without calls
}

// Checked implements loadtest.Details.
func (*CallsReport) Checked() string {
	return "Every user received audio through the relay, and only from their peer."
}

// Figures implements loadtest.Details.
func (r *CallsReport) Figures(all *result.Figures) {
	all.Row("packets", result.Count("packets", "relayed", r.Received), result.Fact("packet_rate", "rate", r.PacketRate, result.PerSecond),
		result.Cost("packet_loss", "lost", 100*float64(r.Sent-r.Received)/float64(r.Sent), result.Percent))
	all.Row("server CPU",
		result.Cost("relay_cores", "for all calls", r.Cores, result.Cores),
		result.CPU("cpu_per_packet", "per packet", 1e6*r.Cores/r.PacketRate))
	all.Row("relayed calls",
		result.Gain("calls_per_core", "per core", r.PacketRate/callPacketRate/r.Cores, result.Things).AsHeadline("relayed voice calls per core"))
	slowdown := result.Ratio("p99_ratio", "with calls / baseline", result.Known(r.TextP99Ms), result.Known(r.QuietTextP99Ms))
	all.Row("message p99", slowdown.WithGoal(maxCallSlowdown).AsHeadline("message p99 relative to the baseline"))
}
