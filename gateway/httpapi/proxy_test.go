package httpapi

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
)

// passOn sends one of ann's requests on a new connection, as a proxy does for a client.
func (fx *fixture) passOn(t *testing.T, client string) net.Conn {
	t.Helper()
	c := fx.dial(t)
	r := fx.request(t, "Messages.Send", hello)
	r.Header["X-Forwarded-For"] = []string{"198.51.100.7", client + ", 127.0.0.1"}
	if err := r.Write(c); err != nil {
		t.Logf("write: %v", err) // The server has already refused the connection.
	}
	return c
}

// status returns the status code of the response on a connection, or 0 if there is none.
func status(c net.Conn) int {
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0
	}
	_, _ = io.Copy(io.Discard, resp.Body) // Only the status is checked.
	return resp.StatusCode
}

func trust(t *testing.T, network string) func(*Config) {
	t.Helper()
	proxies, err := ratelimit.ParseProxies([]string{network})
	if err != nil {
		t.Fatal(err)
	}
	return func(c *Config) {
		c.Proxies = proxies
		c.MaxConnsPerIP = 2
	}
}

func TestProxy_SetsClientAddress(t *testing.T) {
	t.Parallel()
	fx := start(t, trust(t, "127.0.0.1"))
	asked := fx.blockCalls()
	var open []net.Conn
	var done []func(entity.Result)
	for _, client := range []string{"203.0.113.1", "203.0.113.1", "203.0.113.2", "2001:db8::1", "2001:db8::2"} {
		open = append(open, fx.passOn(t, client))
		done = append(done, <-asked)
	}
	for _, client := range []string{"203.0.113.1", "2001:db8::3"} {
		if got := status(fx.passOn(t, client)); got != http.StatusTooManyRequests {
			t.Errorf("the third request of %s is answered with %d, want 429", client, got)
		}
	}
	for _, answer := range done {
		answer(entity.Result{Reply: &pb.SendResponse{Seq: 1}})
	}
	for _, c := range open {
		if got := status(c); got != http.StatusOK {
			t.Errorf("status = %d, want 200", got)
		}
	}
	go func() { (<-asked)(entity.Result{Reply: &pb.SendResponse{Seq: 1}}) }()
	if got := status(fx.passOn(t, "203.0.113.1")); got != http.StatusOK {
		t.Errorf("a request after those that were answered: status = %d, want 200", got)
	}
}

func TestProxy_UntrustedIsIgnored(t *testing.T) {
	t.Parallel()
	fx := start(t, trust(t, "192.0.2.0/24"))
	asked := fx.blockCalls()
	var done []func(entity.Result)
	for i := range 2 {
		fx.passOn(t, fmt.Sprint("203.0.113.", i))
		done = append(done, <-asked)
	}
	if got := status(fx.passOn(t, "203.0.113.9")); got != http.StatusTooManyRequests {
		t.Errorf("status = %d, want 429, because the forwarded address is not trusted", got)
	}
	for _, answer := range done {
		answer(entity.Result{Reply: &pb.SendResponse{Seq: 1}})
	}
}
