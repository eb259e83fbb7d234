package export

import (
	"encoding/json"
	"strconv"
	"strings"
)

// These limits keep a page small enough to render instantly, even on an old phone.
const (
	pageItems = 500
	pageBytes = 512 << 10
)

// pager writes a series of size-limited pages, each as HTML and JSON. Only the current page is in
// memory.
type pager struct {
	w           *writer
	path, title string
	page        int // current page number; 0 before the first page
	items       int // number of items on the current page
	html        markup
	data        pageData
	day         string // date of the page's last message
	sections    []section
	open        bool // a <section> element is open
}

// pageData is the JSON form of a page.
type pageData struct {
	ConversationID uint64            `json:"conversation_id,omitempty"`
	About          []string          `json:"about,omitempty"`  // description, rules and similar texts; admins only
	Events         []json.RawMessage `json:"events,omitempty"` // messages, as Messages.History returns them
	Rows           []row             `json:"rows,omitempty"`
	Files          []attachment      `json:"files,omitempty"` // the messages' attachments, or the user's uploads
	bytes          int
}

// A row is the JSON form of an exported table row.
type row struct {
	Table   string            `json:"table"`
	Place   string            `json:"place"`
	Purpose string            `json:"purpose"` // why the row is stored
	Key     map[string]string `json:"key,omitempty"`
	Row     json.RawMessage   `json:"row"`
}

// A section is the table of contents entry for one table's rows.
type section struct {
	title, reason, anchor string
	page                  int
}

func (w *writer) newPager(path, title string) *pager { return &pager{w: w, path: path, title: title} }

// nextPageIfFull starts a new page if the current one is full. Call it before adding each item.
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
	pg.items = 1
	pg.day = ""
	pg.open = false
	pg.html = pg.w.head(pg.title, pg.pathToRoot())
	return nil
}

// pathToRoot returns the relative path from the pager's directory to the archive root.
func (pg *pager) pathToRoot() string { return strings.Repeat("../", strings.Count(pg.path, "/")) }

// finish writes the current page, with a link to the next page if more is true.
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
