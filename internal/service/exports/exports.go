// Package exports serves GET /v1/export, from which users download their data. It limits concurrent
// downloads and shares them fairly. Package export writes the archive.
package exports

import (
	"io"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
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
	exportPath = "/v1/export"

	// exportRules is the method whose requirements apply to export downloads.
	exportRules = "Accounts.Export"

	// maxExports limits concurrent export downloads, each of which uses several megabytes and up to half a
	// core.
	maxExports = 8

	// exportCooldown is the period after a download in which the user shares one account's slots with all
	// such users. It prevents a few users from occupying all slots by stalling and restarting.
	exportCooldown = time.Hour

	// repeatAccount is that account. No user has its number.
	repeatAccount = 1 << 63

	// minContendedRate is the speed in bytes per second below which a download can be preempted when all
	// slots are taken. Mobile networks exceed it. The minimum speed of all attachments is not enough,
	// because an attacker controls the size of their own export.
	minContendedRate = 256 << 10
)

// activeDownloads tracks the export downloads in progress, at most one per user.
type activeDownloads struct {
	slots *limiter.Pool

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
	lease    limiter.Lease // empty until the download that this one preempts has handed over its own
	replaces *exportSlot   // the slow download that this one is about to preempt
	replaced bool          // whether another download has claimed this slot
}

// begin reserves a download slot for a user. It may claim the slot of a slow download, which makeRoom then
// aborts.
func (e *activeDownloads) begin(who ratelimit.User, mine *exportSlot) *httpapi.Problem {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.ended, func(_ ratelimit.User, at time.Time) bool { return mine.began.Sub(at) >= exportCooldown })
	_, again := e.ended[who]
	if e.who[who] != nil {
		return httpapi.ProblemOf(errExportDownloadInProgress)
	}
	party := limiter.Party{Tenant: who.Tenant, Account: who.Number}
	if again {
		party.Account = repeatAccount
	}
	lease, err := e.slots.Take(party, 1)
	mine.lease = lease
	if err != nil {
		slow := e.slowest(who.Tenant, err == errTooManyExportDownloads, mine.began)
		if slow == nil || again {
			p := httpapi.ProblemOf(err)
			p.RetryAfter = time.Minute
			return p
		}
		mine.replaces = slow
		slow.replaced = true
	}
	if e.who == nil {
		e.who = map[ratelimit.User]*exportSlot{}
		e.ended = map[ratelimit.User]time.Time{}
	}
	e.who[who] = mine
	return nil
}

// makeRoom aborts the download that mine preempts, if any.
func (e *activeDownloads) makeRoom(mine *exportSlot) {
	e.mu.Lock()
	slow := mine.replaces
	mine.replaces = nil
	if slow != nil {
		mine.lease, slow.lease = slow.lease, mine.lease
	}
	e.mu.Unlock()
	if slow != nil {
		slow.stop()
	}
}

// slowest returns the download that lags furthest behind minContendedRate, or nil. It considers other tenants than t
// only if all slots are taken. The caller holds mu.
func (e *activeDownloads) slowest(t entity.Tenant, isFull bool, now time.Time) (slow *exportSlot) {
	earliest := now
	for who, p := range e.who {
		deadline := httpapi.TransferDeadline(p.began, p.bytes.Load(), minContendedRate)
		if !p.replaced && (isFull || who.Tenant == t) && deadline.Before(earliest) {
			slow = p
			earliest = deadline
		}
	}
	return slow
}

// end releases a user's slot. at is the time the download ended, or zero if it never started.
func (e *activeDownloads) end(who ratelimit.User, at time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.who[who].lease.Release()
	if slow := e.who[who].replaces; slow != nil {
		slow.replaced = false
	}
	delete(e.who, who)
	if !at.IsZero() {
		e.ended[who] = at
	}
}

// A Service serves the exports that its Exporter writes.
type Service struct {
	Exporter Exporter
	exports  activeDownloads
}

// New returns a Service.
func New(exporter Exporter, limits *limiter.Limiter) *Service {
	slots := limits.NewPool(limiter.Config{Name: "exports", Capacity: maxExports, ErrFull: errTooManyExportDownloads})
	return &Service{Exporter: exporter, exports: activeDownloads{slots: slots}}
}

// Mount adds the download route to h.
func (s *Service) Mount(h *httpapi.Server) error {
	return h.Mount(httpapi.Route{
		Path: exportPath, Name: "export", Methods: []string{fasthttp.MethodGet}, Rules: exportRules, MaxBodyBytes: wire.MaxMessageBytes, Serve: s.export,
	})
}

// export streams the caller's data export.
func (s *Service) export(x *httpapi.Exchange) *httpapi.Problem {
	if x.Caller.Key() != "" {
		return httpapi.ProblemOf(errExportDownloadDenied)
	}
	user := ratelimit.UserOf(x.Caller)
	c := x.Conn()
	mine := &exportSlot{began: time.Now(), stop: func() { _ = c.Close() }} // The connection may already be closed.
	if p := s.exports.begin(user, mine); p != nil {
		return p
	}
	if err := s.Exporter.Permit(x.Caller); err != nil {
		s.exports.end(user, time.Time{})
		return httpapi.ProblemOf(err)
	}
	s.exports.makeRoom(mine) // Preempt only after Permit, so that a rejected request cannot abort a download.
	allowed := x.AccessCheck()
	language := languageOf(x.Header(fasthttp.HeaderAcceptLanguage))
	x.SendAttachment(httpapi.Attachment{Name: "kith.zip", ContentType: "application/zip", Sent: &mine.bytes, Write: func(to io.Writer) error {
		defer func() { s.exports.end(user, time.Now()) }()
		return s.Exporter.Export(to, x.Caller, language, allowed)
	}})
	return nil
}

// languageOf returns the first language of Accept-Language, such as "ru".
func languageOf(accept string) string {
	first, _, _ := strings.Cut(accept, ",")
	first, _, _ = strings.Cut(first, ";")
	first, _, _ = strings.Cut(first, "-")
	return strings.ToLower(strings.TrimSpace(first))
}
