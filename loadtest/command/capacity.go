package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/slo"
)

// LoadCapacityCmd finds the highest message rate that meets an SLO.
type LoadCapacityCmd struct{ scenarioArgs }

// Help returns the detailed help for `kith load capacity`.
func (LoadCapacityCmd) Help() string {
	return `Examples:

  kith load capacity direct --spawn --slo 'p99<50ms,lost=0' --duration 5s
  kith load capacity mine.toml --spawn

Runs the scenario in an open loop at different rates, starting with its own, until the highest passing rate is
within 5% of the lowest failing rate. A run fails if it misses the SLO or sustains less than 95% of the target
rate. A rate must fail twice to count as failed. With --spawn, each run uses a new server. The report covers
the highest passing rate, and names the bottleneck at the lowest failing rate.`
}

// Run implements `kith load capacity`.
func (c *LoadCapacityCmd) Run() error { return c.run(findCapacity) }

const (
	// firstRate is the starting rate, in messages per second, if the scenario does not set one.
	firstRate = 1000
	// sustained is the fraction of the target rate that the server must achieve. Without this check, a
	// short run could meet a lenient SLO while a backlog builds up.
	sustained = 0.95
)

// findCapacity is a runner that searches for the highest rate that meets the plan's SLO.
func findCapacity(ctx context.Context, out io.Writer, plan loadtest.Plan, run planRun) (*loadtest.Report, error) {
	switch {
	case plan.InFlight == 0 || plan.Codec == nil:
		return nil, usage(fmt.Sprintf("the %s test has no open loop, so it does not support a capacity search", plan.Kind))
	case plan.Objective == nil:
		return nil, usage("specify an SLO, such as --slo 'p99<50ms,lost=0'")
	}
	plan.Rate = cmp.Or(plan.Rate, firstRate)
	plan.Hasty = true
	fmt.Fprintf(out, "kith load capacity %v for %v\n", plan, plan.Objective)
	var best *loadtest.Report
	var limit error                 // why the most recent failing rate failed
	bottlenecks := map[int]string{} // by rate
	held, missed, err := slo.Highest(plan.Rate, loadtest.MaxRate, func(rate int) (bool, error) {
		plan.Rate = rate
		report, err := run(ctx, plan)
		if err == nil && *report.Rate < sustained*float64(rate)-1 { // The measurement may end before the last message.
			err = exit.Errorf(exit.Missed, "the server sustained only %s messages per second", result.Number(*report.Rate))
		}
		if report != nil {
			bottlenecks[rate] = report.FindBottleneck()
		}
		switch code := exit.Of(err); {
		case code == exit.Held:
			best = report
		case code == exit.Missed, code == exit.Process, code == exit.Refused, errors.Is(err, loadtest.ErrStoppedServing):
			limit = err // An overloaded server may reject requests or drop connections.
		default:
			return false, fmt.Errorf("at %d messages per second: %w", rate, err)
		}
		fmt.Fprintf(out, "  %9s/s  %s\n", result.Number(float64(rate)), trialLine(report, err, plan.Objective))
		return err == nil, nil
	})
	switch {
	case err != nil:
		return nil, err
	case held == 0:
		return nil, fmt.Errorf("the SLO was not met even at 1 message per second: %w", limit)
	case exit.Of(limit) == exit.Process || missed == 0:
		best.Warnings = append(best.Warnings, "The load generator was the bottleneck, so the server's capacity may be higher.")
	}
	best.Bottleneck = bottleneckFrom(bottlenecks, missed, held)
	best.More.Row("capacity", result.Gain("capacity", "passes at", float64(held), result.PerSecond).AsHeadline("capacity"))
	if missed != 0 {
		best.More.Row("capacity", result.Fact("capacity_missed", "fails at", float64(missed), result.PerSecond))
	}
	return best, nil
}

// bottleneckFrom describes the bottleneck at the failing rate. If that run ended without a report, it describes the
// passing rate.
func bottleneckFrom(bottlenecks map[int]string, failing, passing int) string {
	for _, rate := range []int{failing, passing} {
		if text := bottlenecks[rate]; text != "" {
			return fmt.Sprintf("at %s messages per second, %s", result.Number(float64(rate)), text)
		}
	}
	return ""
}

// trialLine summarizes the result of one run.
func trialLine(report *loadtest.Report, err error, objective slo.Objective) string {
	if err != nil {
		return "fail: " + err.Error()
	}
	var cells []string
	for _, term := range objective {
		f, _ := report.Figures().Find(term.Figure) // The SLO was met, so the metric exists.
		cells = append(cells, f.Name+" "+f.Text())
	}
	return "pass: " + strings.Join(cells, ", ")
}
