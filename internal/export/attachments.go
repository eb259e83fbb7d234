package export

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"strings"
	"unicode"

	conversations "kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A Fetch opens a file with the same access checks as a download by the user. It returns an *entity.Error
// if the request is rejected. Reads from the file fail once the export is aborted.
type Fetch func(place *pb.FilePlace) (*OpenFile, error)

// OpenFile is an uploaded file that is open for reading.
type OpenFile struct {
	io.ReadCloser
	Kind pb.FileMetadata_Kind
	Mime string
	Name string // empty if hidden from the user
}

// ErrLost is returned by a Fetch, or by a read from its file, when object storage is reachable but the
// file is missing or incomplete. The export notes the loss and continues, so that one lost file cannot
// block it forever.
var ErrLost = errors.New("file is missing from storage")

// An attachment describes an exported file, or explains why the file was omitted.
type attachment struct {
	Ref    string `json:"ref"`
	Name   string `json:"name,omitempty"`
	Path   string `json:"path,omitempty"`
	Absent string `json:"absent,omitempty"` // translated reason for the omission

	isImage bool
}

// ownPage is the page size for listing the user's uploads.
const ownPage = 100

// ownFiles writes the user's uploads and the pages that list them.
func (w *writer) ownFiles() error {
	b := w.newPager("files/", w.say("Your files"))
	for cursor, more := "", w.Fetch != nil && !w.isNarrowed(); more; more = cursor != "" {
		var page *pb.ListFilesResponse
		var unread error
		err := w.Source(func(v *entity.View) {
			page, unread = entity.Ask[*pb.ListFilesResponse](v, &pb.ListFilesRequest{Cursor: cursor, Limit: ownPage})
		})
		if err = cmp.Or(err, unread); err != nil {
			return err
		}
		for _, f := range page.Files {
			if err := b.ownFile(f); err != nil {
				return err
			}
		}
		cursor = page.Cursor
	}
	return b.close()
}

func (pg *pager) ownFile(f *pb.FileItem) (err error) {
	w := pg.w
	a := attachment{Ref: f.Ref, Name: f.Name, Absent: w.say("This file hasn’t finished uploading.")}
	if f.State != pb.OwnFile_UPLOADING {
		a, err = w.attach("files/yours/", &pb.FilePlace{Ref: f.Ref})
	}
	if err == nil {
		err = pg.nextPageIfFull()
	}
	if err != nil {
		return err
	}
	w.own++
	pg.html = pg.html.raw(`<article><header><b dir="auto">`).text(f.Name).raw("</b><time>").timestamp(f.At).raw("</time></header>")
	pg.show(a)
	pg.html = pg.html.raw("</article>")
	return nil
}

// attachments adds a message's files to the page, and writes any that are not yet in the archive.
func (pg *pager) attachments(seq uint64, content *pb.Content) error {
	if pg.w.Fetch == nil {
		return nil
	}
	for _, ref := range conversations.Files(content) {
		a, there := pg.w.attached[ref]
		if !there {
			var err error
			place := &pb.FilePlace{Ref: ref, ConversationId: pg.data.ConversationID, Seq: seq}
			if a, err = pg.w.received(place, content.GetImage().GetOnce()); err != nil {
				return err
			}
		}
		pg.show(a)
	}
	return nil
}

// caseAttachments adds the files that the user attached to a case. The case keeps them after their uploads expire.
func (pg *pager) caseAttachments(caseID uint64, entry *pb.CaseEntry) (err error) {
	if pg.w.Fetch == nil {
		return nil
	}
	for _, content := range entry.Attachments {
		for _, ref := range conversations.Files(content) {
			a, written := pg.w.attached[ref]
			if !written {
				a, err = pg.w.attach("files/yours/", &pb.FilePlace{Ref: ref, CaseId: caseID})
			}
			if err != nil {
				return err
			}
			pg.show(a)
		}
	}
	return nil
}

// received exports a received file. It omits view-once photos and files from channels and pages.
func (w *writer) received(place *pb.FilePlace, once bool) (attachment, error) {
	if w.isNarrowed() { // ownFiles has written nothing, so the file may be the user's own.
		if own, err := w.attach("files/yours/", &pb.FilePlace{Ref: place.Ref}); err != nil || own.Path != "" {
			return own, err
		}
	}
	if once { // Omitted even during the minute when the device can download it.
		return attachment{Ref: place.Ref, Absent: w.say("View-once photos aren’t included in exports.")}, nil
	}
	var carried *pb.CheckAttachmentResponse
	var refused error
	err := w.Source(func(v *entity.View) {
		carried, refused = entity.Ask[*pb.CheckAttachmentResponse](v, &pb.CheckAttachmentRequest{
			ConversationId: place.ConversationId,
			Seq:            place.Seq,
			Ref:            place.Ref,
		})
	})
	switch {
	case err != nil:
		return attachment{}, err
	case refused != nil:
		return w.absenceReason(place.Ref, refused)
	case carried.Published: // Published files are not the user's data, and their total size is unbounded.
		return attachment{Ref: place.Ref, Name: carried.Name, Absent: w.say("Files from channels and pages aren’t included in exports.")}, nil
	}
	return w.attach("files/received/", place)
}

// attach copies a file into the given directory of the archive.
func (w *writer) attach(folder string, place *pb.FilePlace) (a attachment, err error) {
	f, err := w.Fetch(place)
	if err != nil {
		return w.absenceReason(place.Ref, err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	a = attachment{Ref: place.Ref, Name: f.Name, isImage: f.Kind == pb.FileMetadata_IMAGE}
	a.Path = folder + fileName(len(w.attached)+1, f.Name, f.Mime)
	if err = w.files.stream(a.Path, a.Ref, f); errors.Is(err, ErrLost) { // The partial entry has already been streamed.
		a, err = w.absenceReason(a.Ref, err)
	}
	w.attached[a.Ref] = a
	return a, err
}

// absenceReason turns an expected fetch error into a placeholder that explains the missing file. It
// returns any other error.
func (w *writer) absenceReason(ref string, why error) (attachment, error) {
	a := attachment{Ref: ref}
	refused := &entity.Error{Code: entity.Internal}
	errors.As(why, &refused)
	switch {
	case errors.Is(why, ErrLost):
		a.Absent = w.say("This file is missing from the server.")
	case refused.Code == entity.Expired || refused.Code == entity.NotFound:
		a.Absent = w.say("This file was deleted.")
	case refused.Code == entity.Denied || refused.Code == entity.Conflict:
		a.Absent = w.say("This file is not available to you.")
	default:
		return a, fmt.Errorf("fetch a file: %w", why)
	}
	return a, nil
}

// show adds a file to the page.
func (pg *pager) show(a attachment) {
	pg.data.Files = append(pg.data.Files, a)
	if a.Path == "" {
		pg.html = pg.html.raw("<p><i>").text(a.Absent).raw("</i></p>")
		return
	}
	folder, name := path.Split(a.Path)
	address := pg.pathToRoot() + folder + url.PathEscape(name)
	m := pg.html.raw(`<p><a dir="auto" download href="`).text(address).raw(`">`)
	if a.isImage {
		m = m.raw(`<img loading="lazy" src="`).text(address).raw(`" alt="`).text(pg.w.say("Photo")).raw(`">`)
	} else {
		m = m.text(name)
	}
	pg.html = m.raw("</a></p>")
}

// These limits keep file names well within the 260-character path limit on Windows.
const (
	maxStemBytes      = 80
	maxExtensionBytes = 16
)

// extensions maps each MIME type that the server detects to a file extension.
var extensions = map[string]string{
	"image/jpeg": ".jpg", "image/png": ".png", "image/gif": ".gif", "image/webp": ".webp",
	"audio/wav": ".wav", "audio/flac": ".flac", "audio/ogg": ".ogg", "audio/mpeg": ".mp3", "audio/mp4": ".m4a", "audio/webm": ".webm",
	"video/mp4": ".mp4", "video/quicktime": ".mov", "video/webm": ".webm",
}

// fileName returns a file name that is valid on every OS. The number prefix makes it unique and avoids
// reserved names such as CON. The uploader's extension is kept only if mime is not in extensions.
func fileName(number int, name, mime string) string {
	name = strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Letter, unicode.Mark, unicode.Digit) || r == '.' || r == '-' {
			return r
		}
		return '_'
	}, name)
	extension := path.Ext(name)
	if len(extension) < len(".x") || len(extension) > maxExtensionBytes {
		extension = ""
	}
	stem := strings.TrimSuffix(name, extension)
	stem = strings.ToValidUTF8(stem[:min(len(stem), maxStemBytes)], "")
	return strings.TrimRight(fmt.Sprint(number, "-", stem), ".-") + cmp.Or(extensions[mime], extension)
}
