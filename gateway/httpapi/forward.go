package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/gateway/ratelimit"
)

// A Forwarder is the HTTP server of a cluster's gateway. It passes each request on to a node, which applies
// all limits on requests. The Forwarder limits only connections: one is evictable unless it waits for a node,
// and fits its network's share.
type Forwarder struct {
	cfg         Config
	server      *http.Server
	proxy       *httputil.ReverseProxy
	transport   *http.Transport
	connMetrics ConnMetrics
	busy        *limiter.Pool // the connections that are protected from eviction
}

const (
	// maxIdleTunnels limits the idle connections to nodes, which count toward their http.max_conns.
	maxIdleTunnels = 64
	// maxIdlePerClient is enough for a backend that makes many calls in parallel.
	maxIdlePerClient = 16
	// tunnelIdleTimeout is short, so that nodes rarely close a connection just as it is reused.
	tunnelIdleTimeout = 5 * time.Second
)

type (
	connKey    struct{}
	requestKey struct{}
)

// NewForwarder returns a Forwarder that reaches nodes through dial. Each connection carries the requests of
// one client's IP address.
func NewForwarder(cfg Config, dial func(ctx context.Context, client netip.Addr) (net.Conn, error), metrics prometheus.Registerer) (f *Forwarder, err error) {
	f = &Forwarder{cfg: cfg}
	discard := log.New(io.Discard, "", 0)                    // Errors can contain URLs, and therefore tokens.
	f.busy = limiter.NewTenantPool(busyConfig(cfg.MaxConns)) // A gateway cannot tell the tenants of requests apart.
	f.transport = &http.Transport{
		DisableCompression: true, MaxIdleConns: maxIdleTunnels, MaxIdleConnsPerHost: maxIdlePerClient, IdleConnTimeout: tunnelIdleTimeout,
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			client, err := netip.ParseAddrPort(addr) // See rewrite.
			if err != nil {
				return nil, err
			}
			return dial(ctx, client.Addr())
		},
	}
	f.proxy = &httputil.ReverseProxy{
		Rewrite: f.rewrite, Transport: f.transport, ErrorHandler: f.writeError, ErrorLog: discard,
		ModifyResponse: func(r *http.Response) error {
			forwardingOf(r.Request).allowEviction()
			return nil
		},
	}
	f.server = &http.Server{
		Handler: f, ReadHeaderTimeout: cfg.HeaderTimeout, IdleTimeout: cfg.IdleTimeout, MaxHeaderBytes: cfg.MaxHeaderBytes, ErrorLog: discard,
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
	}
	f.connMetrics, err = NewConnMetrics(metrics, "http", "the HTTP API")
	return f, err
}

func connOf(r *http.Request) *conn { return r.Context().Value(connKey{}).(*conn) }

// Serve accepts connections on ln until Shutdown is called.
func (f *Forwarder) Serve(ln net.Listener) error {
	err := f.server.Serve(newListener(ln, limits{conns: f.cfg.MaxConns, proxies: f.cfg.Proxies}, f.connMetrics))
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// forwardGrace is how long Shutdown waits for requests. Long polls and downloads never finish in time, and
// their clients retry at another gateway.
const forwardGrace = 3 * time.Second

// Shutdown stops accepting requests, and closes all connections after forwardGrace or when ctx is done.
func (f *Forwarder) Shutdown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, forwardGrace)
	defer cancel()
	if f.server.Shutdown(ctx) != nil {
		_ = f.server.Close() // The listener is already closed.
	}
	f.transport.CloseIdleConnections()
}

// ServeHTTP implements http.Handler.
func (f *Forwarder) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c := connOf(r)
	if origin, ok := c.Conn.(upgradable); ok && origin.Upgradable() && r.Method == http.MethodGet && r.ContentLength == 0 &&
		strings.EqualFold(r.Header.Get("Upgrade"), string(webSocket)) {
		returnToLoop(w, r, origin)
		return
	}
	state := &forwarding{conn: c, share: f.busy.EmptyLease(ratelimit.VisitorOf(0, f.clientOf(r)))}
	defer state.allowEviction()
	r = r.Clone(context.WithValue(r.Context(), requestKey{}, state))
	r.Header.Del("Upgrade")
	r.Header.Del("Expect") // Reading the body answers it.
	if r.ContentLength == 0 {
		state.preventEviction()
	} else {
		c.unread.Store(true)
		_ = c.SetReadDeadline(time.Now().Add(f.cfg.BodyTimeout)) // Limits the draining of an unread body.
		r.Body = &forwardedBody{Reader: r.Body, forwarding: state, timeout: f.cfg.BodyTimeout}
	}
	f.proxy.ServeHTTP(deadlineWriter{w, c, f.cfg.WriteTimeout}, r)
}

// returnToLoop hands a WebSocket handshake back to the event loops. See Server.withUpgrade.
func returnToLoop(w http.ResponseWriter, r *http.Request, origin upgradable) {
	c, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer c.Close() //nolint:errcheck // After an upgrade, this only frees the connection's slot.
	request := bytes.NewBufferString(fmt.Sprintf("GET %s HTTP/1.1\r\nHost: %s\r\n", r.RequestURI, r.Host))
	if r.Header.Write(request) == nil && buffered.Reader.Buffered() == 0 {
		connOf(r).MarkBusy()
		_ = origin.Upgrade(append(request.Bytes(), "\r\n"...)) // The client sees a closed connection, and retries.
	}
}

// rewrite uses the client's IP address as the URL's host, by which the transport pools connections. The Host
// header is unchanged.
func (f *Forwarder) rewrite(r *httputil.ProxyRequest) {
	client := f.clientOf(r.In)
	r.Out.URL.Scheme = "http"
	r.Out.URL.Host = netip.AddrPortFrom(client, 80).String()
	r.Out.URL.RawQuery = r.In.URL.RawQuery
	r.Out.Header.Set("X-Forwarded-For", client.String()) // Some routes are only for requests that no proxy has forwarded.
}

func (f *Forwarder) clientOf(r *http.Request) netip.Addr {
	c := connOf(r)
	peer := ratelimit.PeerOf(c.RemoteAddr())
	if !c.proxied {
		return peer
	}
	return cmp.Or(f.cfg.Proxies.Client(strings.Join(r.Header.Values("X-Forwarded-For"), ",")), peer)
}

// writeError responds to a request that got no response from a node.
func (f *Forwarder) writeError(w http.ResponseWriter, _ *http.Request, err error) {
	refused, ok := errors.AsType[*entity.Error](err) // Only dialing and the request body fail with such an error.
	if !ok {
		refused = errNodeLost
	}
	p := ProblemOf(refused)
	w.Header().Set("Content-Type", "application/problem+json")
	if f.cfg.HTTPS {
		w.Header().Set("Strict-Transport-Security", strictTransportSecurity)
	}
	if p.RetryAfter > 0 {
		w.Header().Set("Retry-After", strconv.Itoa(int(p.RetryAfter.Seconds())))
	}
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // The client may have disconnected.
}

// forwarding protects a request's connection from eviction while it waits for a node: from the end of its
// body to the start of the response. Those can happen in either order, on different goroutines.
type forwarding struct {
	conn *conn

	mu       sync.Mutex // guards the fields below
	answered bool
	share    limiter.Lease
}

func forwardingOf(r *http.Request) *forwarding { return r.Context().Value(requestKey{}).(*forwarding) }

func (f *forwarding) preventEviction() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.answered {
		return
	}
	if err := f.share.Resize(1); err == nil {
		f.conn.MarkBusy()
	}
}

func (f *forwarding) allowEviction() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.answered = true
	f.share.Release()
	f.conn.MarkIdle()
}

// forwardedBody is a request body that times out when the client stalls.
type forwardedBody struct {
	io.Reader
	*forwarding
	timeout time.Duration
	err     error
}

// Read implements io.Reader.
func (b *forwardedBody) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	_ = b.conn.SetReadDeadline(time.Now().Add(b.timeout)) // net/http clears it at the end of the body.
	n, b.err = b.Reader.Read(p)
	switch {
	case b.err == io.EOF:
		b.conn.unread.Store(false)
		b.preventEviction()
	case b.err != nil:
		b.err = errMalformedBody
	}
	return n, b.err
}

// Close implements io.Closer. net/http closes the underlying body.
func (*forwardedBody) Close() error { return nil }

// LimitProxiedBody keeps httputil.ReverseProxy from truncating responses. Call it on the outgoing request.
//
// The transport reads the request body once more after Content-Length bytes. If the response has begun, that read fails,
// and the transport closes the connection. See https://go.dev/issue/40747. Forwarder is not affected, because
// forwardedBody caches io.EOF.
func LimitProxiedBody(out *http.Request) {
	if out.ContentLength > 0 {
		out.Body = io.NopCloser(io.LimitReader(out.Body, out.ContentLength))
	}
}

// deadlineWriter is a ResponseWriter that times out when the client stalls.
type deadlineWriter struct {
	http.ResponseWriter
	conn    net.Conn
	timeout time.Duration
}

// WriteHeader implements http.ResponseWriter.
func (w deadlineWriter) WriteHeader(status int) {
	_ = w.conn.SetWriteDeadline(time.Now().Add(w.timeout)) // If this fails, so does the write.
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w deadlineWriter) Write(b []byte) (int, error) {
	_ = w.conn.SetWriteDeadline(time.Now().Add(w.timeout)) // If this fails, so does the write.
	return w.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController flush the response.
func (w deadlineWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
