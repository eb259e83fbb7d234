package httpapi

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// startForwarder returns the address of a Forwarder in front of node.
func startForwarder(t *testing.T, cfg Config, node http.HandlerFunc) string {
	backend := httptest.NewServer(node)
	t.Cleanup(backend.Close)
	f, err := NewForwarder(cfg, func(ctx context.Context, _ netip.Addr) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", backend.Listener.Addr().String())
	}, prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = f.Serve(ln) }() // Serve returns after Shutdown.
	t.Cleanup(func() { f.Shutdown(t.Context()) })
	return ln.Addr().String()
}

// sendRaw opens a connection and writes text to it.
func sendRaw(t *testing.T, addr, text string) *bufio.Reader {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute)) // The write below reports a broken connection.
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
	return bufio.NewReader(conn)
}

func readForwarded(t *testing.T, from *bufio.Reader) (status int, body string) {
	t.Helper()
	resp, err := http.ReadResponse(from, nil)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

func TestLimitProxiedBody_DoesNotReadAfterContentLength(t *testing.T) {
	body := io.MultiReader(strings.NewReader("hello"), iotest.ErrReader(http.ErrBodyReadAfterClose))
	out := &http.Request{Body: io.NopCloser(body), ContentLength: 5}
	LimitProxiedBody(out)
	if got, err := io.ReadAll(out.Body); string(got) != "hello" || err != nil {
		t.Errorf("the body is %q, %v; want hello", got, err)
	}
}

func TestForwarder_KeepsRequestAndReplacesClientAddress(t *testing.T) {
	addr := startForwarder(t, DefaultConfig(), func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Host, " ", r.RequestURI, " ", r.Header["X-Forwarded-For"])
	})
	_, got := readForwarded(t, sendRaw(t, addr, "GET /a%2Fb?x=1;y=2 HTTP/1.1\r\nHost: chat.example\r\nX-Forwarded-For: 192.0.2.7\r\n\r\n"))
	if want := "chat.example /a%2Fb?x=1;y=2 [127.0.0.1]"; got != want {
		t.Errorf("the node got %q, want %q", got, want)
	}
}

func TestForwarder_ReportsUnknownOutcomeIfNodeFails(t *testing.T) {
	addr := startForwarder(t, DefaultConfig(), func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	status, body := readForwarded(t, sendRaw(t, addr, "POST /v1/Messages.Send HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"))
	if status != errNodeLost.Code.HTTP() || !strings.Contains(body, errNodeLost.Reason) {
		t.Errorf("got %d %s, want %s", status, body, errNodeLost.Reason)
	}
}

func TestForwarder_EvictsStalledRequestButNotWaitingOne(t *testing.T) {
	cfg := DefaultConfig()
	arrived := make(chan struct{}, 3)
	release := make(chan struct{})
	cfg.MaxConns = 2
	cfg.BodyTimeout = time.Hour
	addr := startForwarder(t, cfg, func(_ http.ResponseWriter, r *http.Request) {
		arrived <- struct{}{}
		if _, err := io.ReadAll(r.Body); err == nil && r.URL.Path == "/poll" {
			<-release
		}
	})
	poll := sendRaw(t, addr, "GET /poll HTTP/1.1\r\nHost: x\r\n\r\n")
	<-arrived
	stalled := sendRaw(t, addr, "POST /upload HTTP/1.1\r\nHost: x\r\nContent-Length: 100000\r\n\r\n"+strings.Repeat("x", 50000))
	<-arrived
	if status, _ := readForwarded(t, sendRaw(t, addr, "GET / HTTP/1.1\r\nHost: x\r\n\r\n")); status != http.StatusOK {
		t.Errorf("a new request got %d", status)
	}
	if _, err := http.ReadResponse(stalled, nil); err == nil {
		t.Error("the stalled request got a response")
	}
	close(release)
	if status, _ := readForwarded(t, poll); status != http.StatusOK {
		t.Errorf("the long poll got %d", status)
	}
}

func TestForwarder_BodyThatEndsAfterResponseStaysEvictable(t *testing.T) {
	l := newListener(nil, limits{conns: 1}, ConnMetrics{open: prometheus.NewGauge(prometheus.GaugeOpts{})})
	client, _ := net.Pipe()
	state := &forwarding{conn: l.admit(client)}
	state.allowEviction()
	if _, err := io.ReadAll(&forwardedBody{Reader: strings.NewReader("late"), forwarding: state}); err != nil || state.conn.evictable == nil {
		t.Errorf("after the body (%v), the connection cannot be evicted", err)
	}
}

func TestForwarder_RejectsMalformedBody(t *testing.T) {
	addr := startForwarder(t, DefaultConfig(), func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
	status, body := readForwarded(t, sendRaw(t, addr, "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nnot hex\r\n"))
	if status != http.StatusBadRequest || !strings.Contains(body, errMalformedBody.Reason) {
		t.Errorf("got %d %s, want %s", status, body, errMalformedBody.Reason)
	}
}
