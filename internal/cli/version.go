package cli

import (
	"fmt"
	"io"
	"os"
	"runtime"

	"kith/gateway/httpapi"
	"kith/internal/server"
	"kith/storage"
)

// VersionCmd prints the version.
type VersionCmd struct {
	JSON bool `name:"json" help:"Print one line of JSON."`
}

// Help is what `kith version --help` says below its first line.
func (VersionCmd) Help() string { return "Examples:\n\n  kith version --json" }

// Run prints it.
func (c *VersionCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *VersionCmd) Execute(out io.Writer) error {
	build := httpapi.ThisBuild(server.Version)
	if c.JSON {
		return printJSON(out, struct {
			httpapi.Build
			StorageFormat int    `json:"storage_format"`
			OS            string `json:"os"`
			Arch          string `json:"arch"`
		}{build, storage.FormatVersion, runtime.GOOS, runtime.GOARCH})
	}
	commit := ""
	if build.Commit != "" {
		commit = ", commit " + build.Commit
		if build.Modified {
			commit += " and changes"
		}
		if build.Committed != "" {
			commit += " of " + build.Committed
		}
	}
	_, err := fmt.Fprintf(out, "kith %s (%s, %s/%s, storage format %d%s)\n", build.Version, build.Go, runtime.GOOS, runtime.GOARCH, storage.FormatVersion, commit)
	return err
}
