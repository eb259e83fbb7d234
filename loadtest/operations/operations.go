// Package operations implements `kith load operations`, which finds the operations whose cost grows with the data.
//
// It uses two servers. Each fixture builds one dimension, such as the members of a group, at its usual size on the
// first server and at ten times that size on the second. Its operations then run on both servers in turn, one call at
// a time, so that a busy machine affects both measurements alike.
//
// To time another method, add a line to a fixture in one of the fixtures_*.go files.
package operations

import (
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/entity"
	"kith.example/gateway/client"
	"kith.example/loadtest"
	"kith.example/loadtest/exit"
)

const (
	// factor is the large size of a fixture, divided by its usual size.
	factor = 10
	// cpuBudget ends the repetitions of an expensive operation early.
	cpuBudget = 2 * time.Second
)

// Options select the operations and their sizes.
type Options struct {
	Only  *regexp.Regexp // matches the titles of the operations to run; nil selects all
	Scale float64        // multiplies every size
	Calls int            // how often each operation runs at each size
}

// A fixture builds one dimension, and lists the operations whose cost could depend on it.
type fixture struct {
	name  string // what its size counts; also the ID of the user who runs its operations
	usual int
	most  int // the largest size that the server's limits allow; 0 for no limit
	build func(s *site)
	ops   []operation
}

// fixtures run in this order. The accounts come first, because later fixtures add users.
var fixtures = slices.Concat(userFixtures, chatFixtures, communityFixtures, serviceFixtures)

// Settings returns the server settings of the workload. They lift the limits that the large fixtures would exceed.
func Settings() []string {
	all := []string{fmt.Sprint("http.max_conns=", 4*builders), fmt.Sprint("http.max_conns_per_ip=", 4*builders)}
	for _, setting := range []string{
		"member_directory=true", "backend_reads_messages=true", "message_requests=false", "spam_detection=false",
		"max_contacts=100000", "max_contact_lookups=1000000", "max_first_contact_lookups=1000000", "max_friends=5000",
		"max_blocked=10000", "max_privacy_exceptions=10000", "max_invitations_received=1000", "max_tribes_joined=1000",
		"max_pins=200", "max_scheduled=1000", "max_folders=30",
	} {
		all = append(all, "tenants."+loadtest.Tenant+".policy."+setting)
	}
	return append(all, "tenants."+loadtest.Tenant+".accounts=kith")
}

// Run measures the selected operations on two new, spawned servers. It continues after an operation fails, and then
// returns all errors.
func Run(ctx context.Context, usual, large *loadtest.Server, p loadtest.Plan, o Options) (*loadtest.Report, error) {
	selected := o.selected()
	if len(selected) == 0 {
		return nil, exit.Errorf(exit.Usage, "no operation matches --only %s", o.Only)
	}
	var sites [2]*site
	for i, server := range []*loadtest.Server{usual, large} {
		var err error
		if sites[i], err = newSite(ctx, server); err != nil {
			return nil, err
		}
	}
	report := &Report{}
	var errs []error
	for _, f := range selected {
		errs = append(errs, f.run(sites, o, p.Progress, report))
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	p.Progress.Clear()
	report.sort()
	r, err := p.Report(ctx, large, report)
	if err != nil {
		return nil, err
	}
	r.Warnings = append(r.Warnings, report.warnings()...)
	if err = errors.Join(errs...); err != nil {
		report.Figures(&r.More) // A failed run loses its details, but the other operations' figures are valid.
	}
	return r, err
}

// selected returns the fixtures that have a selected operation, without their other operations.
func (o Options) selected() (all []fixture) {
	for _, f := range fixtures {
		f.ops = slices.DeleteFunc(slices.Clone(f.ops), func(op operation) bool {
			return o.Only != nil && !o.Only.MatchString(f.title(op))
		})
		if len(f.ops) > 0 {
			all = append(all, f)
		}
	}
	return all
}

// title identifies an operation, such as "chats: Dialogs.List totals".
func (f fixture) title(op operation) string { return f.name + ": " + op.name }

func (f fixture) sizes(scale float64) [2]int {
	n := max(1, int(math.Round(float64(f.usual)*scale)))
	if f.most > 0 {
		n = min(n, f.most/factor)
	}
	return [2]int{n, n * factor}
}

// run builds the fixture on both sites, and adds its operations to report.
func (f fixture) run(sites [2]*site, o Options, progress *loadtest.Progress, report *Report) error {
	shown := progress.Stage(f.name, len(f.ops))
	shown(0)
	sizes := f.sizes(o.Scale)
	var building errgroup.Group
	for i, s := range sites {
		building.Go(func() error { return s.build(f, sizes[i]) })
	}
	switch err := building.Wait(); {
	case isUnsupported(err):
		report.Skipped = append(report.Skipped, f.name)
		return nil
	case err != nil:
		return fmt.Errorf("build the %s: %w", f.name, err)
	}
	var errs []error
	for i, op := range f.ops {
		switch cpu, err := op.measure(sites, o.Calls); {
		case isUnsupported(err):
			report.Skipped = append(report.Skipped, f.title(op))
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", f.title(op), err))
		default:
			report.Operations = append(report.Operations, newTiming(f.title(op), op.needs, sizes, cpu))
		}
		shown(i + 1)
	}
	return errors.Join(errs...)
}

// isUnsupported reports whether err means that the server is too old to have a method.
func isUnsupported(err error) bool {
	rejected, ok := errors.AsType[*client.Error](err)
	return ok && rejected.Reason == entity.ErrMethodNotFound.Reason
}

// measure returns the operation's median CPU time on each site. The median ignores cold caches and the occasional
// garbage collection or compaction.
func (op operation) measure(sites [2]*site, calls int) (cpu [2]time.Duration, err error) {
	if op.once {
		calls = 1
	}
	var samples [2][]time.Duration
	for spent := time.Duration(0); len(samples[0]) < calls && spent < cpuBudget; {
		for i, s := range sites {
			used, err := s.sample(op)
			if err != nil {
				return cpu, fmt.Errorf("at size %d: %w", s.size, err)
			}
			samples[i] = append(samples[i], used)
			spent += used
		}
	}
	for i, all := range samples {
		slices.Sort(all)
		cpu[i] = all[(len(all)-1)/2]
	}
	return cpu, nil
}
