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
	"kith/loadtest/exit"
	"kith/loadtest/slo"
)

// reportFlags say what must hold, and where the result goes. Every load has them.
type reportFlags struct {
	SLO        string `name:"slo" placeholder:"TERMS" help:"What must hold, or the exit code is 7, such as 'p99<50ms,lost=0'. It can name every figure that --json lists."`
	JSON       string `name:"json" placeholder:"FILE" help:"Also write the report as JSON; - is standard output."`
	NoProgress bool   `name:"no-progress" help:"Show no progress. It is only shown on a terminal."`

	instead runner // of running the plan once; may be nil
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
	out := os.Stdout
	if c.JSON == "-" {
		out = os.Stderr // Standard output is for the JSON.
	}
	if !c.NoProgress && isTerminal(os.Stderr) {
		plan.Progress = &loadtest.Progress{Out: os.Stderr}
	}
	judged := func(ctx context.Context, p loadtest.Plan) (*loadtest.Report, error) {
		report, err := run(ctx, p)
		return loadtest.Judge(ctx, report, err, p.Objective)
	}
	once := c.instead
	if once == nil {
		once = runOnce
	}
	report, err := once(ctx, out, plan, judged)
	if report == nil {
		return err
	}
	return errors.Join(err, report.WriteTable(out, isTerminal(out) && os.Getenv("NO_COLOR") == ""), exit.With(exit.Result, c.writeJSON(report)))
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

func (c *reportFlags) writeJSON(report *loadtest.Report) error {
	switch c.JSON {
	case "":
		return nil
	case "-":
		return report.WriteJSON(os.Stdout)
	}
	f, err := os.Create(c.JSON)
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return errors.Join(report.WriteJSON(f), f.Close())
}
