package features

import (
	"kith.example/loadtest"
	"kith.example/loadtest/result"
)

// An AssistantReport holds the results of the assistant workload.
type AssistantReport struct {
	Streams int `json:"streams"`
	AtOnce  int `json:"long_answers_at_once"` // peak concurrent model requests
	Pieces  int `json:"pieces"`               // extra chunks in a long answer
	Gaps    int `json:"gaps"`                 // lost signals, after which a client would call Assistants.Text

	CPUPerShort float64 `json:"server_cpu_us_per_short_answer"` // includes the question and storing the answer
	CPUPerLong  float64 `json:"server_cpu_us_per_long_answer"`
	CPUPerPiece float64 `json:"server_cpu_us_per_piece"` // per model chunk

	Signals    float64  `json:"signals_per_long_answer"`
	FirstP50Ms *float64 `json:"first_piece_p50_ms"` // includes the moderation holdback
	FirstP99Ms *float64 `json:"first_piece_p99_ms"`

	BytesPerStream float64 `json:"live_bytes_per_stream"` // live heap and stacks, excluding the connection
	RSS            uint64  `json:"server_rss_bytes"`      // with all streams open
}

func (r *AssistantReport) compare(short, long burst) {
	n := float64(r.Streams)
	r.AtOnce = long.most
	r.Signals = float64(long.signals) / n
	r.CPUPerShort = loadtest.Micros(short.cpu) / n
	r.CPUPerLong = loadtest.Micros(long.cpu) / n
	r.CPUPerPiece = (r.CPUPerLong - r.CPUPerShort) / float64(r.Pieces)
	r.FirstP50Ms, r.FirstP99Ms = loadtest.Quantiles(long.first)
}

// Checked implements loadtest.Details.
func (*AssistantReport) Checked() string {
	return "Every answer produced exactly one message, which matched its streamed chunks."
}

// Figures implements loadtest.Details.
func (r *AssistantReport) Figures(all *result.Figures) {
	all.Row("answers", result.Count("streams", "per phase", r.Streams), result.Count("at_once", "peak concurrent", r.AtOnce))
	all.Row("signals",
		result.Fact("signals_per_answer", "per long answer", r.Signals, result.Things),
		result.Cost("gaps", "gaps", float64(r.Gaps), result.Things))
	all.Row("server CPU", result.CPU("cpu_per_short_answer", "per short answer", r.CPUPerShort).AsHeadline("server CPU per short answer"),
		result.CPU("cpu_per_long_answer", "per long answer", r.CPUPerLong),
		result.CPU("cpu_per_piece", "per chunk", r.CPUPerPiece).AsHeadline("server CPU per chunk"))
	all.Row("server memory", result.Cost("memory", "with all streams open", float64(r.RSS), result.Bytes),
		result.Cost("memory_per_stream", "heap and stacks per stream", r.BytesPerStream, result.Bytes).AsHeadline("memory per stream"))
}
