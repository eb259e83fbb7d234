package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"kith/loadtest"
	"kith/loadtest/exit"
	"kith/loadtest/result"
	"kith/loadtest/slo"
)

// LoadCapacityCmd finds the highest rate at which an objective holds.
type LoadCapacityCmd struct{ scenarioArgs }

// Help is what `kith load capacity --help` says below its first line.
func (LoadCapacityCmd) Help() string {
	return `Examples:

  kith load capacity direct --spawn --slo 'p99<50ms,lost=0' --duration 5s
  kith load capacity mine.toml --spawn

It runs the scenario as an open loop, first at its rate, then at others, until a rate that holds is within 5 % of one that
does not. A rate also misses if the server takes less than 95 % of it, and it has to miss twice. With --spawn each run has a
new server. The report is that of the highest rate that has held.`
}

// Run measures.
func (c *LoadCapacityCmd) Run() error { return c.run(findCapacity) }

const (
	// firstRate is where a search begins for a scenario that has no rate.
	firstRate = 1000
	// sustained is the part of a rate that the server must keep up with. A short run with a generous objective holds also while a queue grows.
	sustained = 0.95
)

// findCapacity is a runner.
func findCapacity(ctx context.Context, out io.Writer, plan loadtest.Plan, run planRun) (*loadtest.Report, error) {
	switch {
	case plan.InFlight == 0 || plan.Codec == nil:
		return nil, usage(fmt.Sprintf("the load %s has no open loop, so it has no rate to find", plan.Kind))
	case plan.Objective == nil:
		return nil, usage("say what must hold, as in --slo 'p99<50ms,lost=0'")
	}
	plan.Rate, plan.Hasty = cmp.Or(plan.Rate, firstRate), true
	fmt.Fprintf(out, "kith load capacity %v for %v\n", plan, plan.Objective)
	var best *loadtest.Report
	var limit error // why the last rate that has missed did so
	held, missed, err := slo.Highest(plan.Rate, loadtest.MaxRate, func(rate int) (bool, error) {
		plan.Rate = rate
		report, err := run(ctx, plan)
		if err == nil && *report.Rate < sustained*float64(rate)-1 { // The measurement may end before the last message.
			err = exit.Errorf(exit.Missed, "the server has taken only %s messages a second", result.Number(*report.Rate))
		}
		switch code := exit.Of(err); {
		case code == exit.Held:
			best = report
		case code == exit.Missed, code == exit.Process, code == exit.Refused, errors.Is(err, loadtest.ErrStoppedServing):
			limit = err // A server may refuse what is too much for it, or end connections.
		default:
			return false, fmt.Errorf("at %d messages a second: %w", rate, err)
		}
		fmt.Fprintf(out, "  %9s/s  %s\n", result.Number(float64(rate)), trialLine(report, err, plan.Objective))
		return err == nil, nil
	})
	switch {
	case err != nil:
		return nil, err
	case held == 0:
		return nil, fmt.Errorf("no rate holds, not even one message a second: %w", limit)
	case exit.Of(limit) == exit.Process || missed == 0:
		best.Warnings = append(best.Warnings, "The limit was the load process, not the server, whose capacity may be higher.")
	}
	best.More.Row("capacity", result.Gain("capacity", "holds at", float64(held), result.PerSecond).AsHeadline("capacity"))
	if missed != 0 {
		best.More.Row("capacity", result.Fact("capacity_missed", "not at", float64(missed), result.PerSecond))
	}
	return best, nil
}

// trialLine says how one rate has done.
func trialLine(report *loadtest.Report, err error, objective slo.Objective) string {
	if err != nil {
		return "no: " + err.Error()
	}
	var cells []string
	for _, term := range objective {
		f, _ := report.Figures().Find(term.Figure) // The objective would not hold without it.
		cells = append(cells, f.Name+" "+f.Text())
	}
	return "holds: " + strings.Join(cells, ", ")
}
