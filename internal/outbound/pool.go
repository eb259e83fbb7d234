package outbound

import (
	"errors"
	"io"
	"net/http"
	"sync"

	"kith.example/actors/limiter"
)

const (
	// poolSize limits a Pool's concurrent requests.
	poolSize = 512

	// PoolConnections is the maximum number of open connections of a Pool, both active and idle.
	PoolConnections = poolSize + 2*MaxIdleConnections
)

// ErrPoolBusy means that a request was not sent, because its party has used up its share of the Pool.
var ErrPoolBusy = errors.New("too many outgoing requests are in progress")

// A Pool divides a fixed number of outgoing connections among all tenants and their accounts.
//
// Requests never wait for a connection, because the permission to send their content could end in the
// meantime. A Pool is safe for concurrent use.
type Pool struct {
	transports  map[bool]*http.Transport // by whether private addresses are allowed
	connections *limiter.Pool
}

// NewPool returns a Pool without open connections. name labels it in metrics.
func NewPool(limits *limiter.Limiter, name string) *Pool {
	p := &Pool{
		transports:  map[bool]*http.Transport{false: NewTransport(false), true: NewTransport(true)},
		connections: limits.NewPool(limiter.Config{Name: name, Capacity: poolSize}),
	}
	for _, t := range p.transports {
		t.ResponseHeaderTimeout = 0 // Models can be slow to send headers, so callers set their own deadlines.
	}
	return p
}

// Acquire reserves a connection that the caller opens itself, or returns ErrPoolBusy. Call release when
// the request has ended; further calls do nothing.
func (p *Pool) Acquire(party limiter.Party) (release func(), err error) {
	lease, err := p.connections.Take(party, 1)
	if err != nil {
		return nil, ErrPoolBusy
	}
	return sync.OnceFunc(lease.Release), nil
}

// Transport returns a transport like NewTransport's, but without a response timeout. Each request counts
// toward the party's share until its response body is closed. If a user chooses the URL, the party must be their account.
func (p *Pool) Transport(party limiter.Party, private bool) http.RoundTripper {
	return pooledTransport{p, party, private}
}

// Close closes the idle connections.
func (p *Pool) Close() {
	for _, t := range p.transports {
		t.CloseIdleConnections()
	}
}

type pooledTransport struct {
	pool    *Pool
	party   limiter.Party
	private bool
}

// RoundTrip implements http.RoundTripper.
func (t pooledTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	release, err := t.pool.Acquire(t.party)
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
