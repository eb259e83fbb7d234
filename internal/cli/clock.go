package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"kith.example/gateway/adminapi"
)

// ClockCmd groups the clock commands.
type ClockCmd struct {
	Show   ClockShowCmd   `cmd:"" default:"withargs" help:"Show the server's time and the system time."`
	Accept ClockAcceptCmd `cmd:"" help:"Accept the system clock as correct after a jump."`
}

// ClockShowCmd shows the server's time and the system time.
type ClockShowCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith clock show`.
func (ClockShowCmd) Help() string {
	return "Examples:\n\n  kith clock\n  kith clock accept\n\n" +
		"If the system clock jumps by more than 1 hour, the server ignores the jump and keeps its own time. This " +
		"prevents a wrong clock from misdating messages or expiring data early. Fix the system clock or, if the new " +
		"time is correct, run kith clock accept."
}

// Run implements `kith clock show`.
func (c *ClockShowCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClockShowCmd) Execute(out io.Writer) error {
	var clock adminapi.Clock
	if err := c.call(context.Background(), http.MethodGet, "/admin/clock", nil, &clock); err != nil {
		return err
	}
	return printClock(out, clock, c.JSON)
}

// ClockAcceptCmd switches the server to the system clock after a jump.
type ClockAcceptCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith clock accept`.
func (ClockAcceptCmd) Help() string {
	return "Examples:\n\n  kith clock\n  kith clock accept\n\n" +
		"Check the output of `kith clock` against a trusted clock first. The server deletes all messages that have " +
		"expired as of the accepted time."
}

// Run implements `kith clock accept`.
func (c *ClockAcceptCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ClockAcceptCmd) Execute(out io.Writer) error {
	var clock adminapi.Clock
	if err := c.call(context.Background(), http.MethodPost, "/admin/clock/accept", struct{}{}, &clock); err != nil {
		return err
	}
	return printClock(out, clock, c.JSON)
}

func printClock(out io.Writer, clock adminapi.Clock, asJSON bool) error {
	if asJSON {
		return printJSON(out, clock)
	}
	followed := "in use"
	if !clock.Followed {
		followed = "ignored (if this time is correct, run kith clock accept)"
	}
	_, err := fmt.Fprintf(out, "server   %s\nmachine  %s; %s\n",
		clock.Time.Local().Format(time.DateTime), clock.Machine.Local().Format(time.DateTime), followed)
	return err
}
