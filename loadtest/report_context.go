package loadtest

import (
	"cmp"
	"slices"
	"strings"

	"kith/loadtest/machine"
	"kith/loadtest/result"
)

// Fail removes all from a report that could be taken for a result. The counts stay, because they show what went wrong.
func (r *Report) Fail(why error) {
	*r = Report{
		Sent: r.Sent, Acked: r.Acked, Delivered: r.Delivered, Lost: r.Lost, Duplicated: r.Duplicated, Reordered: r.Reordered, unknown: r.unknown,
		Moves: r.Moves, More: r.More, Parameters: r.Parameters, Versions: r.Versions,
		Record: result.Record{Failed: why.Error(), Began: r.Began, Settings: r.Settings, Environment: r.Environment},
	}
}

// Failure returns the result of a plan that has ended without a report. It has none of a report's keys: a "lost" of 0 would mislead.
func (p Plan) Failure(why error, flags []result.Setting) *result.Result {
	r := &Report{Parameters: p.parameters()}
	r.AddContext(flags, "")
	r.Fail(why)
	return r.Result()
}

// AddContext adds what somebody needs to repeat the run: its parameters, then those flags that are none of them, the versions and the machine.
// store is a folder on the disk of the server's store, or empty if that is not known or there is none.
func (r *Report) AddContext(flags []result.Setting, store string) {
	r.Settings = slices.Concat(r.Parameters.settings(), r.Settings)
	for _, f := range flags {
		if !slices.ContainsFunc(r.Settings, func(s result.Setting) bool { return s.Name == f.Name }) {
			r.Settings = append(r.Settings, f)
		}
	}
	const unknown = "not known"
	v := r.Versions
	r.Environment = append([]result.Setting{
		{Name: "kith", Value: cmp.Or(v.Kith, unknown)}, {Name: "commit", Value: cmp.Or(v.Commit, unknown)}, {Name: "Go", Value: cmp.Or(strings.TrimPrefix(v.Go, "go"), unknown)},
	}, machine.Describe()...)
	if store == "" {
		return
	}
	disk := machine.Disk(store)
	r.Environment = append(r.Environment, result.Setting{Name: "store on", Value: cmp.Or(disk, unknown)})
	if disk == "tmpfs" || disk == "ramfs" {
		r.Warnings = append(r.Warnings, "The store is in memory ("+disk+"), where an fsync costs nothing. Name a folder on a disk with --dir.")
	}
}
