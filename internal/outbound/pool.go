package outbound

import (
	"errors"
	"io"
	"net/http"
	"sync"
)

const (
	// poolSize limits a Pool's concurrent requests. One tenant can use up to 192 of them.
	poolSize = 512
	// poolReserve is the part of poolSize that only tenants without a running request can use.
	poolReserve = poolSize / 4

	// PoolConnections is the maximum number of open connections of a Pool, both active and idle.
	PoolConnections = poolSize + 2*MaxIdleConnections
)

// ErrPoolBusy means that a request was not sent, because its tenant has used up its share of the Pool.
var ErrPoolBusy = errors.New("the tenant has too many outgoing requests in progress")

// A Pool shares a fixed number of outgoing connections between all tenants. A tenant gets another
// connection only while it holds fewer than remain free, so its share shrinks as the pool fills. A reserve
// ensures that it takes over 128 tenants with unresponsive servers to block another tenant.
//
// Requests never wait for a connection, because the permission to send their content could end in the
// meantime. A Pool is safe for concurrent use.
type Pool struct {
	transports map[bool]*http.Transport // by whether private addresses are allowed

	mu   sync.Mutex // guards the fields below
	used int
	held map[uint32]int // by tenant number; only tenants with running requests
}

// NewPool returns a Pool without open connections.
func NewPool() *Pool {
	p := &Pool{transports: map[bool]*http.Transport{false: NewTransport(false), true: NewTransport(true)}, held: map[uint32]int{}}
	for _, t := range p.transports {
		t.ResponseHeaderTimeout = 0 // Models can be slow to send headers, so callers set their own deadlines.
	}
	return p
}

// Acquire reserves a connection that the caller opens itself, or returns ErrPoolBusy. Call release when
// the request has ended; further calls do nothing.
func (p *Pool) Acquire(tenant uint32) (release func(), err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if held, free := p.held[tenant], poolSize-p.used; free == 0 || held > 0 && held >= free-poolReserve {
		return nil, ErrPoolBusy
	}
	p.used++
	p.held[tenant]++
	return sync.OnceFunc(func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.used--
		if p.held[tenant]--; p.held[tenant] == 0 {
			delete(p.held, tenant)
		}
	}), nil
}

// Transport returns a transport like NewTransport's, but without a response timeout. Each request counts
// toward the tenant's share until its response body is closed.
func (p *Pool) Transport(tenant uint32, private bool) http.RoundTripper {
	return pooledTransport{p, tenant, private}
}

// Close closes the idle connections.
func (p *Pool) Close() {
	for _, t := range p.transports {
		t.CloseIdleConnections()
	}
}

type pooledTransport struct {
	pool    *Pool
	tenant  uint32
	private bool
}

// RoundTrip implements http.RoundTripper.
func (t pooledTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	release, err := t.pool.Acquire(t.tenant)
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // Nothing was read.
		}
		return nil, err
	}
	resp, err := t.pool.transports[t.private].RoundTrip(req)
	if err != nil {
		release()
		return nil, err
	}
	resp.Body = pooledBody{resp.Body, release}
	return resp, nil
}

type pooledBody struct {
	io.ReadCloser
	release func()
}

// Close implements io.Closer.
func (b pooledBody) Close() error {
	defer b.release()
	return b.ReadCloser.Close()
}
