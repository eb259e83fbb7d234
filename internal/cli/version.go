package cli

import (
	"fmt"
	"io"
	"os"
	"runtime"

	"kith.example/gateway/adminapi"
	"kith.example/internal/server"
	"kith.example/storage"
)

// VersionCmd prints the version.
type VersionCmd struct {
	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith version`.
func (VersionCmd) Help() string { return "Examples:\n\n  kith version --json" }

// Run implements `kith version`.
func (c *VersionCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *VersionCmd) Execute(out io.Writer) error {
	build := adminapi.ThisBuild(server.Version)
	if c.JSON {
		return printJSON(out, struct {
			adminapi.Build
			StorageFormat int    `json:"storage_format"`
			OS            string `json:"os"`
			Arch          string `json:"arch"`
		}{build, storage.FormatVersion, runtime.GOOS, runtime.GOARCH})
	}
	commit := ""
	if build.Commit != "" {
		commit = ", commit " + build.Commit
		if build.Modified {
			commit += "-dirty"
		}
		if build.Committed != "" {
			commit += " from " + build.Committed
		}
	}
	_, err := fmt.Fprintf(out, "kith %s (%s, %s/%s, storage format %d%s)\n", build.Version, build.Go, runtime.GOOS,
		runtime.GOARCH, storage.FormatVersion, commit)
	return err
}
