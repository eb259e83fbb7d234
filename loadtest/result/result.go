// Package result is what a load has found, in one form for all loads: a flat list of named figures, and a record of how they came about.
//
// The table, the files, the page, the comparison of two runs and the objectives read only this form. So a new load adds figures, and no
// code to any of them.
package result

// Format is the version of the JSON of a result. It changes when a key gets another meaning or goes away, not when one is added.
const Format = 1

// A Result is one run of a load.
type Result struct {
	Format  int     `json:"format"`
	Load    string  `json:"load"` // such as "direct"
	Figures Figures `json:"figures"`
	Record
}

// A Record is all of a result besides its figures.
type Record struct {
	Failed    string    `json:"failed,omitempty"`   // why the run has no valid figures; empty if it has
	Checked   []string  `json:"checked,omitempty"`  // sentences: what the load has proved
	Warnings  []string  `json:"warnings,omitempty"` // sentences: why the figures may mislead
	Latencies []Latency `json:"latencies,omitempty"`
}
