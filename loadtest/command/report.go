package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/slo"
)

// reportFlags set the SLO and the output files. Every load test embeds them.
type reportFlags struct {
	SLO  string `name:"slo" placeholder:"TERMS" help:"Pass criteria, such as 'p99<50ms,lost=0', using any metric in the --json output. The exit code is 7 if they are not met."`
	JSON string `name:"json" placeholder:"FILE" help:"Also write the report as JSON. Use - for standard output."`
	outputFlags
	NoProgress bool `name:"no-progress" help:"Hide the progress display."`

	instead runner           // replaces runOnce if not nil
	flags   []result.Setting // the command's flags, recorded in the result
	store   string           // a directory on the store's disk, if the test creates a store
}

// A planRun runs a plan once, including starting and stopping the server if necessary.
type planRun func(context.Context, loadtest.Plan) (*loadtest.Report, error)

// A runner calls run one or more times and prints its progress to out.
type runner func(ctx context.Context, out io.Writer, plan loadtest.Plan, run planRun) (*loadtest.Report, error)

// reporting gives `kith load run` access to these flags in any command that embeds them.
func (c *reportFlags) reporting() *reportFlags { return c }

// report prints the plan, runs it, and prints the results.
func (c *reportFlags) report(plan loadtest.Plan, run planRun) error {
	var err error
	if plan.Objective, err = slo.Parse(c.SLO); err != nil {
		return err
	}
	if plan.Barrier, err = inheritedBarrier(); err != nil {
		return err
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	out, err := prepareResults(nil, c.JSON, c.CSV, c.HTML)
	if err != nil {
		return err
	}
	judged := func(ctx context.Context, p loadtest.Plan) (*loadtest.Report, error) {
		report, err := c.recorded(ctx, p, run)
		return loadtest.Evaluate(ctx, report, err, p.Objective)
	}
	once := c.instead
	if once == nil {
		once = runOnce
	}
	report, err := once(ctx, out, plan, judged)
	switch {
	case report != nil:
		return errors.Join(err, report.WriteTable(out, useColor(out)), c.write(report))
	case err == nil || exitCode(err) == exit.Usage:
		return err
	}
	failure := plan.Failure(err, c.flags) // Overwrite old results so that scripts do not read stale data.
	return errors.Join(err, writeResult(c.JSON, func(out io.Writer) error { return result.WriteJSON(out, failure) }), c.outputFlags.write(failure))
}

func runOnce(ctx context.Context, out io.Writer, plan loadtest.Plan, run planRun) (*loadtest.Report, error) {
	if _, err := fmt.Fprintln(out, "kith load", plan); err != nil {
		return nil, err
	}
	return run(ctx, plan)
}

func isTerminal(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// recorded runs a plan once and adds the time series, flags and machine details to its report.
func (c *reportFlags) recorded(ctx context.Context, p loadtest.Plan, run planRun) (*loadtest.Report, error) {
	p.Progress = &loadtest.Progress{Recorder: loadtest.Record()}
	p.Progress.Recorder.SharedMachine = p.Barrier != nil
	if !c.NoProgress && isTerminal(os.Stderr) {
		p.Progress.Out = os.Stderr
	}
	report, err := run(ctx, p)
	p.Progress.Recorder.Finish(report)
	if report != nil {
		report.AddContext(c.flags, c.store)
	}
	return report, err
}

// write saves the report in the formats selected by --json, --csv and --html.
func (c *reportFlags) write(report *loadtest.Report) error {
	return errors.Join(writeResult(c.JSON, report.WriteJSON), c.outputFlags.write(report.Result()))
}
