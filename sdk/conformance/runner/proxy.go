package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

// The actions of a fault. The README describes them.
const (
	dropRequest   = "drop_request"
	reject        = "reject"
	interrupt     = "interrupt"
	dropReply     = "drop_reply"
	holdReply     = "hold_reply"
	cutAfterReply = "cut_after_reply"
	swallow       = "swallow"
)

// rejections has the HTTP status and WebSocket code of the errors that a fault can return.
var rejections = map[string]struct{ http, socket int }{
	"denied": {403, 103}, "exhausted": {429, 111}, "overloaded": {503, 503}, "unknown": {504, 504},
	"invalid": {400, 107}, "not_found": {404, 404},
}

// fault affects the next call of a method, or every call until the proxy is repaired.
type fault struct {
	Method  string // An API method, "upload", "download" or "token".
	Action  string
	Code    string // For reject.
	Reason  string // For reject. The default is a reason that no SDK knows.
	Bytes   int    // For interrupt: the number of uploaded bytes to let through.
	Always  bool
	Offline bool // Stay offline after the cut.
	fired   bool
}

func (f *fault) problem() string {
	return encode(object{"code": f.Code, "reason": cmp.Or(f.Reason, "future_reason"), "params": object{"limit": "5"}, "detail": "injected by the proxy"})
}

// proxy injects faults into the calls of one device. It also plays the app's backend, which issues tokens.
type proxy struct {
	url      string
	server   *server
	trace    *trace
	listener *httptest.Server
	upstream http.Transport
	// heartbeats receives the time from the latest ping to a Push.SetForeground.
	heartbeats chan time.Duration

	mu          sync.Mutex // Guards the fields below.
	conns       map[net.Conn]bool
	offline     bool
	newer       bool // Imitate a newer server.
	hidesEpochs bool // Imitate a server that has no epochs.
	faults      []*fault
	repaired    chan struct{} // Closed to release the held replies.
	counts      map[string]int
	sends       map[string]bool // The distinct Messages.Send requests. A retry has the same bytes.
	tokenTTL    time.Duration
	shortExpiry time.Time       // When the last short-lived token expires.
	unavailable map[chatID]bool // The chats of the current outage. The map is replaced, never modified.
	lie         lie
	secrets     [][]byte // No request may contain these.
	leaked      error    // The first request that did.
}

func newProxy(s *server, t *trace) *proxy {
	p := &proxy{server: s, trace: t, conns: map[net.Conn]bool{}, repaired: make(chan struct{}), counts: map[string]int{}, tokenTTL: longTTL}
	p.sends = map[string]bool{}
	if s.encrypts {
		p.forbid([]byte(canary), noise(fileSampleBytes))
	}
	p.heartbeats = make(chan time.Duration, 1)
	p.upstream.DisableKeepAlives = true // Otherwise the transport would retry some requests itself.
	p.listener = httptest.NewUnstartedServer(p)
	p.listener.Config.ConnState = func(conn net.Conn, state http.ConnState) {
		p.locked(func() {
			switch {
			case state == http.StateClosed:
				delete(p.conns, conn)
			case p.offline:
				conn.Close()
			case state == http.StateNew:
				p.conns[conn] = true
			}
		})
	}
	p.listener.Start()
	p.url = p.listener.URL
	return p
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if websocket.IsWebSocketUpgrade(r) {
		p.serveSocket(w, r)
		return
	}
	method := strings.TrimPrefix(strings.TrimPrefix(r.URL.Path, "/v1"), "/")
	p.inspect(method, fmt.Append(nil, r.URL, r.Header))
	if r.ContentLength != 0 {
		r.Body = &inspectedBody{ReadCloser: r.Body, proxy: p, method: method}
	}
	if strings.HasPrefix(method, "uploads") || strings.HasPrefix(method, "encrypted-uploads/") {
		method = "upload"
		if r.ContentLength != 0 && p.count(r.URL.Path, 1) == 1 {
			p.count("upload_urls", 1)
		}
		if r.ContentLength != 0 {
			r.Body = uploadBody{r.Body, p}
		}
	} else if strings.HasPrefix(method, "files/") || strings.HasPrefix(method, "encrypted-files/") {
		method = "download"
	}
	p.trace.add("> %s (HTTP %s)", method, r.Method)
	p.count(method, 1)
	actions := []string{dropRequest, swallow}
	if r.Method != http.MethodHead { // Its response cannot carry an error code.
		actions = append(actions, reject)
	}
	if f := p.fire(method, actions...); f != nil {
		if f.Action == reject {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(rejections[f.Code].http)
			fmt.Fprint(w, f.problem())
		} else if f.Action == swallow && strings.Contains(r.Header.Get("Content-Type"), "json") {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, "{}")
		}
	} else if method == "token" {
		p.applyReplyFault(method)
		fmt.Fprint(w, p.issueToken(identity{"main", r.FormValue("user"), sdkDevice}))
	} else if err := p.forward(w, r, method); err != nil {
		panic(http.ErrAbortHandler) // Closes the connection.
	}
}

func (p *proxy) forward(w http.ResponseWriter, r *http.Request, method string) error {
	out := r.Clone(r.Context())
	out.URL.Scheme, out.URL.Host, _ = strings.Cut(p.server.urls.Load().HTTP, "://")
	out.Header.Del("Accept-Encoding")
	res, err := p.upstream.RoundTrip(out)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	p.trace.add("< %s (HTTP %d)", method, res.StatusCode)
	if p.isNewer() && res.StatusCode == http.StatusOK && strings.Contains(method, ".") {
		body = newerPayload(body, method, strings.Contains(res.Header.Get("Content-Type"), "json"))
		res.Header.Del("Content-Length")
	}
	p.applyReplyFault(method)
	maps.Copy(w.Header(), res.Header)
	w.WriteHeader(res.StatusCode)
	_, err = w.Write(body)
	return err
}

// applyReplyFault drops or holds an HTTP response, if a fault says so.
func (p *proxy) applyReplyFault(method string) {
	repaired := p.nextRepair()
	f := p.fire(method, dropReply, holdReply)
	if f != nil && f.Action == holdReply {
		<-repaired
	}
}

// uploadBody counts the bytes of an upload, and applies interrupt faults.
type uploadBody struct {
	io.ReadCloser
	proxy *proxy
}

func (u uploadBody) Read(buffer []byte) (int, error) {
	if u.proxy.fire("upload", interrupt) != nil {
		return 0, errors.New("interrupted")
	}
	n, err := u.ReadCloser.Read(buffer)
	u.proxy.count("uploaded_bytes", n)
	return n, err
}

func (p *proxy) inject(f fault) { p.locked(func() { p.faults = append(p.faults, &f) }) }

// fire returns the next fault of a method, if it has one of the actions. If the fault drops data, fire also
// cuts the connections.
func (p *proxy) fire(method string, actions ...string) *fault {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.faults, func(f *fault) bool { return f.Method == method })
	if i < 0 || !slices.Contains(actions, p.faults[i].Action) || p.counts["uploaded_bytes"] < p.faults[i].Bytes {
		return nil
	}
	f := p.faults[i]
	f.fired = true
	if !f.Always {
		p.faults = slices.Delete(p.faults, i, i+1)
	}
	p.trace.add("fault %s on %s", f.Action, method)
	if f.Action == dropRequest || f.Action == dropReply || f.Action == interrupt {
		p.cutLocked(f.Offline)
	}
	return f
}

// awaitFaults waits until every injected fault has fired.
func (p *proxy) awaitFaults(ctx context.Context) error {
	return eventually(ctx, func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, f := range p.faults {
			if !f.fired {
				return mismatch{fmt.Sprintf("the fault %s on %s", f.Action, f.Method), "unused", "fired"}
			}
		}
		return nil
	})
}

// cut closes all connections, without a WebSocket close frame.
func (p *proxy) cut(stayOffline bool) { p.locked(func() { p.cutLocked(stayOffline) }) }

func (p *proxy) cutLocked(stayOffline bool) {
	p.trace.add("cut (offline: %v)", stayOffline)
	p.offline = p.offline || stayOffline
	p.counts["cuts"]++
	for conn := range p.conns {
		conn.Close()
	}
	clear(p.conns)
}

// repair goes online, releases the held replies, and ends the lasting faults that have fired.
func (p *proxy) repair() {
	p.trace.add("repair")
	p.locked(func() {
		close(p.repaired)
		p.offline = false
		p.repaired = make(chan struct{})
		p.faults = slices.DeleteFunc(p.faults, func(f *fault) bool { return f.fired })
	})
}

func (p *proxy) close() {
	p.cut(true)
	p.locked(func() { close(p.repaired) })
	p.listener.Close()
}

func (p *proxy) issueToken(id identity) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	expires := time.Now().Add(p.tokenTTL)
	if p.tokenTTL < longTTL {
		p.shortExpiry = expires
	}
	return p.server.token(id, expires)
}

// count adds n to a counter, and returns its new value.
func (p *proxy) count(name string, n int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.counts[name] += n
	return p.counts[name]
}

// sentMessages returns the number of messages that the client has sent, without counting retries.
func (p *proxy) sentMessages() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.sends)
}

func (p *proxy) nextRepair() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.repaired
}

func (p *proxy) isCut(conn net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.conns[conn]
}

func (p *proxy) isNewer() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.newer
}

func (p *proxy) locked(f func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f()
}
