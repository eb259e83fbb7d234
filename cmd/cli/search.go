package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/gateway/httpapi"
	"kith/storage"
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
func (c *SearchStatusCmd) Run() error { return c.run(os.Stdout) }

func (c *SearchStatusCmd) run(out io.Writer) error {
	var index httpapi.SearchIndex
	if err := c.ask(context.Background(), http.MethodGet, "/admin/search", nil, &index); err != nil {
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
func (c *SearchRebuildCmd) Run() error { return c.run(os.Stdout) }

func (c *SearchRebuildCmd) run(out io.Writer) error {
	var index httpapi.SearchIndex
	shown, began := &progress{out: os.Stderr}, time.Now()
	err := c.ask(context.Background(), http.MethodPost, "/admin/search/rebuild", struct{}{}, &index)
	for err == nil && index.Built < 1 {
		shown.show("building the index: %.0f %% after %s", 100*index.Built, time.Since(began).Round(time.Second))
		time.Sleep(rebuildPoll)
		err = c.ask(context.Background(), http.MethodGet, "/admin/search", nil, &index)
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

// Search implements httpapi.Admin.
func (o operator) Search(rebuild bool) (httpapi.SearchIndex, error) {
	if o.index == nil {
		return httpapi.SearchIndex{}, entity.Errorf(entity.Conflict, "this server has no search index: it has search = false, or its disk was full when it started")
	}
	if rebuild {
		if err := o.host.RebuildIndex(); err != nil {
			return httpapi.SearchIndex{}, err
		}
	}
	status, _ := o.host.IndexStatus()
	return httpapi.SearchIndex{Built: status.Built, BehindMs: status.Behind.Milliseconds(), Bytes: o.index.Bytes()}, nil
}

// indexFiles bounds the open files of the index. 100 have some gigabytes.
const indexFiles = 100

// openIndex opens the store of the search index. If search is off, it deletes it: nothing would take revoked words out of it.
func (n *node) openIndex() error {
	dir := filepath.Join(n.config.DataDir, indexFolder)
	if !n.config.Search {
		return os.RemoveAll(dir)
	}
	index, err := storage.OpenScratch(storage.Config{Dir: dir, MaxOpenFiles: indexFiles, Logger: n.log}, n.db)
	if errors.Is(err, storage.ErrFull) {
		n.log.Error("the disk has no room for the search index; until the next start, searches find only the latest messages")
		return os.RemoveAll(dir)
	}
	if err == nil {
		n.index = index
	}
	return err
}

// indexStore returns the index as an interface that is nil if there is none.
func (n *node) indexStore() host.IndexStore {
	if n.index == nil {
		return nil
	}
	return n.index
}

// indexPatience is how long a purge waits for the index. If that is further behind, the purge fails, and is tried again later.
const indexPatience = time.Minute

// purgeIndex removes the words of deleted messages from the files of the index.
func (n *node) purgeIndex(ctx context.Context) error {
	if n.index == nil {
		return nil
	}
	waiting, cancel := context.WithTimeout(ctx, indexPatience)
	defer cancel()
	behind := n.host.AwaitIndex(waiting)
	if behind != nil {
		behind = fmt.Errorf("the search index is behind, and may have words that were deleted: %w", behind)
	}
	return errors.Join(behind, n.index.Purge(ctx))
}
