package loadtest

import (
	"cmp"
	"slices"
	"strings"

	"kith.example/loadtest/machine"
	"kith.example/loadtest/result"
)

// Fail marks the report as failed and removes its performance metrics. It keeps the counts, which show
// what went wrong.
func (r *Report) Fail(why error) {
	*r = Report{
		Sent: r.Sent, Acked: r.Acked, Delivered: r.Delivered, Lost: r.Lost, Duplicated: r.Duplicated, Reordered: r.Reordered, unknown: r.unknown,
		Moves: r.Moves, More: r.More, Parameters: r.Parameters, Versions: r.Versions,
		Record: result.Record{Failed: why.Error(), Began: r.Began, Settings: r.Settings, Environment: r.Environment},
	}
}

// Failure returns the result of a run that failed without a report. It omits the counts, because "lost": 0
// would be misleading.
func (p Plan) Failure(why error, flags []result.Setting) *result.Result {
	r := &Report{Parameters: p.parameters()}
	r.AddContext(flags, "")
	r.Fail(why)
	return r.Result()
}

// AddContext adds the parameters, flags, versions and machine details needed to reproduce the run. store
// is a directory on the same disk as the server's store, or empty if unknown.
func (r *Report) AddContext(flags []result.Setting, store string) {
	r.Settings = slices.Concat(r.Parameters.settings(), r.Settings)
	for _, f := range flags {
		if !slices.ContainsFunc(r.Settings, func(s result.Setting) bool { return s.Name == f.Name }) {
			r.Settings = append(r.Settings, f)
		}
	}
	const unknown = "unknown"
	v := r.Versions
	r.Environment = append([]result.Setting{
		{Name: "kith", Value: cmp.Or(v.Kith, unknown)},
		{Name: "commit", Value: cmp.Or(v.Commit, unknown)},
		{Name: "Go", Value: cmp.Or(strings.TrimPrefix(v.Go, "go"), unknown)},
	}, machine.Describe()...)
	if store == "" {
		return
	}
	disk := machine.Disk(store)
	r.Environment = append(r.Environment, result.Setting{Name: "store on", Value: cmp.Or(disk, unknown)})
	if disk == "tmpfs" || disk == "ramfs" {
		r.Warnings = append(r.Warnings, "The store is in memory ("+disk+"), so fsyncs are free. Use --dir to choose a directory on a disk.")
	}
}
