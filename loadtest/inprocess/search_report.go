package inprocess

import (
	"strings"
	"unicode"

	"kith/loadtest/result"
)

// The goals of search, in CPU.
const (
	indexGoalMicros  = 50  // for a message
	searchGoalMillis = 100 // for a first page
)

// A SearchReport is the result of a load of search. A wrong result ends the load. CPU times are those of the whole
// process, in µs.
type SearchReport struct {
	CPUPerMessage float64 `json:"server_cpu_us_per_message"` // to send it, and to index it meanwhile
	MostBehindMs  int64   `json:"most_behind_ms"`            // the index, in that rush

	CPUPerIndexed float64 `json:"server_cpu_us_per_indexed"` // while messages trickle in, which is the dearest way
	CPUPerRebuilt float64 `json:"server_cpu_us_per_rebuilt"`
	RebuildS      float64 `json:"rebuild_seconds"`
	BytesPer      float64 `json:"index_bytes_per_message"`

	Searches []OneSearchReport `json:"searches"`
	Counted  int               `json:"counted"` // messages with one word, which were all found, each once and in order
}

// A OneSearchReport is about the first page of one search.
type OneSearchReport struct {
	Name string `json:"name"`
	PageReport
}

// Checked implements loadtest.Details.
func (*SearchReport) Checked() string {
	return "All pages of a word have all its messages, each once and in order."
}

// Figures implements loadtest.Details.
func (r *SearchReport) Figures(all *result.Figures) {
	all.Row("rush", result.CPU("cpu_per_message", "CPU to send and index a message", r.CPUPerMessage).AsHeadline("CPU to send and index"),
		result.Cost("most_behind", "the index behind by at most", float64(r.MostBehindMs), result.Milliseconds))
	all.Row("indexing a trickle", result.CPU("cpu_per_indexed", "CPU per message", r.CPUPerIndexed).WithGoal(indexGoalMicros).AsHeadline("CPU to index a message"))
	all.Row("rebuilding", result.CPU("cpu_per_rebuilt", "CPU per message", r.CPUPerRebuilt), result.Cost("rebuild", "in", r.RebuildS, result.Seconds))
	all.Row("index", result.Cost("index_per_message", "per message", r.BytesPer, result.Bytes).AsHeadline("index per message"))
	for _, s := range r.Searches {
		name := strings.Join(strings.FieldsFunc(s.Name, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) }), "_")
		all.Row(s.Name, result.Cost(name+"_cpu", "CPU", s.CPU/1e3, result.Milliseconds).WithGoal(searchGoalMillis),
			result.Cost(name+"_p50", "p50", s.P50Ms, result.Milliseconds), result.Count(name+"_items", "found", s.Items))
	}
	all.Row("all pages of a word", result.Count("counted", "messages", r.Counted))
}
