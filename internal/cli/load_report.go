package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"kith/loadtest"
	"kith/loadtest/result"
	"kith/loadtest/slo"
)

// reportFlags say what must hold, and where the result goes. Every load has them.
type reportFlags struct {
	SLO  string `name:"slo" placeholder:"TERMS" help:"What must hold, or the exit code is 7, such as 'p99<50ms,lost=0'. It can name every figure that --json lists."`
	JSON string `name:"json" placeholder:"FILE" help:"Also write the report as JSON; - is standard output."`
	outputFlags
	NoProgress bool `name:"no-progress" help:"Show no progress. It is only shown on a terminal."`

	instead runner           // of running the plan once; may be nil
	flags   []result.Setting // of the command, for its result
	store   string           // a folder on the disk of the store, if the load makes one
}

// A planRun carries out a plan, from finding or starting the server to stopping it.
type planRun func(context.Context, loadtest.Plan) (*loadtest.Report, error)

// A runner does something with a plan and its run. It tells people about it on out.
type runner func(ctx context.Context, out io.Writer, plan loadtest.Plan, run planRun) (*loadtest.Report, error)

// reporting lets `kith load run` reach these flags in any command.
func (c *reportFlags) reporting() *reportFlags { return c }

// report prints the plan, runs it, and prints the results.
func (c *reportFlags) report(plan loadtest.Plan, run planRun) error {
	var err error
	if plan.Objective, err = slo.Parse(c.SLO); err != nil {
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
		return errors.Join(err, report.WriteTable(out, isColourful(out)), c.write(report))
	case err == nil || ExitCode(err) == exitUsage:
		return err
	}
	failure := plan.Failure(err, c.flags) // Else a script would take the files of an earlier run for those of this one.
	return errors.Join(err, writeResult(c.JSON, func(out io.Writer) error { return result.WriteJSON(out, failure) }), c.outputFlags.write(failure))
}

func runOnce(ctx context.Context, out io.Writer, plan loadtest.Plan, run planRun) (*loadtest.Report, error) {
	if _, err := fmt.Fprintln(out, "kith load", plan); err != nil {
		return nil, err
	}
	return run(ctx, plan)
}

// isTerminal reports whether a file is a terminal.
func isTerminal(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// recorded runs a plan once, and adds to its report what has happened meanwhile, the flags and the machine.
func (c *reportFlags) recorded(ctx context.Context, p loadtest.Plan, run planRun) (*loadtest.Report, error) {
	p.Progress = &loadtest.Progress{Recorder: loadtest.Record()}
	if !c.NoProgress && isTerminal(os.Stderr) {
		p.Progress.Out = os.Stderr
	}
	report, err := run(ctx, p)
	if p.Progress.Recorder.Finish(report); report != nil {
		report.AddContext(c.flags, c.store)
	}
	return report, err
}

// write writes the files that the flags ask for.
func (c *reportFlags) write(report *loadtest.Report) error {
	return errors.Join(writeResult(c.JSON, report.WriteJSON), c.outputFlags.write(report.Result()))
}
