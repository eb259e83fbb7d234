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

// SearchCmd has the operator's commands for the search index.
type SearchCmd struct {
	Status  SearchStatusCmd  `cmd:"" default:"withargs" help:"Show whether the index has all messages, and how large it is."`
	Rebuild SearchRebuildCmd `cmd:"" help:"Throw the index away, and build it anew from the messages."`
}

// SearchStatusCmd shows how far the index has come.
type SearchStatusCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print it as one line of JSON."`
}

// Help is what `kith search status --help` says below its first line.
func (SearchStatusCmd) Help() string {
	return "Examples:\n\n  kith search\n  kith search status --json | jq .behind_ms\n\n" +
		"The index is written about once a second, with at most a quarter of a core. In a rush it falls behind, and catches up later."
}

// Run shows it.
func (c *SearchStatusCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *SearchStatusCmd) Execute(out io.Writer) error {
	var index httpapi.SearchIndex
	if err := c.call(context.Background(), http.MethodGet, "/admin/search", nil, &index); err != nil {
		return err
	}
	return printIndex(out, index, c.JSON)
}

// SearchRebuildCmd builds the index anew.
type SearchRebuildCmd struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help is what `kith search rebuild --help` says below its first line.
func (SearchRebuildCmd) Help() string {
	return "Examples:\n\n  kith search rebuild\n\n" +
		"The server keeps running. Until the index is whole, a search may find only the latest messages, and says so. The building goes on " +
		"if you end this command, and after a restart. The server does the same by itself if the index is missing or damaged, and after a restore."
}

// rebuildPoll is how often a rebuild is asked how far it is.
const rebuildPoll = 200 * time.Millisecond

// Run builds it, and waits until it is whole.
func (c *SearchRebuildCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *SearchRebuildCmd) Execute(out io.Writer) error {
	var index httpapi.SearchIndex
	shown, began := &progress{out: os.Stderr}, time.Now()
	err := c.call(context.Background(), http.MethodPost, "/admin/search/rebuild", struct{}{}, &index)
	for err == nil && index.Built < 1 {
		shown.show("building the index: %.0f %% after %s", 100*index.Built, time.Since(began).Round(time.Second))
		time.Sleep(rebuildPoll)
		err = c.call(context.Background(), http.MethodGet, "/admin/search", nil, &index)
	}
	if shown.clear(); err != nil {
		return err
	}
	return printIndex(out, index, c.JSON)
}

// usualLag is by how much the index is behind whenever people write.
const usualLag = 3 * time.Second

func printIndex(out io.Writer, index httpapi.SearchIndex, asJSON bool) error {
	if asJSON {
		return printJSON(out, index)
	}
	state := "is up to date"
	if behind := time.Duration(index.BehindMs) * time.Millisecond; index.Built < 1 {
		state = fmt.Sprintf("is being built: about %.0f %% are done", 100*index.Built)
	} else if behind > usualLag {
		state = fmt.Sprintf("is %s behind", behind.Round(time.Second))
	}
	_, err := fmt.Fprintf(out, "The search index %s. It takes %.1f MiB.\n", state, float64(index.Bytes)/(1<<20))
	return err
}
