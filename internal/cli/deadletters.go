package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"kith.example/gateway/adminapi"
)

// DeadLettersCmd lists and replays dead letters.
type DeadLettersCmd struct {
	List   DeadLettersListCmd   `cmd:"" help:"List dead letters, without their payloads."`
	Replay DeadLettersReplayCmd `cmd:"" help:"Retry delivery of all dead letters."`
}

// DeadLettersListCmd lists dead letters.
type DeadLettersListCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith deadletters list`.
func (DeadLettersListCmd) Help() string {
	return "Examples:\n\n  kith deadletters list\n  kith deadletters list --json | jq '.letters[].method'\n\n" +
		"A dead letter is an internal command that failed 5 times, or a webhook event that could not be delivered " +
		"within the tenant's retry period. See the server log for details.\n\n" +
		"Commands that this server version does not recognize are not dead letters. They stay queued until you start a " +
		"version that supports them."
}

// Run implements `kith deadletters list`.
func (c *DeadLettersListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *DeadLettersListCmd) Execute(out io.Writer) error {
	var list adminapi.DeadLetters
	if err := c.call(context.Background(), http.MethodGet, "/admin/deadletters", nil, &list); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, list)
	}
	err := printTable(out, list.Items, "no dead letters", "FAILED AT\tMETHOD\tFROM\tTO\tREASON", func(l adminapi.DeadLetter) []string {
		return []string{localTime(l.ParkedAt, "waiting"), l.Method, l.From, strings.ToLower(l.To), printable(l.Reason)}
	})
	if more := list.Total - len(list.Items); more > 0 && err == nil {
		_, err = fmt.Fprintf(out, "and %d more\n", more)
	}
	return err
}

// DeadLettersReplayCmd retries delivery of all dead letters.
type DeadLettersReplayCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith deadletters replay`.
func (DeadLettersReplayCmd) Help() string {
	return "Example:\n\n  kith deadletters replay && kith deadletters list\n\n" +
		"Dead letters are replayed in their original order. Any that fail again return to the list."
}

// Run implements `kith deadletters replay`.
func (c *DeadLettersReplayCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *DeadLettersReplayCmd) Execute(out io.Writer) error {
	var done adminapi.ReplayResult
	if err := c.call(context.Background(), http.MethodPost, "/admin/deadletters/replay", struct{}{}, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	_, err := fmt.Fprintf(out, "replaying %d dead letters\n", done.Replayed)
	return err
}
