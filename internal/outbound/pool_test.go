package outbound

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
)

// exhaust acquires all the connections that a tenant can get, and returns their number.
func exhaust(p *Pool, tenant uint32) (n int) {
	for ; ; n++ {
		if _, err := p.Acquire(tenant); err != nil {
			return n
		}
	}
}

func TestPool_StalledTenantsLeaveRoomForOthers(t *testing.T) {
	p, total := NewPool(), 0
	for tenant := range uint32(poolSize) {
		n := exhaust(p, tenant)
		if total += n; tenant == 0 && n != 192 || tenant <= poolReserve && n == 0 {
			t.Fatalf("tenant %d got %d connections", tenant, n)
		}
	}
	if total != poolSize {
		t.Errorf("all tenants got %d connections, want %d", total, poolSize)
	}
}

func TestPool_TransportHoldsConnectionUntilBodyIsClosed(t *testing.T) {
	server, p := httptest.NewServer(http.NotFoundHandler()), NewPool()
	defer server.Close()
	req, _ := http.NewRequest(http.MethodGet, server.URL, nil)
	if _, err := p.Transport(1, false).RoundTrip(req); err == nil || p.used != 0 {
		t.Fatalf("a private address: %v, with %d connections in use", err, p.used)
	}
	resp, err := p.Transport(1, true).RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	exhaust(p, 1)
	if _, err := p.Transport(1, true).RoundTrip(req); !errors.Is(err, ErrPoolBusy) {
		t.Errorf("a request beyond the tenant's share: %v", err)
	}
	resp.Body.Close()
	resp.Body.Close()
	if n := exhaust(p, 1); n != 1 {
		t.Errorf("closing the body freed %d connections, want 1", n)
	}
}
