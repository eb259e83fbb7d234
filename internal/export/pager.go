package export

import (
	"encoding/json"
	"strconv"
	"strings"
)

// The limits of a page. A browser shows a page of 500 messages at once, also on an old phone.
const (
	pageItems = 500
	pageBytes = 512 << 10
)

// A book is a series of pages of limited size, each as HTML and as JSON. Only the current page is in
// memory.
type book struct {
	w           *writer
	path, title string
	page        int // number of the current page, from 1; 0: there is none yet
	items       int // in the current page
	html        markup
	data        data
	day         string // of the last message in the page
	sections    []section
	open        bool // the last section is open in the current page
}

// data is the JSON of a page.
type data struct {
	ConversationID uint64            `json:"conversation_id,omitempty"`
	About          []string          `json:"about,omitempty"`  // what a conversation that they run says about itself
	Events         []json.RawMessage `json:"events,omitempty"` // messages, as Messages.History returns them
	Rows           []row             `json:"rows,omitempty"`
	Files          []attachment      `json:"files,omitempty"` // of these messages, or the person's own
	bytes          int
}

// A row is a row about the person.
type row struct {
	Table   string            `json:"table"`
	Place   string            `json:"place"`
	Purpose string            `json:"purpose"` // for which it is stored
	Key     map[string]string `json:"key,omitempty"`
	Row     json.RawMessage   `json:"row"`
}

// A section has the rows of a table.
type section struct {
	title, reason, anchor string
	page                  int
}

func (w *writer) newBook(path, title string) *book { return &book{w: w, path: path, title: title} }

// turn begins a new page if the current one is full. Call it before an item is added.
func (b *book) turn() error {
	if b.page > 0 && b.items < pageItems && len(b.html)+b.data.bytes < pageBytes {
		b.items++
		return nil
	}
	if b.page > 0 {
		if err := b.finish(true); err != nil {
			return err
		}
	}
	b.page++
	b.items, b.day, b.open = 1, "", false
	b.html = b.w.head(b.title, b.up())
	return nil
}

// up leads from the folder of the pages to that of the index.
func (b *book) up() string { return strings.Repeat("../", strings.Count(b.path, "/")) }

// finish writes the current page. more means that another one follows.
func (b *book) finish(more bool) error {
	b.endSection()
	m := b.html.raw("<nav>")
	if b.page > 1 {
		m = m.raw(`<a rel="prev" href="`).number(uint64(b.page - 1)).raw(`.html">← `).text(b.w.say("Previous page")).raw("</a>")
	}
	if more {
		m = m.raw(`<a rel="next" href="`).number(uint64(b.page + 1)).raw(`.html">`).text(b.w.say("Next page")).raw(" →</a>")
	}
	err := b.w.files.both(b.path+strconv.Itoa(b.page), m.raw("</nav>").end(), b.data)
	b.data = data{ConversationID: b.data.ConversationID}
	return err
}

// close writes the last page.
func (b *book) close() error {
	if b.page == 0 {
		return nil
	}
	return b.finish(false)
}
