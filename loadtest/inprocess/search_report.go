package inprocess

import (
	"strings"
	"unicode"

	"kith.example/loadtest/result"
)

// CPU targets for search.
const (
	indexGoalMicros  = 50  // per indexed message
	searchGoalMillis = 100 // per first page of results
)

// A SearchReport holds the results of the search workload. CPU times are in µs and cover the whole
// process.
type SearchReport struct {
	CPUPerMessage float64 `json:"server_cpu_us_per_message"` // sending and indexing during the burst
	MostBehindMs  int64   `json:"most_behind_ms"`            // peak index lag during the burst

	CPUPerIndexed float64 `json:"server_cpu_us_per_indexed"` // incremental indexing, the worst case
	CPUPerRebuilt float64 `json:"server_cpu_us_per_rebuilt"`
	RebuildS      float64 `json:"rebuild_seconds"`
	BytesPer      float64 `json:"index_bytes_per_message"`

	Searches []OneSearchReport `json:"searches"`
	Counted  int               `json:"counted"` // results verified by paging through one query
}

// A OneSearchReport holds the first-page cost of one query type.
type OneSearchReport struct {
	Name string `json:"name"`
	PageReport
}

// Checked implements loadtest.Details.
func (*SearchReport) Checked() string {
	return "Paging through a search returned every matching message exactly once and in order."
}

// Figures implements loadtest.Details.
func (r *SearchReport) Figures(all *result.Figures) {
	all.Row("burst", result.CPU("cpu_per_message", "CPU to send and index a message", r.CPUPerMessage).AsHeadline("CPU to send and index"),
		result.Cost("most_behind", "peak index lag", float64(r.MostBehindMs), result.Milliseconds))
	all.Row("incremental indexing",
		result.CPU("cpu_per_indexed", "CPU per message", r.CPUPerIndexed).WithGoal(indexGoalMicros).AsHeadline("CPU to index a message"))
	all.Row("index rebuild", result.CPU("cpu_per_rebuilt", "CPU per message", r.CPUPerRebuilt), result.Cost("rebuild", "duration", r.RebuildS, result.Seconds))
	all.Row("index size", result.Cost("index_per_message", "per message", r.BytesPer, result.Bytes).AsHeadline("index size per message"))
	for _, s := range r.Searches {
		name := strings.Join(strings.FieldsFunc(s.Name, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }), "_")
		all.Row(s.Name, result.Cost(name+"_cpu", "CPU", s.CPU/1e3, result.Milliseconds).WithGoal(searchGoalMillis),
			result.Cost(name+"_p50", "p50", s.P50Ms, result.Milliseconds), result.Count(name+"_items", "found", s.Items))
	}
	all.Row("pagination check", result.Count("counted", "messages", r.Counted))
}
