package server

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/export"
	"kith.example/internal/service/files"
)

// Exporter implements exports.Exporter.
type Exporter struct{ *Node }

// Permit implements exports.Exporter.
func (e Exporter) Permit(who entity.Caller) error {
	return e.beginExport(who, &pb.DownloadExportRequest{})
}

// Export implements exports.Exporter.
func (e Exporter) Export(to io.Writer, who entity.Caller, language string, allowed func() error) error {
	return e.writeExport(to, who, language, func(v *entity.View) error {
		if err := allowed(); err != nil {
			return err
		}
		now, err := entity.Ask[*pb.GetExportResponse](v, &pb.GetExportRequest{})
		if err == nil && now.Times == nil {
			err = errors.New("the export was canceled")
		}
		return err
	})
}

// beginExport checks that the export is allowed and notifies the user's devices.
func (n *Node) beginExport(who entity.Caller, req *pb.DownloadExportRequest) error {
	_, err := n.CallAs(who, "Accounts.DownloadExport", req)
	if err == nil {
		n.recordExport(who, req)
	}
	return err
}

const (
	// If the server is overloaded, an export retries every busyPause, up to busyTries times (30 seconds).
	busyPause = 250 * time.Millisecond
	busyTries = 120
)

// writeExport writes an archive of all of a user's data. It calls allowed before reading each page.
func (n *Node) writeExport(to io.Writer, who entity.Caller, language string, allowed func(v *entity.View) error) error {
	return n.newArchive(who, language, allowed).Write(to)
}

func (n *Node) newArchive(who entity.Caller, language string, allowed func(v *entity.View) error) export.Archive {
	if !slices.Contains(export.Languages, language) {
		language = export.Languages[0]
	}
	source := func(look func(v *entity.View)) error {
		var refused error
		err := n.retryTransient(func() error {
			if busy := n.Host.WithView(who, func(v *entity.View) {
				refused = allowed(v)
				if refused == nil {
					look(v)
				}
			}); busy != nil {
				return busy
			}
			return nil
		}, isBusy)
		return cmp.Or(err, refused)
	}
	fetch := func(place *pb.FilePlace) (*export.OpenFile, error) {
		return n.fetchForExport(who, place, func() error { return source(func(*entity.View) {}) })
	}
	return export.Archive{Who: who, Language: language, At: n.Host.Now(), Source: source, Fetch: fetch, DecryptEmail: n.SignIn.DecryptEmail}
}

// fetchForExport opens a file through the download path. It waits for a free transfer slot, but fails
// immediately if file storage is down. allowed is rechecked twice per second.
func (n *Node) fetchForExport(who entity.Caller, place *pb.FilePlace, allowed func() error) (fetched *export.OpenFile, err error) {
	err = n.retryTransient(func() error {
		f, err := n.Files.Find(who, place, files.Original)
		if err != nil {
			return err
		}
		body, err := f.Open(0, f.Bytes, allowed)
		if err == nil {
			fetched = &export.OpenFile{ReadCloser: exportFileReader{body}, Kind: f.Kind, Mime: f.Mime, Name: f.Name}
		}
		return err
	}, func(err error) bool { return isBusy(err) && n.Files.Warning() == nil })
	if errors.Is(err, files.ErrLost) {
		err = export.ErrLost
	}
	return fetched, err
}

// exportFileReader reads a file for an export. Damage may only be detected at the end of the file.
type exportFileReader struct{ io.ReadCloser }

// Read implements io.Reader.
func (r exportFileReader) Read(b []byte) (int, error) {
	n, err := r.ReadCloser.Read(b)
	if errors.Is(err, files.ErrLost) {
		err = export.ErrLost
	}
	return n, err
}

// retryTransient retries try, up to busyTries times, while passes reports that its error is transient.
func (n *Node) retryTransient(try func() error, passes func(error) bool) (err error) {
	for range busyTries {
		if err := n.checkRunning(); err != nil {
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

// Permit implements adminapi.Admin.
func (o Operator) Permit(req adminapi.ExportRequest) (who entity.Caller, err error) {
	if who, err = o.Person(req.Tenant, req.User); err != nil {
		return who, err
	}
	if err := o.beginExport(who, &pb.DownloadExportRequest{Operator: true, Silent: req.Silent}); err != nil {
		return who, err
	}
	o.Log.Warn("operator is exporting a user's data", "user", who.Ref().String(), "silent", req.Silent)
	return who, nil
}

// Export implements adminapi.Admin.
func (o Operator) Export(to io.Writer, who entity.Caller, language string) error {
	err := o.writeExport(to, who, language, func(*entity.View) error { return nil })
	if err != nil {
		o.Log.Warn("operator export failed", "user", who.Ref().String(), "error", err)
	}
	return err
}
