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

	conversations "kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// A Fetch opens a file as a download by the person does. A refusal is an *entity.Error; reading fails
// when the copy has to end.
type Fetch func(place *pb.FilePlace) (*OpenFile, error)

// OpenFile is an uploaded file that is open for reading.
type OpenFile struct {
	io.ReadCloser
	Kind pb.FileMetadata_Kind
	Mime string
	Name string // empty: the person may not know it
}

// ErrLost is what a Fetch or its file returns if the store works, and does not have all of a file. The copy says
// so and goes on, because otherwise one lost file would keep somebody from their data for ever.
var ErrLost = errors.New("the file is lost")

// An attachment is a file in the copy, or the reason why it is not there.
type attachment struct {
	Ref    string `json:"ref"`
	Name   string `json:"name,omitempty"`
	Path   string `json:"path,omitempty"`
	Absent string `json:"absent,omitempty"` // a sentence for people

	isImage bool
}

// ownPage is the number of the person's files that are listed at once.
const ownPage = 100

// ownFiles writes all files that the person has uploaded, and the pages that list them.
func (w *writer) ownFiles() error {
	b := w.newPager("files/", w.say("Your files"))
	for cursor, more := "", w.Fetch != nil; more; more = cursor != "" {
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
	a := attachment{Ref: f.Ref, Name: f.Name, Absent: w.say("The upload of this file is not complete.")}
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

// attachments writes the files of a message that are not in the copy yet, and shows all of them in the page.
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

// received writes the file of a message, unless it has to stay where it is.
func (w *writer) received(place *pb.FilePlace, once bool) (attachment, error) {
	if once { // Also in the minute in which their device may fetch it.
		return attachment{Ref: place.Ref, Absent: w.say("This picture opens only once.")}, nil
	}
	var carried *pb.CheckAttachmentResponse
	var refused error
	err := w.Source(func(v *entity.View) {
		carried, refused = entity.Ask[*pb.CheckAttachmentResponse](v, &pb.CheckAttachmentRequest{ConversationId: place.ConversationId, Seq: place.Seq, Ref: place.Ref})
	})
	switch {
	case err != nil:
		return attachment{}, err
	case refused != nil:
		return w.absenceReason(place.Ref, refused)
	case carried.Published: // They are not about the person, and can have any size.
		return attachment{Ref: place.Ref, Name: carried.Name, Absent: w.say("The files of channels and pages are not in this copy.")}, nil
	}
	return w.attach("files/received/", place)
}

// attach writes a file into a folder.
func (w *writer) attach(folder string, place *pb.FilePlace) (a attachment, err error) {
	f, err := w.Fetch(place)
	if err != nil {
		return w.absenceReason(place.Ref, err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	a = attachment{Ref: place.Ref, Name: f.Name, isImage: f.Kind == pb.FileMetadata_IMAGE}
	a.Path = folder + fileName(len(w.attached)+1, f.Name, f.Mime)
	if err = w.files.stream(a.Path, a.Ref, f); errors.Is(err, ErrLost) { // What was read cannot be taken out of the ZIP.
		a, err = w.absenceReason(a.Ref, err)
	}
	w.attached[a.Ref] = a
	return a, err
}

// absenceReason says why a file is not in the copy. It returns an error if it should be there.
func (w *writer) absenceReason(ref string, why error) (attachment, error) {
	a, refused := attachment{Ref: ref}, &entity.Error{Code: entity.Internal}
	switch errors.As(why, &refused); {
	case errors.Is(why, ErrLost):
		a.Absent = w.say("The server has lost this file.")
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
		m = m.raw(`<img loading="lazy" src="`).text(address).raw(`" alt="`).text(pg.w.say("Picture")).raw(`">`)
	} else {
		m = m.text(name)
	}
	pg.html = m.raw("</a></p>")
}

// The limits of a file's name in bytes. Windows allows 260 characters for a whole path.
const (
	maxStemBytes      = 80
	maxExtensionBytes = 16
)

// extensions has one for each type that the server can tell by the bytes.
var extensions = map[string]string{
	"image/jpeg": ".jpg", "image/png": ".png", "image/gif": ".gif", "image/webp": ".webp",
	"audio/wav": ".wav", "audio/flac": ".flac", "audio/ogg": ".ogg", "audio/mpeg": ".mp3", "audio/mp4": ".m4a", "audio/webm": ".webm",
	"video/mp4": ".mp4", "video/quicktime": ".mov", "video/webm": ".webm",
}

// fileName returns a name that every system can save. The number makes it unique, and keeps it apart from
// names such as CON. Only a document keeps the extension that somebody has given it.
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
