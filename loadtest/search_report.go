package loadtest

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

// rows adds the lines for people.
func (r *SearchReport) rows(row func(name, format string, args ...any)) {
	row("rush", "%.1f µs of CPU to send and index a message; the index was at most %.1f s behind", r.CPUPerMessage, float64(r.MostBehindMs)/1000)
	row("indexing", "%.1f µs of CPU a message, when they trickle in (goal: 50)", r.CPUPerIndexed)
	row("rebuilding", "%.1f µs of CPU a message, in %.0f s; %.0f bytes a message", r.CPUPerRebuilt, r.RebuildS, r.BytesPer)
	for _, s := range r.Searches {
		row(s.Name, "%.1f ms of CPU for %d (goal: 100), after %.1f ms (median)", s.CPU/1000, s.Items, s.P50Ms)
	}
	row("all pages of a word", "have all its %d messages, each once and in order", r.Counted)
}
