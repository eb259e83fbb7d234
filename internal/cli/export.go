package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/internal/server"
)

// ExportCmd exports a user's data to a ZIP file.
type ExportCmd struct {
	AdminFlags

	User     string `arg:"" help:"User ID."`
	Path     string `arg:"" optional:"" name:"file" help:"File to create. Default: USER.zip."`
	Tenant   string `placeholder:"NAME" help:"The user's tenant. Default: the only configured tenant."`
	Language string `default:"en" enum:"en,ru,zh" help:"Language of the exported HTML pages: en, ru or zh."`
	Silent   bool   `help:"Do not notify the user. Use only when the law prohibits notification."`
}

// Help returns the detailed help for `kith export`.
func (ExportCmd) Help() string {
	return `Examples:

  kith export ann
  kith export ann /secure/ann.zip --language ru

Run this command as root or as the user who runs the server. The export contains all data stored about the
user, their files, the messages they can read, and the attachments in their direct conversations and groups.
The user is notified on all devices, and the export is recorded in the server log and the audit log (kith
audit list).`
}

// Run implements `kith export`.
func (c *ExportCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ExportCmd) Execute(out io.Writer) (err error) {
	path := c.Path
	if path == "" {
		path = c.User + ".zip"
		if !safeName(c.User) {
			return usage("specify an output file: this user ID is not a safe file name")
		}
	}
	cfg, err := config.Load(config.Flags{File: c.File, Set: c.Set}, os.Environ())
	if err != nil {
		return err
	}
	tenant, err := tenantOrDefault(cfg, c.Tenant)
	if err != nil {
		return err
	}
	resp, err := c.send(context.Background(), http.MethodPost, "/admin/export", adminapi.ExportRequest{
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

// whyBroken queries the readiness checks to explain a truncated export, because a response that is already
// streaming cannot carry an error.
func (c *ExportCmd) whyBroken() string {
	var ready struct{ Checks map[string]string }
	err := c.call(context.Background(), http.MethodGet, "/readyz", nil, &ready)
	if why := ready.Checks[server.FilesCheck]; err == nil && why != "ok" {
		return why
	}
	return "check the server log for details"
}

// safeName reports whether a user ID is safe to use as a file name.
func safeName(id string) bool {
	return id != "" && id[0] != '.' && id[0] != '-' && !slices.ContainsFunc([]byte(id), func(c byte) bool {
		return c <= ' ' || c == '/' || c == '\\' || c == 0x7F
	})
}

// save writes from to a new file that only its owner can read. It removes the file on error.
func save(path string, from io.Reader) (bytes int64, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return 0, err
	}
	bytes, err = io.Copy(f, from)
	if err = errors.Join(err, f.Close()); err != nil {
		return 0, errors.Join(fmt.Errorf("the export is incomplete: %w", err), os.Remove(path))
	}
	return bytes, nil
}
