// Package compare runs the same loads on several servers in turn, and reports the median of the
// rounds for each.
package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"kith.example/bench/peers/servers"
	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/machine"
	"kith.example/loadtest/result"
)

// Format is the version of Comparison's JSON format.
const Format = 1

// A Comparison holds the results of every workload on every server.
type Comparison struct {
	Format  int              `json:"comparison_format"`
	Began   time.Time        `json:"began"`
	Machine []result.Setting `json:"machine"`
	Loads   []Load           `json:"loads"`
	Entries []*Entry         `json:"servers"`
	Skipped []SkippedServer  `json:"skipped,omitempty"`
}

// An Entry holds one server's results.
type Entry struct {
	servers.Kind
	Version  string              `json:"version"`
	Commit   string              `json:"commit,omitempty"` // Kith only
	Outcomes map[string]*Outcome `json:"loads"`            // by Load.Key; omits unsupported workloads
}

// SkippedServer is a server that is not installed.
type SkippedServer struct {
	Name string `json:"name"`
	Why  string `json:"why"`
}

// An Outcome holds all rounds of one workload on one server. If a round fails, earlier metrics are
// discarded so that they cannot be mistaken for a valid result.
type Outcome struct {
	Failed   string           `json:"failed,omitempty"`
	Behind   string           `json:"behind,omitempty"` // how the server fell behind the schedule, if it did
	Medians  []Spread         `json:"medians,omitempty"`
	Rounds   []result.Figures `json:"rounds,omitempty"`
	Warnings []string         `json:"warnings,omitempty"` // about CPU contention and load generator lag

	err error
}

// A Spread is the median and range of one metric across all rounds.
type Spread struct {
	Name   string      `json:"name"`
	Unit   result.Unit `json:"unit"`
	Median float64     `json:"median"`
	Low    float64     `json:"low"`
	High   float64     `json:"high"`
}

// roundTimeout is the extra time that a round gets for server startup, ramp-up and draining.
const roundTimeout = 4 * time.Minute

// Run runs each workload on each installed server. It stores the servers' data under dir and writes one
// line per run to progress. It returns an error only if it is interrupted or no server is installed.
//
// Every run gets a fresh server, and only one server runs at a time. The order rotates between rounds, so
// a temporary slowdown of the machine affects all servers equally.
func Run(ctx context.Context, kinds []servers.Kind, loads []Load, dir string, progress io.Writer) (*Comparison, error) {
	c := &Comparison{Format: Format, Began: time.Now().UTC().Truncate(time.Second), Machine: machine.Describe(), Loads: loads}
	c.Machine = append(c.Machine, result.Setting{Name: "file system", Value: machine.Disk(cmp.Or(dir, os.TempDir()))})
	for _, k := range kinds {
		if version, err := k.Version(ctx); err != nil {
			c.Skipped = append(c.Skipped, SkippedServer{k.Name, err.Error()})
			fmt.Fprintf(progress, "skipping %s: %v\n", k.Name, err)
		} else {
			c.Entries = append(c.Entries, &Entry{Kind: k, Version: version, Outcomes: map[string]*Outcome{}})
		}
	}
	if len(c.Entries) == 0 {
		return nil, exit.Errorf(exit.Usage, "none of these servers is installed; see bench/peers/README.md")
	}
	for _, l := range loads {
		for round := range l.Rounds {
			first := round * len(c.Entries) / l.Rounds
			for _, e := range slices.Concat(c.Entries[first:], c.Entries[:first]) {
				said := e.round(ctx, l, dir)
				if ctx.Err() != nil {
					return nil, exit.Errorf(exit.Stopped, "the comparison was interrupted")
				}
				if said != "" {
					fmt.Fprintf(progress, "%s, round %d of %d, %s: %s\n", l.Key, round+1, l.Rounds, e.Name, said)
				}
			}
		}
		if l.Key == mixKey {
			c.addFloorRatios(l)
		}
	}
	return c, nil
}

// Err returns Kith's first failure. Failures of other servers only appear in the report.
func (c *Comparison) Err() error {
	for _, e := range c.Entries {
		for _, l := range c.Loads {
			if o := e.Outcomes[l.Key]; e.Key == servers.KithKey && o != nil && o.err != nil {
				return fmt.Errorf("%s: %w", l.Key, o.err)
			}
		}
	}
	return nil
}

// round runs one round of l and returns a short summary, or "" if the round is skipped.
func (e *Entry) round(ctx context.Context, l Load, dir string) string {
	if slices.Contains(e.Unsupported, l.plan.Kind) {
		return ""
	}
	o := cmp.Or(e.Outcomes[l.Key], &Outcome{})
	e.Outcomes[l.Key] = o
	if o.err != nil {
		return ""
	}
	began := time.Now()
	before := machine.TakeSnapshot()
	report, err := e.measure(ctx, l, dir)
	if err != nil {
		*o = Outcome{Failed: fmt.Sprintf("round %d: %s", len(o.Rounds)+1, oneLine(err)), err: err}
		return "failed: " + oneLine(err)
	}
	var use machine.CPUUsage
	use.Add(before, machine.TakeSnapshot(), nil)
	figures := report.Figures()
	o.Rounds = append(o.Rounds, figures)
	o.Warnings = slices.Concat(o.Warnings, use.Warnings(), report.Warnings)
	o.Medians = medians(o.Rounds)
	e.Commit = report.Versions.Commit
	said := ""
	if lag := describeLag(l, report); lag != "" {
		o.Behind = fmt.Sprintf("round %d: %s", len(o.Rounds), lag)
		said = "fell behind; "
	}
	for _, column := range l.columns {
		if f, ok := figures.Find(column.figure); ok {
			said += fmt.Sprintf("%s %s; ", column.title, f.Text())
		}
	}
	return fmt.Sprintf("%stook %.0f s", said, time.Since(began).Seconds())
}

func (e *Entry) measure(ctx context.Context, l Load, dir string) (report *loadtest.Report, err error) {
	plan := l.plan
	ctx, cancel := context.WithTimeoutCause(ctx, plan.Duration+2*plan.Warmup+roundTimeout, exit.Errorf(exit.Server, "the run timed out"))
	defer cancel()
	running, err := e.Start(ctx, servers.Options{Dir: dir, Connections: l.people(), Idle: plan.Connections > 0})
	if err != nil {
		return nil, exit.With(exit.Server, err)
	}
	plan.Codec = running.Codec
	report, err = l.run(ctx, running.Server, plan)
	if l.Key == mixKey && exit.Of(err) == exit.Missed {
		err = nil // describeLag reports the unsent messages.
	}
	if err == nil && plan.Connections == 0 && (report.Acked != report.Sent || report.E2EP50Ms == nil) {
		err = exit.Errorf(exit.Server, "the server stalled: it acknowledged %d of %d messages, possibly none during the measurement", report.Acked, report.Sent)
	}
	return report, errors.Join(running.Server.Diagnose(ctx, err), running.Stop())
}

// medians returns the median and range of each metric that is present in every round.
func medians(rounds []result.Figures) (all []Spread) {
	for _, f := range rounds[0] {
		var values []float64
		for _, round := range rounds {
			if same, ok := round.Find(f.Name); ok {
				values = append(values, same.Value)
			}
		}
		if n := len(values); n == len(rounds) {
			slices.Sort(values)
			all = append(all, Spread{f.Name, f.Unit, (values[(n-1)/2] + values[n/2]) / 2, values[0], values[n-1]})
		}
	}
	return all
}

// spread looks up a metric in the server's results for l.
func (e *Entry) spread(l Load, figure string) (Spread, bool) {
	if o := e.Outcomes[l.Key]; o != nil {
		if i := slices.IndexFunc(o.Medians, func(s Spread) bool { return s.Name == figure }); i >= 0 {
			return o.Medians[i], true
		}
	}
	return Spread{}, false
}

func (e *Entry) failed(l Load) bool {
	return e.Outcomes[l.Key] != nil && e.Outcomes[l.Key].Failed != ""
}

func (e *Entry) fellBehind(l Load) bool {
	return e.Outcomes[l.Key] != nil && e.Outcomes[l.Key].Behind != ""
}
