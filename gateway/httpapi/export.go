package httpapi

import (
	"fmt"
	"io"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/gateway/ratelimit"
)

// An Exporter writes the copy of everything that the server stores about somebody, as a ZIP file.
// It calls allowed again and again, and ends when that returns an error.
type Exporter interface {
	Export(to io.Writer, who entity.Caller, language string, allowed func() error) error
	// Permit tells the person's devices about a download, or returns why they may not have one.
	Permit(who entity.Caller) error
}

const (
	// exportPath is where people download the copy that Accounts.Export has prepared.
	exportPath = methodPath + "export"

	// exportRules is the method whose rules apply to downloads.
	exportRules = "Accounts.Export"

	// maxExports bounds the downloads at the same time. 4: each needs some megabytes, and half a
	// core while the client is quick. Each tenant can always have one.
	maxExports = 4

	// exportCooldown is how long after a download its person gets another one only while half of the places
	// are free. 1 h: so a few people who stall and begin again cannot keep all others out.
	exportCooldown = time.Hour

	// minExportRate and exportGrace bound the time that a download takes, in bytes per second. 16 KiB
	// and 30 s: a slower client would keep others from downloading for hours.
	minExportRate = 16 << 10
	exportGrace   = 30 * time.Second

	// minContendedRate takes the place of minExportRate when somebody finds no room who has not downloaded lately.
	// 256 KiB: a mobile network has more, and whoever stalls chooses how large their copy is.
	minContendedRate = 256 << 10
)

// exports are the downloads in progress: one for each person.
type exports struct {
	mu    sync.Mutex // guards the fields below
	who   map[ratelimit.User]*exportSlot
	ended map[ratelimit.User]time.Time // the downloads of the last exportCooldown
}

// exportSlot is the concurrency slot of one export download.
type exportSlot struct {
	began time.Time
	bytes atomic.Int64
	stop  func() // ends the download

	// exports.mu guards these.
	replaces *exportSlot // a slow download that is not stopped yet
	replaced bool        // another download has the place
}

// begin gives somebody a place, which may be that of a slow download: see makeRoom.
func (e *exports) begin(who ratelimit.User, mine *exportSlot) *problem {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.ended, func(_ ratelimit.User, at time.Time) bool { return mine.began.Sub(at) >= exportCooldown })
	_, again := e.ended[who]
	most := maxExports
	if again {
		most /= 2
	}
	switch taken, slow := e.occupancy(who.Tenant, mine.began); {
	case e.who[who] != nil:
		return refuse(entity.Conflict, "a copy is being downloaded already; wait until that has ended")
	case taken < most || !e.has(who.Tenant):
	case slow != nil && !again:
		mine.replaces, slow.replaced = slow, true
	default:
		p := refuse(entity.Overloaded, "other people are downloading theirs; try again in some minutes")
		p.retryAfter = time.Minute
		return p
	}
	if e.who == nil {
		e.who, e.ended = map[ratelimit.User]*exportSlot{}, map[ratelimit.User]time.Time{}
	}
	e.who[who] = mine
	return nil
}

// makeRoom ends the download whose place another one has got, if there is one.
func (e *exports) makeRoom(mine *exportSlot) {
	e.mu.Lock()
	slow := mine.replaces
	mine.replaces = nil
	e.mu.Unlock()
	if slow != nil {
		slow.stop()
	}
}

// occupancy counts the places that are taken, and returns the tenant's download that is furthest behind
// minContendedRate, or nil. e.mu is held.
func (e *exports) occupancy(t entity.Tenant, now time.Time) (taken int, slow *exportSlot) {
	for who, p := range e.who {
		if p.replaced {
			continue
		}
		if taken++; who.Tenant == t && due(p.began, p.bytes.Load(), minContendedRate).Before(now) {
			slow, now = p, due(p.began, p.bytes.Load(), minContendedRate)
		}
	}
	return taken, slow
}

// due returns by when a download has to be further than some bytes, at a rate in bytes per second.
func due(began time.Time, bytes, rate int64) time.Time {
	return began.Add(exportGrace + time.Duration(bytes/rate)*time.Second)
}

// has reports whether somebody of a tenant is downloading. e.mu is held.
func (e *exports) has(t entity.Tenant) bool {
	for who := range e.who {
		if who.Tenant == t {
			return true
		}
	}
	return false
}

// end frees the place of a download that has ended at a time; zero: it was refused.
func (e *exports) end(who ratelimit.User, at time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if slow := e.who[who].replaces; slow != nil {
		slow.replaced = false
	}
	if delete(e.who, who); !at.IsZero() {
		e.ended[who] = at
	}
}

// addExport adds the route of downloads.
func (s *Server) addExport(exporter Exporter) {
	r := s.addRoute(exportPath, "export", s.withAuth(s.withBody(s.withRateLimit(s.withRegistration(func(x *exchange) *problem {
		return s.export(x, exporter)
	})))), fasthttp.MethodGet)
	r.method = s.rulesAt(exportPath, exportRules)
}

// export answers with a stream. The file is written by another goroutine, which ends with the
// response.
func (s *Server) export(x *exchange, exporter Exporter) *problem {
	if x.caller.Key() != "" {
		return refuse(entity.Denied, "only the person themselves and the operator (kith export) can download a copy")
	}
	user := ratelimit.UserOf(x.caller)
	c := x.ctx.Conn()
	mine := &exportSlot{began: time.Now(), stop: func() { _ = c.Close() }} // It may be closed already.
	if p := s.exports.begin(user, mine); p != nil {
		return p
	}
	if err := exporter.Permit(x.caller); err != nil {
		s.exports.end(user, time.Time{})
		return refusal(entity.Public(err))
	}
	s.exports.makeRoom(mine) // Only now, so that nobody stops others without having a copy.
	allowed := s.stillAllowed(x)
	language := languageOf(x.header(fasthttp.HeaderAcceptLanguage))
	stream(x.ctx, func(to io.Writer) error {
		defer func() { s.exports.end(user, time.Now()) }()
		return exporter.Export(to, x.caller, language, allowed)
	}, &mine.bytes, s.logPanic)
	return nil
}

// languageOf returns the first language of Accept-Language, such as "ru".
func languageOf(accept string) string {
	first, _, _ := strings.Cut(accept, ",")
	first, _, _ = strings.Cut(first, ";")
	first, _, _ = strings.Cut(first, "-")
	return strings.ToLower(strings.TrimSpace(first))
}

// stream answers with a ZIP file that write writes, in another goroutine. If write fails, the
// connection is closed before the end of the response, so that no client takes the file for whole.
// sent counts its bytes.
func stream(ctx *fasthttp.RequestCtx, write func(to io.Writer) error, sent *atomic.Int64, panicked func(string, any)) {
	r, w := io.Pipe()
	go func() { // It ends when the response has ended, because then r is closed.
		err := error(nil)
		defer func() {
			if p := recover(); p != nil {
				panicked("export", p)
				err = fmt.Errorf("a panic: %T", p)
			}
			_ = w.CloseWithError(err) // It never fails.
		}()
		err = write(w)
	}()
	ctx.SetContentType("application/zip")
	ctx.Response.Header.Set(fasthttp.HeaderContentDisposition, `attachment; filename="kith.zip"`)
	ctx.SetBodyStream(&exportBody{PipeReader: r, conn: ctx.Conn().(*conn), began: time.Now(), bytes: sent}, -1)
}

// exportBody streams an export and enforces a minimum transfer rate.
type exportBody struct {
	*io.PipeReader
	conn  *conn
	began time.Time
	bytes *atomic.Int64
}

// Read implements io.Reader.
func (b *exportBody) Read(to []byte) (int, error) {
	if b.bytes.Load() == 0 {
		b.conn.markBusy() // The handler has returned already.
	}
	if err := b.conn.SetWriteDeadline(due(b.began, b.bytes.Load(), minExportRate)); err != nil {
		return 0, err
	}
	n, err := b.PipeReader.Read(to)
	b.bytes.Add(int64(n))
	return n, err
}

// Close implements io.Closer. The server calls it when the response has ended.
func (b *exportBody) Close() error {
	b.conn.markIdle()
	return b.PipeReader.Close()
}
