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

// pager writes a series of size-limited pages, each as HTML and JSON. Only the current page is in
// memory.
type pager struct {
	w           *writer
	path, title string
	page        int // number of the current page, from 1; 0: there is none yet
	items       int // in the current page
	html        markup
	data        pageData
	day         string // of the last message in the page
	sections    []section
	open        bool // the last section is open in the current page
}

// pageData is the JSON form of a page.
type pageData struct {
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

func (w *writer) newPager(path, title string) *pager { return &pager{w: w, path: path, title: title} }

// nextPageIfFull begins a new page if the current one is full. Call it before an item is added.
func (pg *pager) nextPageIfFull() error {
	if pg.page > 0 && pg.items < pageItems && len(pg.html)+pg.data.bytes < pageBytes {
		pg.items++
		return nil
	}
	if pg.page > 0 {
		if err := pg.finish(true); err != nil {
			return err
		}
	}
	pg.page++
	pg.items, pg.day, pg.open = 1, "", false
	pg.html = pg.w.head(pg.title, pg.pathToRoot())
	return nil
}

// pathToRoot leads from the folder of the pages to that of the index.
func (pg *pager) pathToRoot() string { return strings.Repeat("../", strings.Count(pg.path, "/")) }

// finish writes the current page. more means that another one follows.
func (pg *pager) finish(more bool) error {
	pg.endSection()
	m := pg.html.raw("<nav>")
	if pg.page > 1 {
		m = m.raw(`<a rel="prev" href="`).number(uint64(pg.page - 1)).raw(`.html">← `).text(pg.w.say("Previous page")).raw("</a>")
	}
	if more {
		m = m.raw(`<a rel="next" href="`).number(uint64(pg.page + 1)).raw(`.html">`).text(pg.w.say("Next page")).raw(" →</a>")
	}
	err := pg.w.files.addHTMLAndJSON(pg.path+strconv.Itoa(pg.page), m.raw("</nav>").end(), pg.data)
	pg.data = pageData{ConversationID: pg.data.ConversationID}
	return err
}

// close writes the last page.
func (pg *pager) close() error {
	if pg.page == 0 {
		return nil
	}
	return pg.finish(false)
}
