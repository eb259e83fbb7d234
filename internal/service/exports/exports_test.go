package exports

import (
	"errors"
	"io"
	"net/http"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/httpapi/httpapitest"
	"kith.example/gateway/ratelimit"
)

// fakeExporter is an Exporter that calls functions provided by the test.
type fakeExporter struct {
	permit func() error // if nil, all users may export
	write  func(to io.Writer, who entity.Caller, allowed func() error) error
}

func (c *fakeExporter) Permit(entity.Caller) error {
	if c.permit == nil {
		return nil
	}
	return c.permit()
}

func (c *fakeExporter) Export(to io.Writer, who entity.Caller, language string, allowed func() error) error {
	if _, err := io.WriteString(to, language+" "+who.User+" "); err != nil {
		return err
	}
	return c.write(to, who, allowed)
}

type fixture struct {
	*httpapitest.Server
	service *Service
	copies  fakeExporter
}

// testSlots is the number of concurrent downloads in these tests.
const testSlots = 4

// newDownloads returns the downloads of a server with one tenant.
func newDownloads() activeDownloads {
	return activeDownloads{slots: limiter.NewTenantPool(limiter.Config{Capacity: testSlots, ErrFull: errTooManyExportDownloads})}
}

func start(t *testing.T) *fixture {
	t.Helper()
	fx := &fixture{}
	fx.service = New(&fx.copies, nil)
	fx.service.exports = newDownloads()
	fx.Server = httpapitest.Start(t, fx.service.Mount)
	return fx
}

// export begins a download.
func (fx *fixture) export(t *testing.T, user string) *http.Response {
	t.Helper()
	return fx.Do(t, http.MethodGet, exportPath, "", "Authorization", "Bearer "+user, "Accept-Language", "ru-RU,ru;q=0.9,en;q=0.5")
}

// A client must never mistake a truncated download for a complete one.
func TestExport_CompletesOrFailsVisibly(t *testing.T) {
	t.Parallel()
	fx := start(t)
	for _, stopped := range []error{nil, errors.New("it was stopped")} {
		fx.copies.write = func(to io.Writer, _ entity.Caller, _ func() error) error {
			_, err := to.Write(make([]byte, 100_000))
			return errors.Join(err, stopped)
		}
		body, err := io.ReadAll(fx.export(t, "ann").Body)
		if (err == nil) != (stopped == nil) {
			t.Errorf("stopped by %v: the client reads %d bytes and gets %v", stopped, len(body), err)
		}
		if stopped == nil && (len(body) != 100_007 || string(body[:7]) != "ru ann ") {
			t.Errorf("got %d bytes that begin with %q, want 100,007 and %q", len(body), body[:7], "ru ann ")
		}
	}
}

func TestExport_LimitsConcurrency(t *testing.T) {
	t.Parallel()
	fx := start(t)
	end := make(chan struct{})
	fx.copies.write = func(io.Writer, entity.Caller, func() error) error {
		<-end
		return nil
	}
	people := []string{"ann", "bob", "cat", "dan"}
	var open []*http.Response
	for _, user := range people[:testSlots] {
		open = append(open, fx.export(t, user))
	}
	for user, want := range map[string]int{"ann": http.StatusConflict, "eve": http.StatusServiceUnavailable} {
		if got := fx.export(t, user).StatusCode; got != want {
			t.Errorf("%s gets %d, want %d", user, got, want)
		}
	}
	close(end)
	for _, resp := range open {
		if _, err := io.ReadAll(resp.Body); err != nil {
			t.Error(err)
		}
	}
	for _, user := range []string{"ann", "eve"} {
		if got := fx.export(t, user).StatusCode; got != http.StatusOK {
			t.Errorf("afterwards %s gets %d, want 200", user, got)
		}
	}
}

func TestExport_NeedsPermission(t *testing.T) {
	t.Parallel()
	fx := start(t)
	fx.copies.permit = func() error { return &entity.Error{Code: entity.Conflict, Msg: "not yet"} }
	for range 2 { // The second request checks that the first one released its slot.
		resp := fx.export(t, "ann")
		if body, err := io.ReadAll(resp.Body); resp.StatusCode != http.StatusConflict || err != nil {
			t.Errorf("got %d %s, %v; want 409", resp.StatusCode, body, err)
		}
	}
}

// Signing out a stolen phone must stop an export that the phone is downloading.
func TestExport_EndsOnSignOut(t *testing.T) {
	t.Parallel()
	fx := start(t)
	fx.copies.write = func(_ io.Writer, _ entity.Caller, allowed func() error) error {
		if err := allowed(); err != nil {
			t.Errorf("before: %v", err)
		}
		fx.SignOut()
		if allowed() == nil {
			t.Error("the device is signed out, and goes on")
		}
		return nil
	}
	if _, err := io.ReadAll(fx.export(t, "ann").Body); err != nil {
		t.Error(err)
	}
}

// Users who repeatedly stall and restart their downloads must not occupy all download slots.
func TestExport_RepeatsLeaveCapacity(t *testing.T) {
	t.Parallel()
	e := newDownloads()
	now := time.Now()
	for range 2 {
		for i := range uint64(2 * testSlots) {
			if who := (ratelimit.User{Tenant: 1, Number: i}); e.begin(who, &exportSlot{began: now}) == nil {
				e.end(who, now)
			}
		}
	}
	for i := range uint64(2 * testSlots) {
		e.begin(ratelimit.User{Tenant: 1, Number: i}, &exportSlot{began: now})
	}
	if p := e.begin(ratelimit.User{Tenant: 1, Number: 100}, &exportSlot{began: now}); p != nil {
		t.Errorf("somebody else gets %v", p.Detail)
	}
	if p := e.begin(ratelimit.User{Tenant: 1, Number: 7}, &exportSlot{began: now.Add(exportCooldown)}); p != nil || len(e.ended) > 0 {
		t.Errorf("later one of them gets %v, and %d are remembered", p, len(e.ended))
	}
}

// Users who download large exports at just above the minimum speed must not hold all slots indefinitely.
func TestExport_EvictsSlowDownload(t *testing.T) {
	t.Parallel()
	fx := start(t)
	fx.copies.write = func(to io.Writer, who entity.Caller, _ func() error) (err error) {
		for err == nil && who.User != "ann" {
			_, err = to.Write(make([]byte, 1<<20))
		}
		return err
	}
	slow := map[string]*http.Response{}
	for _, user := range []string{"bob", "cat", "dan", "eve"} {
		slow[user] = fx.export(t, user)
	}
	if got := fx.export(t, "ann").StatusCode; got != http.StatusServiceUnavailable {
		t.Fatalf("ann gets %d while nobody is behind", got)
	}
	fx.service.exports.mu.Lock()
	for _, p := range fx.service.exports.who {
		p.began = p.began.Add(-time.Hour)
	}
	fx.service.exports.mu.Unlock()

	fx.copies.permit = func() error { return &entity.Error{Code: entity.NotFound, Msg: "there is no copy"} }
	for range testSlots + 1 {
		if got := fx.export(t, "fay").StatusCode; got != http.StatusNotFound {
			t.Fatalf("somebody without a copy gets %d", got)
		}
	}
	fx.copies.permit = nil
	if got := fx.export(t, "ann").StatusCode; got != http.StatusOK {
		t.Fatalf("ann gets %d, although all are behind", got)
	}
	broken := 0
	for _, resp := range slow {
		if _, err := io.CopyN(io.Discard, resp.Body, 64<<20); err != nil { // Read more than the socket buffers hold.
			broken++
		}
	}
	if broken != 1 {
		t.Errorf("%d downloads were stopped, want 1", broken)
	}
}

func TestExport_EvictedDownloadStopsNoOther(t *testing.T) {
	t.Parallel()
	e := newDownloads()
	now := time.Now()
	for i := range uint64(testSlots + 1) {
		e.begin(ratelimit.User{Tenant: 1, Number: i}, &exportSlot{began: now})
		if i == 0 {
			e.end(ratelimit.User{Tenant: 1}, now)
		}
	}
	if e.begin(ratelimit.User{Tenant: 1}, &exportSlot{began: now.Add(time.Minute)}) == nil {
		t.Error("they take the place of somebody else")
	}
}
