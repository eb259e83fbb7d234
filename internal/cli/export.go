package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"

	"kith/gateway/httpapi"
	"kith/internal/config"
	"kith/internal/server"
)

// ExportCmd saves the copy of somebody's data.
type ExportCmd struct {
	AdminFlags

	User     string `arg:"" help:"User id."`
	Path     string `arg:"" optional:"" name:"file" help:"File to create. Default: USER.zip."`
	Tenant   string `placeholder:"NAME" help:"Tenant of the user. Default: the only one of the configuration."`
	Language string `default:"en" enum:"en,ru,zh" help:"Language of the pages: en, ru or zh."`
	Silent   bool   `help:"Do not tell the user. Only if a law forbids to tell them."`
}

// Help is what `kith export --help` says below its first line.
func (ExportCmd) Help() string {
	return `Examples:

  kith export ann
  kith export ann /secure/ann.zip --language ru

Only root and the user who runs the server can do this. The file contains everything that the server stores
about a person, their files, and the messages that they may read, with the files of direct conversations and groups.
All their devices show that a copy was made. The server's log and kith inspections record it, too.`
}

// Run saves the copy.
func (c *ExportCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *ExportCmd) Execute(out io.Writer) (err error) {
	path := c.Path
	if path == "" {
		if path = c.User + ".zip"; !safeName(c.User) {
			return usage("specify the file: this user id cannot be a part of its name")
		}
	}
	cfg, err := config.Load(config.Flags{File: c.File, Set: c.Set}, os.Environ())
	if err != nil {
		return err
	}
	tenant, err := cfg.TenantNamed(c.Tenant)
	if err != nil {
		return err
	}
	resp, err := c.send(context.Background(), http.MethodPost, "/admin/export", httpapi.ExportRequest{
		User: c.User, Tenant: tenant, Language: c.Language, Silent: c.Silent,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, resp.Body.Close()) }()
	bytes, err := save(path, resp.Body)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w; %s", err, c.whyBroken())
	}
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "saved %s, %d bytes\n", path, bytes)
	return err
}

// whyBroken asks the server why a copy has broken off. The response itself cannot say that any more.
func (c *ExportCmd) whyBroken() string {
	var ready struct{ Checks map[string]string }
	err := c.call(context.Background(), http.MethodGet, "/readyz", nil, &ready)
	if why := ready.Checks[server.FilesCheck]; err == nil && why != "ok" {
		return why
	}
	return "the server's log may say why"
}

// safeName reports whether a user id can be the name of a file.
func safeName(id string) bool {
	return id != "" && id[0] != '.' && id[0] != '-' && !slices.ContainsFunc([]byte(id), func(c byte) bool {
		return c <= ' ' || c == '/' || c == '\\' || c == 0x7F
	})
}

// save creates a file that only its owner can read. If it cannot be completed, it is removed.
func save(path string, from io.Reader) (bytes int64, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	bytes, err = io.Copy(f, from)
	if err = errors.Join(err, f.Close()); err != nil {
		return 0, errors.Join(fmt.Errorf("the copy is not complete: %w", err), os.Remove(path))
	}
	return bytes, nil
}
