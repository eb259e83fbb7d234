package exports

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/export"
	"kith.example/internal/hostcall"
	"kith.example/internal/intrusion"
	"kith.example/internal/service/files"
	"kith.example/internal/service/signin"
	"kith.example/internal/workgroup"
)

// An Archiver writes the archives of users' data.
type Archiver struct {
	Host       *cluster.Node
	Files      *files.Service
	Intrusions *intrusion.Detector
	Draining   workgroup.Draining

	// SignIn returns the service that decrypts email addresses, which opens later.
	SignIn func() *signin.Service
}

// Permit implements Exporter.
func (a *Archiver) Permit(who entity.Caller) error {
	return a.Begin(who, &pb.DownloadExportRequest{})
}

// Export implements Exporter.
func (a *Archiver) Export(to io.Writer, who entity.Caller, language string, allowed func() error) error {
	return a.Write(to, who, language, func(v *entity.View) error {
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

// Begin checks that the export is allowed and notifies the user's devices.
func (a *Archiver) Begin(who entity.Caller, req *pb.DownloadExportRequest) error {
	_, err := hostcall.As(a.Host, who, "Accounts.DownloadExport", req)
	if err == nil {
		a.recordExport(who, req)
	}
	return err
}

const (
	// If the server is overloaded, an export retries every busyPause, up to busyTries times (30 seconds).
	busyPause = 250 * time.Millisecond
	busyTries = 120
)

// Write writes an archive of all of a user's data. It calls allowed before reading each page.
func (a *Archiver) Write(to io.Writer, who entity.Caller, language string, allowed func(v *entity.View) error) error {
	return a.newArchive(who, language, allowed).Write(to)
}

func (a *Archiver) newArchive(who entity.Caller, language string, allowed func(v *entity.View) error) export.Archive {
	if !slices.Contains(export.Languages, language) {
		language = export.Languages[0]
	}
	source := func(look func(v *entity.View)) error {
		var refused error
		err := a.retryTransient(func() error {
			if busy := a.Host.WithView(who, func(v *entity.View) {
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
		return a.OpenFile(who, place, func() error { return source(func(*entity.View) {}) })
	}
	return export.Archive{Who: who, Language: language, At: a.Host.Now(), Source: source, Fetch: fetch, DecryptEmail: a.SignIn().DecryptEmail}
}

// OpenFile opens a file through the download path. It waits for a free transfer slot, but fails
// immediately if file storage is down. allowed is rechecked twice per second.
func (a *Archiver) OpenFile(who entity.Caller, place *pb.FilePlace, allowed func() error) (fetched *export.OpenFile, err error) {
	err = a.retryTransient(func() error {
		f, err := a.Files.Find(who, place, files.Original)
		if err != nil {
			return err
		}
		body, err := f.Open(0, f.Bytes, allowed)
		if err == nil {
			fetched = &export.OpenFile{ReadCloser: exportFileReader{body}, Kind: f.Kind, Mime: f.Mime, Name: f.Name}
		}
		return err
	}, func(err error) bool { return isBusy(err) && a.Files.Warning() == nil })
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

// RetryWhileBusy repeats a call for a while if the server is overloaded.
func (a *Archiver) RetryWhileBusy(call func() error) error { return a.retryTransient(call, isBusy) }

// retryTransient retries try, up to busyTries times, while passes reports that its error is transient.
func (a *Archiver) retryTransient(try func() error, passes func(error) bool) (err error) {
	for range busyTries {
		if err := a.Draining.Err(); err != nil {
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

// WriteForCase writes the part of a user's data that a legal hold covers.
func (a *Archiver) WriteForCase(to io.Writer, who entity.Caller, scope *pb.HoldScope) error {
	archive := a.newArchive(who, "", func(*entity.View) error { return nil })
	archive.Scope = scope
	return archive.Write(to)
}

// recordExport records the start of a download of a user's data.
func (a *Archiver) recordExport(who entity.Caller, req *pb.DownloadExportRequest) {
	event := intrusion.Event{Kind: intrusion.Exported, Tenant: who.Tenant}
	if !req.Silent {
		event.User = who.Number
	}
	switch {
	case req.Operator:
		event.Actor = "operator"
	case who.Key() != "":
		event.Actor = "key " + who.Key()
	}
	a.Intrusions.Record(event)
}
