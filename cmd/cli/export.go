package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/archive"
	"kith/gateway/files"
	"kith/gateway/httpapi"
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
func (c *ExportCmd) Run() error { return c.run(os.Stdout) }

func (c *ExportCmd) run(out io.Writer) (err error) {
	path := c.Path
	if path == "" {
		if path = c.User + ".zip"; !safeName(c.User) {
			return usage("specify the file: this user id cannot be a part of its name")
		}
	}
	config, err := Load(ConfigFlags{File: c.File, Set: c.Set}, os.Environ())
	if err != nil {
		return err
	}
	tenant, err := config.tenantNamed(c.Tenant)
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
	err := c.ask(context.Background(), http.MethodGet, "/readyz", nil, &ready)
	if why := ready.Checks[filesCheck]; err == nil && why != "ok" {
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

// exporter implements httpapi.Exporter.
type exporter struct{ *node }

// Permit implements httpapi.Exporter.
func (e exporter) Permit(who entity.Caller) error { return e.take(who, &pb.TakeExportRequest{}) }

// Export implements httpapi.Exporter.
func (e exporter) Export(to io.Writer, who entity.Caller, language string, allowed func() error) error {
	return e.write(to, who, language, func(v *entity.View) error {
		if err := allowed(); err != nil {
			return err
		}
		now, err := entity.Ask[*pb.ExportedResponse](v, &pb.ExportedRequest{})
		if err == nil && now.Times == nil {
			err = errors.New("the copy was stopped")
		}
		return err
	})
}

// take tells a person's devices about a copy, or returns why there is none.
func (n *node) take(who entity.Caller, req *pb.TakeExportRequest) error {
	_, err := n.call(who, "Accounts.TakeExport", req)
	return err
}

const (
	// busyPause and busyTries are how long an export waits if the server has too many queries. 30 s.
	busyPause = 250 * time.Millisecond
	busyTries = 120
)

// write writes the copy of everything about a person. It calls allowed for each page.
func (n *node) write(to io.Writer, who entity.Caller, language string, allowed func(v *entity.View) error) error {
	if !slices.Contains(archive.Languages, language) {
		language = archive.Languages[0]
	}
	source := func(look func(v *entity.View)) error {
		var refused error
		err := n.patiently(func() error {
			if busy := n.host.Look(who, func(v *entity.View) {
				if refused = allowed(v); refused == nil {
					look(v)
				}
			}); busy != nil {
				return busy
			}
			return nil
		}, isBusy)
		return cmp.Or(err, refused)
	}
	fetch := func(place *pb.FilePlace) (*archive.Fetched, error) {
		return n.fetchForCopy(who, place, func() error { return source(func(*entity.View) {}) })
	}
	return archive.Archive{Who: who, Language: language, At: n.host.Now(), Source: source, Fetch: fetch}.Write(to)
}

// fetchForCopy opens a file as a download does. It waits for a place among the transfers, but not for a store
// that is down. allowed is called twice a second.
func (n *node) fetchForCopy(who entity.Caller, place *pb.FilePlace, allowed func() error) (fetched *archive.Fetched, err error) {
	err = n.patiently(func() error {
		f, err := n.depot.Find(who, place, files.Whole)
		if err != nil {
			return err
		}
		body, err := f.Open(0, f.Bytes, allowed)
		if err == nil {
			fetched = &archive.Fetched{ReadCloser: body, Kind: f.Kind, Mime: f.Mime, Name: f.Name}
		}
		return err
	}, func(err error) bool { return isBusy(err) && n.depot.Warning() == nil })
	if errors.Is(err, files.ErrLost) {
		err = archive.ErrLost
	}
	return fetched, err
}

// patiently calls try again while its error is one that passes.
func (n *node) patiently(try func() error, passes func(error) bool) (err error) {
	for range busyTries {
		if err := n.running(); err != nil {
			return err
		}
		if err = try(); err == nil || !passes(err) {
			break
		}
		time.Sleep(busyPause)
	}
	return err
}

func isBusy(err error) bool {
	code := entity.Public(err).Code
	return code == entity.Overloaded || code == entity.Exhausted
}

// running returns an error once the node has begun to stop.
func (n *node) running() error {
	select {
	case <-n.draining:
		return errors.New("the server is stopping")
	default:
		return nil
	}
}

// Permit implements httpapi.Admin.
func (o operator) Permit(req httpapi.ExportRequest) (who entity.Caller, err error) {
	if who, err = o.person(req.Tenant, req.User); err != nil {
		return who, err
	}
	if err := o.take(who, &pb.TakeExportRequest{Operator: true, Silent: req.Silent}); err != nil {
		return who, err
	}
	o.log.Warn("an operator exports everything about a user", "user", who.Ref().String(), "silent", req.Silent)
	return who, nil
}

// Export implements httpapi.Admin.
func (o operator) Export(to io.Writer, who entity.Caller, language string) error {
	err := o.write(to, who, language, func(*entity.View) error { return nil })
	if err != nil {
		o.log.Warn("an operator's export has broken off", "user", who.Ref().String(), "error", err)
	}
	return err
}
