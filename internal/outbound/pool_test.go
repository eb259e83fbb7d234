package outbound

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"kith.example/actors/limiter"
)

// exhaust acquires all the connections that a party can get, and returns their number.
func exhaust(p *Pool, party limiter.Party) (n int) {
	for ; ; n++ {
		if _, err := p.Acquire(party); err != nil {
			return n
		}
	}
}

func TestPool_TransportHoldsConnectionUntilBodyIsClosed(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	p := NewPool(nil, "")
	defer server.Close()
	party := limiter.Party{Tenant: 1}
	req, _ := http.NewRequest(http.MethodGet, server.URL, nil)
	if _, err := p.Transport(party, false).RoundTrip(req); err == nil || p.connections.Stats().Used != 0 {
		t.Fatalf("a private address: %v, with %d connections in use", err, p.connections.Stats().Used)
	}
	resp, err := p.Transport(party, true).RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	exhaust(p, party)
	if _, err := p.Transport(party, true).RoundTrip(req); !errors.Is(err, ErrPoolBusy) {
		t.Errorf("a request beyond the tenant's share: %v", err)
	}
	resp.Body.Close()
	resp.Body.Close()
	if n := exhaust(p, party); n != 1 {
		t.Errorf("closing the body freed %d connections, want 1", n)
	}
}
