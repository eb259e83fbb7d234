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

// An Exporter writes all data stored about a user as a ZIP file. Export calls allowed periodically, and
// stops if it returns an error.
type Exporter interface {
	Export(to io.Writer, who entity.Caller, language string, allowed func() error) error
	// Permit returns an error if the user may not download an export. Otherwise it notifies the user's
	// devices of the download.
	Permit(who entity.Caller) error
}

const (
	// exportPath is the download path for exports requested with Accounts.Export.
	exportPath = methodPath + "export"

	// exportRules is the method whose requirements apply to export downloads.
	exportRules = "Accounts.Export"

	// maxExports limits concurrent export downloads, each of which uses several megabytes and up to half a
	// core. Every tenant is allowed one download regardless of this limit.
	maxExports = 4

	// exportCooldown is the period after a download in which the same user can start another only if most
	// slots are free. It prevents a few users from occupying all slots by stalling and restarting.
	exportCooldown = time.Hour

	// minExportRate is the minimum download speed in bytes per second, enforced after exportGrace. A
	// slower client could hold a slot for hours.
	minExportRate = 16 << 10
	exportGrace   = 30 * time.Second

	// minContendedRate is the speed in bytes per second below which a download can be preempted when all
	// slots are taken. Mobile networks exceed it. minExportRate alone is not enough, because an attacker
	// controls the size of their own export.
	minContendedRate = 256 << 10
)

// exports tracks the export downloads in progress, at most one per user.
type exports struct {
	mu    sync.Mutex // guards the fields below
	who   map[ratelimit.User]*exportSlot
	ended map[ratelimit.User]time.Time // end times of the downloads within the last exportCooldown
}

// exportSlot is the concurrency slot of one export download.
type exportSlot struct {
	began time.Time
	bytes atomic.Int64
	stop  func() // aborts the download

	// Guarded by exports.mu.
	replaces *exportSlot // the slow download that this one is about to preempt
	replaced bool        // whether another download has claimed this slot
}

// begin reserves a download slot for a user. It may claim the slot of a slow download, which makeRoom then
// aborts.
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
		return problemFromError(errExportDownloadInProgress)
	case taken < most || !e.has(who.Tenant):
	case slow != nil && !again:
		mine.replaces, slow.replaced = slow, true
	default:
		p := problemFromError(errTooManyExportDownloads)
		p.retryAfter = time.Minute
		return p
	}
	if e.who == nil {
		e.who, e.ended = map[ratelimit.User]*exportSlot{}, map[ratelimit.User]time.Time{}
	}
	e.who[who] = mine
	return nil
}

// makeRoom aborts the download that mine preempts, if any.
func (e *exports) makeRoom(mine *exportSlot) {
	e.mu.Lock()
	slow := mine.replaces
	mine.replaces = nil
	e.mu.Unlock()
	if slow != nil {
		slow.stop()
	}
}

// occupancy returns the number of slots in use, and the tenant's download that lags furthest behind
// minContendedRate, if any. The caller holds mu.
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

// due returns the deadline for transferring bytes at rate bytes per second, including exportGrace.
func due(began time.Time, bytes, rate int64) time.Time {
	return began.Add(exportGrace + time.Duration(bytes/rate)*time.Second)
}

// has reports whether the tenant has a download in progress. The caller holds mu.
func (e *exports) has(t entity.Tenant) bool {
	for who := range e.who {
		if who.Tenant == t {
			return true
		}
	}
	return false
}

// end releases a user's slot. at is the time the download ended, or zero if it never started.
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

func (s *Server) addExport(exporter Exporter) {
	r := s.addRoute(exportPath, "export", s.withAuth(s.withBody(s.withRateLimit(s.withRegistration(func(x *exchange) *problem {
		return s.export(x, exporter)
	})))), fasthttp.MethodGet)
	r.method = s.rulesAt(exportPath, exportRules)
}

// export streams the caller's data export.
func (s *Server) export(x *exchange, exporter Exporter) *problem {
	if x.caller.Key() != "" {
		return problemFromError(errExportDownloadDenied)
	}
	user := ratelimit.UserOf(x.caller)
	c := x.ctx.Conn()
	mine := &exportSlot{began: time.Now(), stop: func() { _ = c.Close() }} // The connection may already be closed.
	if p := s.exports.begin(user, mine); p != nil {
		return p
	}
	if err := exporter.Permit(x.caller); err != nil {
		s.exports.end(user, time.Time{})
		return problemFromError(entity.Public(err))
	}
	s.exports.makeRoom(mine) // Preempt only after Permit, so that a rejected request cannot abort a download.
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

// stream responds with a ZIP file that write produces in a new goroutine, and adds the bytes transferred
// to sent. If write fails, the connection is aborted so that the client can detect the truncation.
func stream(ctx *fasthttp.RequestCtx, write func(to io.Writer) error, sent *atomic.Int64, panicked func(string, any)) {
	r, w := io.Pipe()
	go func() { // Exits at the latest when the response ends and r is closed.
		err := error(nil)
		defer func() {
			if p := recover(); p != nil {
				panicked("export", p)
				err = fmt.Errorf("panic: %T", p)
			}
			_ = w.CloseWithError(err) // Closing a pipe never fails.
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
		b.conn.markBusy() // The connection was marked idle when the handler returned.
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
