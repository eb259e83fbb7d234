package httpapi

import (
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/ratelimit"
)

func TestRateLimit_Requests(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	fx.mu.Lock()
	ratelimit.RequestsPerMinute.Set(&fx.policy, 30)
	ratelimit.RequestBurst.Set(&fx.policy, 1)
	fx.mu.Unlock()
	if resp, body := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
		t.Fatalf("status = %d, want 200: %s", resp.StatusCode, body)
	}
	resp, body := do(t, fx.request(t, "Messages.Send", hello))
	p := wantProblem(t, resp, body, http.StatusTooManyRequests, "exhausted")
	if p.Limit != 30 || resp.Header.Get("Retry-After") != "2" {
		t.Errorf("limit = %d, Retry-After %q, want 30 and 2", p.Limit, resp.Header.Get("Retry-After"))
	}
	fx.mu.Lock()
	fx.clock = fx.clock.Add(2 * time.Second)
	fx.mu.Unlock()
	if resp, body := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
		t.Errorf("status = %d after the wait, want 200: %s", resp.StatusCode, body)
	}
}

func TestRateLimit_UsernameLookups(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	tries := func(method, body string, times int) (heard int) {
		for range times {
			if resp, _ := do(t, fx.request(t, method, body)); resp.StatusCode != http.StatusTooManyRequests {
				heard++
			}
		}
		return heard
	}
	if n := tries("Profiles.Find", `{"username":"someone"}`, 50) +
		tries("Search.Names", `{"words":" @\u212aim "}`, 50) +
		tries("Profiles.ClaimName", `{"username":"someone"}`, 1); n != 90 {
		t.Errorf("%d tries were heard, want 90", n)
	}
	if n := tries("Search.Names", `{"words":"ann lee"}`, 1) +
		tries("Search.Names", `{"words":"аня"}`, 1) +
		tries("Search.Names", `{"words":"ann","cursor":"1.1"}`, 1); n != 3 {
		t.Errorf("%d of 3 searches that try no username were heard", n)
	}
	fx.mu.Lock()
	fx.clock = fx.clock.Add(10 * time.Second)
	fx.mu.Unlock()
	if n := tries("Profiles.Find", `{"username":"someone"}`, 10); n != 5 {
		t.Errorf("%d tries were heard after ten seconds, want 5", n)
	}
}

// get requests the index page on a connection and keeps the connection open.
func get(tb testing.TB, c net.Conn, field string) {
	tb.Helper()
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n"+field+"\r\n"); err != nil {
		tb.Fatal(err)
	}
	if _, err := c.Read(make([]byte, 1)); err != nil {
		tb.Fatalf("no answer: %v", err)
	}
}

// twoConnections limits a listener to two connections.
func twoConnections(c *Config) { c.MaxConns = 2 }

func TestListener_EvictsIdleConnection(t *testing.T) {
	t.Parallel()
	fx := start(t, twoConnections)
	first, second := fx.dial(t), fx.dial(t)
	get(t, first, "")
	get(t, second, "")
	get(t, fx.dial(t), "")
	if _, err := io.ReadAll(first); err != nil {
		t.Logf("the first was reset: %v", err) // A reset also counts as closing the connection.
	}
	get(t, second, "")
	if got := fx.counted(t, "kith_http_displaced_total", ""); got != 1 {
		t.Errorf("kith_http_displaced_total = %v, want 1", got)
	}
	if got := fx.counted(t, "kith_http_connections", ""); got != 2 {
		t.Errorf("kith_http_connections = %v, want 2", got)
	}
}

func TestListener_KeepsBusyConnection(t *testing.T) {
	t.Parallel()
	fx := start(t, twoConnections)
	asked := fx.blockCalls()
	fx.server.busy.SetCapacity(100) // Let busy requests occupy all connections, as downloads can.
	first := send(fx.request(t, "Messages.Send", hello))
	second := send(fx.request(t, "Messages.Send", hello))
	done := []func(entity.Result){<-asked, <-asked}
	if _, err := io.ReadAll(fx.dial(t)); err != nil {
		t.Logf("the third was reset: %v", err) // A reset also counts as closing the connection.
	}
	if got := fx.counted(t, "kith_http_connections_refused_total", ""); got != 1 {
		t.Errorf("kith_http_connections_refused_total = %v, want 1", got)
	}
	for _, answered := range done {
		answered(entity.Result{Reply: &pb.SendResponse{Seq: 1}})
	}
	for _, answer := range []chan any{first, second} {
		if resp, ok := (<-answer).(*http.Response); !ok || resp.StatusCode != http.StatusOK {
			t.Errorf("the answer is %+v, want 200", resp)
		}
	}
	get(t, fx.dial(t), "") // The listener accepts connections again.
}

func TestListener_EvictsIncompleteBody(t *testing.T) {
	t.Parallel()
	fx := prepare(t, func(c *Config) { c.MaxConns = 1 })
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	taken := make(chan struct{}, 2)
	fx.listen(t, &watchedListener{ln, taken})
	head := "POST /v1/Messages.Send HTTP/1.1\r\nHost: x\r\nContent-Length: 65000\r\nAuthorization: Bearer " + fx.token(t, "one", "eve", "phone")
	if _, err := io.WriteString(fx.dial(t), head+"\r\n\r\n"+hello); err != nil {
		t.Fatal(err)
	}
	<-taken
	get(t, fx.dial(t), "")
}

func TestListener_IdleConnectionsDoNotBlockCalls(t *testing.T) {
	t.Parallel()
	fx := start(t, func(c *Config) { c.MaxConns, c.MaxConnsPerIP = 40, 5 })
	flood := func() {
		for i := range 17 * 10 {
			from := &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(i%17))}
			c, err := (&net.Dialer{LocalAddr: from}).Dial("tcp", fx.addr)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = c.Close() }) // The connection may already be closed.
		}
	}
	flood()
	slow := fx.dial(t)
	if _, err := io.WriteString(slow, "GET / HTTP/1.1\r\n"); err != nil {
		t.Fatal(err)
	}
	flood()
	if _, err := io.WriteString(slow, "Host: x\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := slow.Read(make([]byte, 1)); err != nil {
		t.Errorf("the client that needed more time got no response: %v", err)
	}
	if resp, body := do(t, fx.request(t, "Messages.Send", hello)); resp.StatusCode != http.StatusOK {
		t.Errorf("status = %d, want 200: %s", resp.StatusCode, body)
	}
}

func TestConfig_Invalid(t *testing.T) {
	t.Parallel()
	if err := DefaultConfig().Validate(); err != nil {
		t.Errorf("the default: %v", err)
	}
	good := DefaultConfig()
	good.Origins = []string{"*", "https://a.example", "http://localhost:3000"}
	if err := good.Validate(); err != nil {
		t.Errorf("origins: %v", err)
	}
	bad := map[string]func(*Config){
		"no header":                  func(c *Config) { c.MaxHeaderBytes = 10 },
		"no header timeout":          func(c *Config) { c.HeaderTimeout = 0 },
		"no body timeout":            func(c *Config) { c.BodyTimeout = 0 },
		"no idle timeout":            func(c *Config) { c.IdleTimeout = 0 },
		"no write timeout":           func(c *Config) { c.WriteTimeout = -1 },
		"an hour for a call":         func(c *Config) { c.CallTimeout = time.Hour },
		"no connections":             func(c *Config) { c.MaxConns = 0 },
		"none from an IP":            func(c *Config) { c.MaxConnsPerIP = 0 },
		"an origin without a scheme": func(c *Config) { c.Origins = []string{"a.example"} },
		"an origin with a path":      func(c *Config) { c.Origins = []string{"https://a.example/"} },
	}
	for name, change := range bad {
		c := DefaultConfig()
		change(&c)
		if c.Validate() == nil {
			t.Errorf("%s: Validate = nil, want an error", name)
		}
	}
}

func TestRateLimit_SharedWithWebSockets(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	fx.mu.Lock()
	ratelimit.RequestsPerMinute.Set(&fx.policy, 60)
	ratelimit.RequestBurst.Set(&fx.policy, 2)
	policy := fx.policy
	fx.mu.Unlock()
	// ann's bucket for commands
	ann := ratelimit.User{Tenant: 1, Number: entity.UserNumber(1, "ann")}.ForMethod(&entity.Method{})
	for range 2 { // Simulate two requests over a WebSocket.
		if wait := fx.requests.Take(ann, &policy, fx.now()); wait != 0 {
			t.Fatalf("wait = %v, want none", wait)
		}
	}
	resp, body := do(t, fx.request(t, "Messages.Send", hello))
	wantProblem(t, resp, body, http.StatusTooManyRequests, "exhausted")
}

func TestRateLimit_SearchHasOwnBucket(t *testing.T) {
	t.Parallel()
	fx := start(t, nil)
	fx.mu.Lock()
	ratelimit.RequestsPerMinute.Set(&fx.policy, 1)
	ratelimit.RequestBurst.Set(&fx.policy, 1)
	fx.mu.Unlock()
	for _, ask := range []struct {
		method  string
		refused bool
	}{
		{"Search.Messages", false},
		{"Search.Within", true},
		{"Search.Names", true},
		{"Dialogs.List", false},
		{"Messages.History", true},
		{"Messages.Send", false},
	} {
		resp, _ := do(t, fx.request(t, ask.method, "{}"))
		if (resp.StatusCode == http.StatusTooManyRequests) != ask.refused || resp.StatusCode == http.StatusNotFound {
			t.Errorf("%s: %s", ask.method, resp.Status)
		}
	}
}
