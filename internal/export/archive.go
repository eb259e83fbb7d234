// Package export writes a user's data export: a ZIP file with everything the server stores about
// them, as HTML pages and as JSON.
//
//	index.html, index.json          the chats, and what is stored about the person
//	you/1.html, you/1.json, …       the rows about them, with the reason for which each is stored
//	chats/17/1.html, …/1.json, …    the messages of a conversation, as they may read them now, and
//	                                what is stored about them there
//	files/1.html, files/1.json, …   the list of the files that they have uploaded
//	files/yours/3-photo.jpg, …      these files
//	files/received/4.ogg, …         those of others in direct conversations and groups, if they may fetch them
//	manifest.json                   the other files with their sizes and checksums
//
// Nothing is stored on the server. A copy is made while it is downloaded, in pages of limited size.
package export

import (
	"cmp"
	"io"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/internal/legal"
)

// Format is the version of the files' structure.
const Format = 1

// Languages are those in which the pages can be.
var Languages = []string{"en", "ru", "zh"}

// A Source calls look with a View of the person's own entity, when it is their turn. Between two
// calls nothing keeps the old rows of the store, however slowly somebody downloads. After an error
// the archive ends, and cannot be opened.
type Source func(look func(v *entity.View)) error

// An Archive is a copy that is written for a person.
type Archive struct {
	Who      entity.Caller
	Source   Source
	Fetch    Fetch  // nil: the copy has no files
	Language string // one of Languages
	At       time.Time
}

// Write writes the ZIP file.
func (a Archive) Write(to io.Writer) error {
	w := &writer{
		Archive: a, say: legal.Translator(a.Language), files: newZipWriter(to, a),
		names: map[string]string{}, titles: map[uint64]string{}, attached: map[string]attachment{},
	}
	if err := w.ownFiles(); err != nil { // First, so that messages find them.
		return err
	}
	w.you = w.newPager("you/", w.say("What is stored about you"))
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

// A writer is the state of one Write.
type writer struct {
	Archive
	say    func(english string) string // translates
	files  *zipWriter
	names  map[string]string // of people, by user id; at most maxNames
	titles map[uint64]string // of conversations
	you    *pager
	chats  []chat

	attached map[string]attachment // the files in the copy, by ref; about 200 bytes for each
	own      int                   // the number of the person's files
}

// tracesPage is the number of the person's rows that are read at once to find other entities.
const tracesPage = 1000

// writeOtherEntities writes what other entities have about the person.
func (w *writer) writeOtherEntities() error {
	done := map[entity.Ref]bool{}
	for last, more := []byte(nil), true; more; {
		var places []entity.Ref
		err := w.Source(func(v *entity.View) { places, last = v.RelatedEntities(w.Who.User, last, tracesPage) })
		if err != nil {
			return err
		}
		more = last != nil
		for _, ref := range places {
			if done[ref] {
				continue
			}
			if done[ref] = true; ref.Kind == pb.Kind_CONVERSATION {
				err = w.chat(ref)
			} else {
				err = w.rows(w.you, ref)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// index writes the first page.
func (w *writer) index() error {
	slices.SortFunc(w.chats, func(a, b chat) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.ID, b.ID)) })
	m := w.head(w.say("Your data"), "")
	m = m.raw(`<p class="lead">`).text(w.say("This is a copy of everything that the server stores about you.")).raw("</p>")
	m = m.raw(`<p class="soft">`).text(w.say("Made on")).raw(" ").timestamp(w.At.UnixMilli()).raw(". ").text(w.say("All times are UTC.")).raw("</p>")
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
	m = m.raw("</ul><h2>").text(w.say("What is stored about you")).raw(`</h2><ul class="list">`)
	m = m.contents(w.you.sections)
	m = m.raw(`</ul><footer>`).text(w.say("Beside each page is a file for programs, which ends with .json. The file manifest.json has the checksums of all files.")).raw("</footer>")
	return w.files.addHTMLAndJSON("index", m.end(), struct {
		Chats []chat `json:"chats"`
	}{w.chats})
}

// contents appends an item for each title, with a link to each section that has it.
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
