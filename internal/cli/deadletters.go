package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"kith/gateway/httpapi"
)

// DeadLettersCmd lists and replays dead letters.
type DeadLettersCmd struct {
	List   DeadLettersListCmd   `cmd:"" help:"List the dead letters of a running server, without their contents."`
	Replay DeadLettersReplayCmd `cmd:"" help:"Deliver all of them again."`
}

// DeadLettersListCmd lists them.
type DeadLettersListCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print them as one line of JSON."`
}

// Help is what `kith deadletters list --help` says below its first line.
func (DeadLettersListCmd) Help() string {
	return "Examples:\n\n  kith deadletters list\n  kith deadletters list --json | jq '.letters[].method'\n\n" +
		"Dead letters are internal commands that have failed five times, and webhook events that could not be delivered for as " +
		"long as the tenant's policy allows. Commands that this version of the server does not know are not dead letters: they " +
		"wait, and are delivered when a version starts that does. The server's log has the details."
}

// Run lists them.
func (c *DeadLettersListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *DeadLettersListCmd) Execute(out io.Writer) error {
	var list httpapi.DeadLetters
	if err := c.call(context.Background(), http.MethodGet, "/admin/deadletters", nil, &list); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, list)
	}
	err := printTable(out, list.Items, "there are no dead letters", "PARKED\tMETHOD\tFROM\tTO A\tREASON", func(l httpapi.DeadLetter) []string {
		return []string{localTime(l.ParkedAt, "waiting"), l.Method, l.From, strings.ToLower(l.To), printable(l.Reason)}
	})
	if more := list.Total - len(list.Items); more > 0 && err == nil {
		_, err = fmt.Fprintf(out, "and %d more\n", more)
	}
	return err
}

// DeadLettersReplayCmd replays them.
type DeadLettersReplayCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help is what `kith deadletters replay --help` says below its first line.
func (DeadLettersReplayCmd) Help() string {
	return "Example:\n\n  kith deadletters replay && kith deadletters list\n\n" +
		"They are delivered in the order in which they were sent. Those that fail become dead letters again."
}

// Run replays them.
func (c *DeadLettersReplayCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *DeadLettersReplayCmd) Execute(out io.Writer) error {
	var done httpapi.ReplayResult
	if err := c.call(context.Background(), http.MethodPost, "/admin/deadletters/replay", struct{}{}, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	_, err := fmt.Fprintf(out, "delivering %d dead letters again\n", done.Replayed)
	return err
}
