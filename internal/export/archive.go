// Package export writes a user's data export: a ZIP file with everything the server stores about them, as
// HTML pages and as JSON.
//
//	index.html, index.json        the table of contents
//	you/1.html, you/1.json, …     the user's rows, each with the purpose for storing it
//	chats/17/1.html, …/1.json, …  the messages that the user can currently read in a
//	                              conversation, and its rows about the user
//	files/1.html, files/1.json, … the list of the user's uploads
//	files/yours/3-photo.jpg, …    the user's uploads
//	files/received/4.ogg, …       accessible files received in direct conversations and groups
//	manifest.json                 the size and checksum of every other file
//
// docs/export.schema.json describes the JSON files.
//
// An export is generated page by page during the download. The server stores one only for a case.
//
// A stored archive would keep data that is later deleted, use disk space and attract attackers. In return, an
// export is not a consistent snapshot: a cancellation or deletion takes effect on the next page.
package export

import (
	"cmp"
	"io"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/legal"
)

// Format is the version of the archive layout, recorded in manifest.json.
const Format = 1

// Languages lists the languages supported for the HTML pages.
var Languages = []string{"en", "ru", "zh"}

// A Source calls look with a View of the user's entity, and may block until the export's turn. No snapshot
// is held between calls, so a slow download does not pin old data. An error aborts the export and leaves
// an invalid ZIP file.
type Source func(look func(v *entity.View)) error

// An Archive describes one user's data export.
type Archive struct {
	// DecryptEmail decrypts a stored email address. If it is nil, the address stays encrypted.
	DecryptEmail func(t entity.Tenant, encrypted string) string

	Who      entity.Caller
	Source   Source
	Fetch    Fetch  // if nil, uploaded files are omitted
	Language string // one of Languages
	At       time.Time
	Scope    *pb.HoldScope // if set, selects the messages, and only their attachments are included
}

// Write streams the export as a ZIP file. If it returns an error, the output is incomplete.
func (a Archive) Write(to io.Writer) error {
	w := &writer{
		Archive: a, say: legal.Translator(a.Language), files: newZipWriter(to, a),
		names: map[string]string{}, titles: map[uint64]string{}, attached: map[string]attachment{},
	}
	if err := w.ownFiles(); err != nil { // Written first so that messages can link to them.
		return err
	}
	w.you = w.newPager("you/", w.say("Account data"))
	if err := w.rows(w.you, w.Who.Ref()); err != nil {
		return err
	}
	if err := w.writeOtherEntities(); err != nil {
		return err
	}
	if err := w.you.close(); err != nil {
		return err
	}
	if err := w.index(); err != nil {
		return err
	}
	return w.files.close()
}

// A writer holds the state of one call to Archive.Write.
type writer struct {
	Archive
	say    func(english string) string // translates into Language
	files  *zipWriter
	names  map[string]string // display names by user ID; limited by maxNames
	titles map[uint64]string // by conversation ID
	you    *pager
	chats  []chat

	attached map[string]attachment // files already written, by ref; about 200 bytes each
	own      int                   // number of files that the user uploaded
}

// relatedBatchSize is the number of the user's rows scanned per batch to find related entities.
const relatedBatchSize = 1000

// writeOtherEntities exports the user's data from conversations and other related entities.
func (w *writer) writeOtherEntities() error {
	done := map[entity.Ref]bool{}
	for last, more := []byte(nil), true; more; {
		var places []entity.Ref
		err := w.Source(func(v *entity.View) { places, last = v.RelatedEntities(w.Who.User, last, relatedBatchSize) })
		if err != nil {
			return err
		}
		more = last != nil
		for _, ref := range places {
			if done[ref] {
				continue
			}
			done[ref] = true
			included, err := w.includes(ref)
			switch {
			case !included:
			case ref.Kind == pb.Kind_CONVERSATION:
				err = w.chat(ref)
			default:
				err = w.rows(w.you, ref)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// index writes index.html and index.json.
func (w *writer) index() error {
	slices.SortFunc(w.chats, func(a, b chat) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.ID, b.ID)) })
	m := w.head(w.say("Your data"), "")
	lead := w.say("This is a copy of all the data this server stores about you.")
	if w.isNarrowed() {
		lead = w.say("This copy is limited to selected chats or dates.")
	}
	m = m.raw(`<p class="lead">`).text(lead).raw("</p>")
	m = m.raw(`<p class="soft">`).text(w.say("Exported on")).raw(" ").timestamp(w.At.UnixMilli()).raw(". ").text(w.say("All times are in UTC.")).raw("</p>")
	m = m.raw("<h2>").text(w.say("Chats")).raw(`</h2><ul class="list">`)
	for _, c := range w.chats {
		m = m.raw(`<li><a href="chats/`).number(c.ID).raw(`/1.html"><b dir="auto">`).text(c.Title).raw(`</b><span class="soft">`)
		m = m.text(w.say("Messages")).raw(": ").number(uint64(c.Messages))
		if c.At != 0 {
			m = m.raw(" · ").timestamp(c.At)
		}
		m = m.raw("</span></a></li>")
	}
	if w.own > 0 {
		m = m.raw("</ul><h2>").text(w.say("Files")).raw(`</h2><ul class="list"><li><a href="files/1.html"><b>`).text(w.say("Your files"))
		m = m.raw(`</b><span class="soft">`).number(uint64(w.own)).raw("</span></a></li>")
	}
	m = m.raw("</ul><h2>").text(w.say("Account data")).raw(`</h2><ul class="list">`)
	m = m.contents(w.you.sections)
	m = m.raw(`</ul><footer>`).
		text(w.say("Each page has a machine-readable .json file with the same name. Checksums for all files are in manifest.json.")).
		raw("</footer>")
	return w.files.addHTMLAndJSON("index", m.end(), struct {
		Chats []chat `json:"chats"`
	}{w.chats})
}

// contents appends a table of contents that groups the section links by title.
func (m markup) contents(all []section) markup {
	for i, first := range all {
		same := func(s section) bool { return s.title == first.title }
		if slices.IndexFunc(all, same) < i {
			continue
		}
		m = m.raw(`<li class="titled"><b>`).text(first.title).raw("</b>")
		for _, s := range all[i:] {
			if same(s) {
				m = m.raw(`<a class="soft" href="you/`).number(uint64(s.page)).raw(`.html#`).text(s.anchor).raw(`">`).text(s.reason).raw("</a>")
			}
		}
		m = m.raw("</li>")
	}
	return m
}
