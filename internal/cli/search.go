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

// SearchCmd groups the search index commands.
type SearchCmd struct {
	Status  SearchStatusCmd  `cmd:"" default:"withargs" help:"Show the search index's status and size."`
	Rebuild SearchRebuildCmd `cmd:"" help:"Rebuild the search index from stored messages."`
}

// SearchStatusCmd shows the status of the search index.
type SearchStatusCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith search status`.
func (SearchStatusCmd) Help() string {
	return "Examples:\n\n  kith search\n  kith search status --json | jq .behind_ms\n\n" +
		"The index is updated about once per second, using at most a quarter of a CPU core. Under heavy load, it falls " +
		"behind and catches up later."
}

// Run implements `kith search status`.
func (c *SearchStatusCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *SearchStatusCmd) Execute(out io.Writer) error {
	var index adminapi.SearchIndex
	if err := c.call(context.Background(), http.MethodGet, "/admin/search", nil, &index); err != nil {
		return err
	}
	return printIndex(out, index, c.JSON)
}

// SearchRebuildCmd rebuilds the search index and waits for it to finish.
type SearchRebuildCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith search rebuild`.
func (SearchRebuildCmd) Help() string {
	return "Examples:\n\n  kith search rebuild\n\n" +
		"The server stays online. Until the rebuild finishes, searches may find only recent messages, and their " +
		"results are marked as incomplete. The rebuild continues if you interrupt this command or restart the server. " +
		"The server rebuilds the index automatically after a restore, or if the index is missing or damaged."
}

// rebuildPoll is the polling interval for rebuild progress.
const rebuildPoll = 200 * time.Millisecond

// Run implements `kith search rebuild`.
func (c *SearchRebuildCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *SearchRebuildCmd) Execute(out io.Writer) error {
	var index adminapi.SearchIndex
	shown := &progress{out: os.Stderr}
	began := time.Now()
	err := c.call(context.Background(), http.MethodPost, "/admin/search/rebuild", struct{}{}, &index)
	for err == nil && index.Built < 1 {
		shown.show("building the index: %.0f%% after %s", 100*index.Built, time.Since(began).Round(time.Second))
		time.Sleep(rebuildPoll)
		err = c.call(context.Background(), http.MethodGet, "/admin/search", nil, &index)
	}
	shown.clear()
	if err != nil {
		return err
	}
	return printIndex(out, index, c.JSON)
}

// usualLag is the normal indexing delay on an active server, which is reported as up to date.
const usualLag = 3 * time.Second

func printIndex(out io.Writer, index adminapi.SearchIndex, asJSON bool) error {
	if asJSON {
		return printJSON(out, index)
	}
	state := "is up to date"
	if behind := time.Duration(index.BehindMs) * time.Millisecond; index.Built < 1 {
		state = fmt.Sprintf("is being built (about %.0f%% done)", 100*index.Built)
	} else if behind > usualLag {
		state = fmt.Sprintf("is %s behind", behind.Round(time.Second))
	}
	_, err := fmt.Fprintf(out, "The search index %s. Size: %.1f MiB.\n", state, float64(index.Bytes)/(1<<20))
	return err
}
