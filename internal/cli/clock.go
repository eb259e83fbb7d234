package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"kith/gateway/httpapi"
)

// ClockCmd shows what time a server believes it is, and has it believe its machine.
type ClockCmd struct {
	Show   ClockShowCmd   `cmd:"" default:"withargs" help:"Show what time it is for a running server, and for its machine."`
	Accept ClockAcceptCmd `cmd:"" help:"Say that the machine's clock is right."`
}

// ClockShowCmd shows both.
type ClockShowCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print them as one line of JSON."`
}

// Help is what `kith clock show --help` says below its first line.
func (ClockShowCmd) Help() string {
	return "Examples:\n\n  kith clock\n  kith clock accept\n\n" +
		"If the machine's clock jumps by more than an hour, the server ignores it and counts the time itself, so that a wrong clock " +
		"changes no message's time and deletes nothing. Correct the clock, or, if it is right, run kith clock accept."
}

// Run shows them.
func (c *ClockShowCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ClockShowCmd) Execute(out io.Writer) error {
	var clock httpapi.Clock
	if err := c.call(context.Background(), http.MethodGet, "/admin/clock", nil, &clock); err != nil {
		return err
	}
	return printClock(out, clock, c.JSON)
}

// ClockAcceptCmd accepts the machine's.
type ClockAcceptCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help is what `kith clock accept --help` says below its first line.
func (ClockAcceptCmd) Help() string {
	return "Examples:\n\n  kith clock\n  kith clock accept\n\n" +
		"Compare `kith clock` with another clock first: messages that have expired by the accepted time are deleted."
}

// Run accepts it.
func (c *ClockAcceptCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ClockAcceptCmd) Execute(out io.Writer) error {
	var clock httpapi.Clock
	if err := c.call(context.Background(), http.MethodPost, "/admin/clock/accept", struct{}{}, &clock); err != nil {
		return err
	}
	return printClock(out, clock, c.JSON)
}

func printClock(out io.Writer, clock httpapi.Clock, asJSON bool) error {
	if asJSON {
		return printJSON(out, clock)
	}
	followed := "the server uses it"
	if !clock.Followed {
		followed = "the server ignores it (if it is right: kith clock accept)"
	}
	_, err := fmt.Fprintf(out, "server   %s\nmachine  %s; %s\n",
		clock.Time.Local().Format(time.DateTime), clock.Machine.Local().Format(time.DateTime), followed)
	return err
}
