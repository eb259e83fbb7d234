package loadtest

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

func (r *AssistantReport) compare(short, long volley) {
	n := float64(r.Streams)
	r.AtOnce, r.Signals = long.most, float64(long.signals)/n
	r.CPUPerShort, r.CPUPerLong = micros(short.cpu)/n, micros(long.cpu)/n
	r.CPUPerPiece = (r.CPUPerLong - r.CPUPerShort) / float64(r.Pieces)
	r.FirstP50Ms, r.FirstP99Ms = quantiles(long.first)
}

// rows adds the lines for people.
func (r *AssistantReport) rows(row func(name, format string, args ...any)) {
	row("answers", "%d stopped, %[1]d short, %[1]d long (%d at once); each is one message", r.Streams, r.AtOnce)
	row("signals", "each agrees with its message; %d gaps", r.Gaps)
	row("short answer", "%.0f µs of CPU, with its question and its record", r.CPUPerShort)
	row("long answer", "%.0f µs of CPU for %d pieces more, in %.1f signals", r.CPUPerLong, r.Pieces, r.Signals)
	row("piece", "%.1f µs of CPU", r.CPUPerPiece)
	if r.FirstP50Ms != nil {
		row("first signal after", "%.0f ms (median), %.0f ms (99 %%), with the time until the review lets the first characters go", *r.FirstP50Ms, *r.FirstP99Ms)
	}
	row("memory of a stream", "%.1f KiB of heap and stacks; the server has %.0f MiB while all stream", r.BytesPerStream/(1<<10), float64(r.RSS)/(1<<20))
}
