package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/gateway/httpapi"
)

// startInternal serves an internal server until the test ends, and returns its URL.
func startInternal(tb testing.TB, log *syncBuffer, checks ...Check) string {
	tb.Helper()
	return serveInternal(tb, InternalDeps{Checks: checks, Log: slog.New(slog.NewTextHandler(log, nil))})
}

// serveInternal is like startInternal, but uses the given dependencies.
func serveInternal(tb testing.TB, deps InternalDeps) string {
	tb.Helper()
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_http_panics_total"}))
	deps.Metrics = metrics
	deps.Admin = &fakeAdmin{}
	deps.Version = "1.2.3"
	if deps.Socket == "" {
		deps.Socket = filepath.Join(tb.TempDir(), "operator.sock")
	}
	i, err := NewInternal(deps)
	if err != nil {
		tb.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	socket, err := ListenOperator(deps.Socket)
	if err != nil {
		tb.Fatal(err)
	}
	served := make(chan error, 2)
	go func() { served <- i.Serve(ln) }()
	go func() { served <- i.ServeOperator(socket) }()
	tb.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if err := errors.Join(i.Shutdown(ctx), <-served, <-served); err != nil {
			tb.Error(err)
		}
	})
	return "http://" + ln.Addr().String()
}

// ask sends a request without a body through the operator's HTTP client.
func ask(tb testing.TB, method, url string) (*http.Response, string) {
	tb.Helper()
	r, err := http.NewRequest(method, url, nil)
	if err != nil {
		tb.Fatal(err)
	}
	resp, body := doBy(tb, OperatorClient(""), r)
	return resp, string(body)
}

func TestInternal_Pages(t *testing.T) {
	t.Parallel()
	url := startInternal(t, &syncBuffer{})
	cases := []struct {
		method, path string
		status       int
		want         string // a part of the response
	}{
		{"GET", "/healthz", 200, "ok"},
		{"GET", "/readyz", 200, `"ready":true`},
		{"GET", "/version", 200, `"version":"1.2.3"`},
		{"GET", "/version", 200, `"go":"go1.`},
		{"GET", "/metrics", 200, "kith_http_panics_total 0"},
		{"GET", "/metrics", 200, "# TYPE kith_internal_connections gauge"},
		{"GET", "/debug/pprof/", 200, "goroutine"},
		{"GET", "/debug/pprof/goroutine?debug=1", 200, "goroutine profile"},
		{"GET", "/debug/pprof/cmdline", 200, "adminapi"},
		{"GET", "/debug/pprof/none", 404, ""},
		{"GET", "/", 404, "/healthz"},
		{"POST", "/healthz", 405, "GET"},
		{"GET", "/v1/Messages.Send", 404, "/healthz"},
	}
	for _, c := range cases {
		resp, body := ask(t, c.method, url+c.path)
		if resp.StatusCode != c.status || !strings.Contains(body, c.want) {
			t.Errorf("%s %s: status %d, want %d with %q: %s", c.method, c.path, resp.StatusCode, c.status, c.want, body)
		}
	}
}

func TestInternal_ReadyNeedsAllChecks(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	url := startInternal(t, &syncBuffer{},
		Check{Name: "serving", Ready: func() error { return nil }},
		Check{Name: "disk", Ready: func() error {
			if full.Load() {
				return errors.New("3 % of the disk is free")
			}
			return nil
		}},
		Check{Name: "store", Warns: true, Ready: func() error { return errors.New("a block is damaged") }})
	for _, c := range []struct {
		full   bool
		status int
		want   string
	}{
		{false, 200, `{"ready":true,"checks":{"disk":"ok","serving":"ok","store":"a block is damaged"}}`},
		{true, 503, `{"ready":false,"checks":{"disk":"3 % of the disk is free","serving":"ok","store":"a block is damaged"}}`},
		{false, 200, `{"ready":true,"checks":{"disk":"ok","serving":"ok","store":"a block is damaged"}}`},
	} {
		full.Store(c.full)
		resp, body := ask(t, "GET", url+"/readyz")
		if resp.StatusCode != c.status || strings.TrimSpace(body) != c.want {
			t.Errorf("full %v: status %d, %s, want %d, %s", c.full, resp.StatusCode, body, c.status, c.want)
		}
		if resp, _ := ask(t, "GET", url+"/healthz"); resp.StatusCode != 200 {
			t.Errorf("healthz = %d, want 200 even if the disk is full", resp.StatusCode)
		}
	}
}

func TestInternal_CheckPanics(t *testing.T) {
	t.Parallel()
	log := &syncBuffer{}
	url := startInternal(t, log, Check{Name: "broken", Ready: func() error { panic("secret") }})
	resp, body := ask(t, "GET", url+"/readyz")
	var p httpapi.Problem
	if err := json.Unmarshal([]byte(body), &p); err != nil || resp.StatusCode != 500 || p.Code != "internal" {
		t.Errorf("status = %d (%v), want a problem: %s", resp.StatusCode, err, body)
	}
	if got := log.String(); !strings.Contains(got, "/readyz") || strings.Contains(got, "secret") {
		t.Errorf("log = %s, want the path and not the panic's text", got)
	}
}
