package features

import (
	"kith/loadtest"
	"kith/loadtest/result"
)

// An AssistantReport is the result of a load of answers. Each answer was checked: any fault ends the load.
type AssistantReport struct {
	Streams int `json:"streams"`
	AtOnce  int `json:"long_answers_at_once"` // the most that the model has written at the same time
	Pieces  int `json:"pieces"`               // that a long answer has more than a short one
	Gaps    int `json:"gaps"`                 // where signals were lost, so that a client would call Assistants.Text

	CPUPerShort float64 `json:"server_cpu_us_per_short_answer"` // with its question, its record and its message
	CPUPerLong  float64 `json:"server_cpu_us_per_long_answer"`
	CPUPerPiece float64 `json:"server_cpu_us_per_piece"` // of the model

	Signals    float64  `json:"signals_per_long_answer"`
	FirstP50Ms *float64 `json:"first_piece_p50_ms"` // with the time in which the model writes what the review holds back
	FirstP99Ms *float64 `json:"first_piece_p99_ms"`

	BytesPerStream float64 `json:"live_bytes_per_stream"` // heap and stacks after a collection, without the person's connection
	RSS            uint64  `json:"server_rss_bytes"`      // while all stream
}

func (r *AssistantReport) compare(short, long burst) {
	n := float64(r.Streams)
	r.AtOnce, r.Signals = long.most, float64(long.signals)/n
	r.CPUPerShort, r.CPUPerLong = loadtest.Micros(short.cpu)/n, loadtest.Micros(long.cpu)/n
	r.CPUPerPiece = (r.CPUPerLong - r.CPUPerShort) / float64(r.Pieces)
	r.FirstP50Ms, r.FirstP99Ms = loadtest.Quantiles(long.first)
}

// Checked implements loadtest.Details.
func (*AssistantReport) Checked() string {
	return "Each answer is one message, and each signal agrees with it."
}

// Figures implements loadtest.Details.
func (r *AssistantReport) Figures(all *result.Figures) {
	all.Row("answers", result.Count("streams", "each of stopped, short and long", r.Streams), result.Count("at_once", "at once", r.AtOnce))
	all.Row("signals", result.Fact("signals_per_answer", "per long answer", r.Signals, result.Things), result.Cost("gaps", "gaps", float64(r.Gaps), result.Things))
	all.Row("server CPU", result.CPU("cpu_per_short_answer", "per short answer", r.CPUPerShort).AsHeadline("server CPU per short answer"),
		result.CPU("cpu_per_long_answer", "per long answer", r.CPUPerLong), result.CPU("cpu_per_piece", "per piece", r.CPUPerPiece).AsHeadline("server CPU per piece"))
	all.Row("server memory", result.Cost("memory", "while all stream", float64(r.RSS), result.Bytes),
		result.Cost("memory_per_stream", "heap and stacks per stream", r.BytesPerStream, result.Bytes).AsHeadline("memory per stream"))
}
