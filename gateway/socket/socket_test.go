package socket

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

func TestWebSocket_Handshake(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, func(c *Config) { c.Origins = []string{"https://good.example"} })
	header := func(h string) string { return request + h + "\r\n\r\n" }
	for name, c := range map[string]struct {
		request string
		status  int
	}{
		"no browser":           {request + "\r\n", 101},
		"a listed origin":      {header("Origin: https://good.example"), 101},
		"its own page":         {header("Origin: http://example.com"), 101},
		"a foreign page":       {header("Origin: https://evil.example"), 403},
		"another path":         {strings.Replace(request, wire.SocketPath, "/", 1) + "\r\n", 404},
		"no upgrade":           {"GET " + wire.SocketPath + " HTTP/1.1\r\nHost: example.com\r\n\r\n", 426},
		"another method":       {"POST / HTTP/1.1\r\n\r\n", 405},
		"no HTTP":              {"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 405},
		"a header without end": {request + "X: " + strings.Repeat("x", defaultMaxHeaderBytes), 431},
		"large cookies":        {header("Cookie: a=" + strings.Repeat("x", 60<<10)), 101},
	} {
		t.Run(name, func(t *testing.T) {
			r := fx.dial()
			r.t = t
			r.write([]byte(c.request))
			if status := r.response(); status != c.status {
				t.Errorf("the status is %d, want %d", status, c.status)
			}
			if c.status != 101 {
				fx.shift.Add(-int64(time.Minute)) // Move the clock back, so that a timeout cannot close the connection.
				r.ends()
			}
		})
	}
}

func TestWebSocket_LogsRejectedOriginOnce(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	s := &Server{cfg: Config{Log: slog.New(slog.NewTextHandler(&log, nil))}}
	for range 3 {
		if s.admit(&wire.Upgrade{Path: wire.SocketPath, Origin: "http://localhost:5173"}) == nil {
			t.Fatal("the origin was admitted")
		}
	}
	if want := `origins setting" origin=http://localhost:5173`; strings.Count(log.String(), want) != 1 {
		t.Errorf("log = %q, want %q once", &log, want)
	}
}

func TestWebSocket_Framing(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	connect := frame(wire.Text, `{"id":1,"connect":{"token":"ann"}}`)
	t.Run("frames that come with the handshake are not lost", func(t *testing.T) {
		r := fx.dial()
		r.write(append([]byte(request+"\r\n"), connect...))
		r.response()
		if _, b := r.frame(); !bytes.Contains(b, []byte(`"connect"`)) {
			t.Errorf("got %q", b)
		}
	})
	t.Run("data may arrive byte by byte", func(t *testing.T) {
		r := fx.dial()
		for _, b := range append([]byte(request+"\r\n"), connect...) {
			r.write([]byte{b})
		}
		r.response()
		if _, b := r.frame(); !bytes.Contains(b, []byte(`"connect"`)) {
			t.Errorf("got %q", b)
		}
	})
	t.Run("fragments make a message, with a ping in between", func(t *testing.T) {
		r := fx.upgrade()
		first := frame(wire.Text, `{"id":1,"connect":`)
		second := frame(wire.Continuation, `{"token":"ann"}}`)
		first[0] &^= 0x80
		r.write(bytes.Join([][]byte{first, frame(wire.Ping, "hello"), second}, nil))
		if op, b := r.frame(); op != wire.Pong || string(b) != "hello" {
			t.Errorf("the ping was answered with %d %q", op, b)
		}
		if _, b := r.frame(); !bytes.Contains(b, []byte(`"connect"`)) {
			t.Errorf("got %q", b)
		}
	})
	t.Run("many commands in many frames are answered in order", func(t *testing.T) {
		r := fx.welcome("ann", "")
		var all []byte
		for i := range 2000 {
			all = append(all, frame(wire.Text, fmt.Sprintf(`{"id":%d,"ping":{}}`, i+1))...)
		}
		r.write(all)
		for i := range 2000 {
			if _, b := r.frame(); string(b) != fmt.Sprintf(`{"id":%d,"ping":{}}`, i+1) {
				t.Fatalf("reply %d is %q", i+1, b)
			}
		}
	})
	t.Run("a client that closes is answered", func(t *testing.T) {
		r := fx.welcome("ann", "")
		r.write(frame(wire.Close, "\x03\xe8"))
		if code := r.closing(); code != 1000 {
			t.Errorf("the answer is %d, want 1000", code)
		}
		r.ends()
	})
}

func TestWebSocket_BadFrames(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	good := fx.welcome("good", "")
	unmasked := wire.AppendFrame(nil, wire.Text, []byte(`{}`))
	reserved := frame(wire.Text, `{}`)
	reserved[0] |= 0x40
	huge := frame(wire.Text, "")
	huge = append([]byte{huge[0], 0xff, 0, 0, 0, 0, 0, 16, 0, 1}, 1, 2, 3, 4)
	long := frame(wire.Ping, strings.Repeat("x", 126))
	for name, c := range map[string]struct {
		bytes []byte
		code  uint16
	}{
		"not masked":                     {unmasked, 1002},
		"a reserved bit":                 {reserved, 1002},
		"a reserved opcode":              {frame(3, ""), 1002},
		"a control frame too long":       {long, 1002},
		"a continuation without a start": {frame(wire.Continuation, "{}"), 1002},
		"an invalid close code":          {frame(wire.Close, "\x03\xec"), 1002},
		"text that is not UTF-8":         {frame(wire.Text, "\xff"), 1007},
		"binary instead of text":         {frame(wire.Binary, "{}"), 1003},
		"a message of 1 MiB and 1":       {huge, 4500},
		"no command":                     {frame(wire.Text, "nonsense"), 3501},
		"an empty message":               {frame(wire.Text, ""), 3501},
		"a command without an id":        {frame(wire.Text, `{"rpc":{"method":"Messages.Send"}}`), 3501},
		"brackets without end":           {frame(wire.Text, strings.Repeat(`{"rpc":`, 9000)), 3501},
		"garbage after a bad frame":      {append(unmasked, bytes.Repeat([]byte{0xff}, 100<<10)...), 1002},
		"a second connect":               {frame(wire.Text, `{"id":2,"connect":{"token":"x"}}`), 3501},
		"close, and then some":           {append(frame(wire.Close, "\x03\xe8"), frame(wire.Text, "{}")...), 1000},
		"a message to the server":        {frame(wire.Text, `{"send":{"data":{}}}`), 3508},
		"an invalid token to refresh":    {frame(wire.Text, `{"id":2,"refresh":{"token":"other"}}`), 3500},
	} {
		t.Run(name, func(t *testing.T) {
			r := fx.welcome("bad", "")
			r.t = t
			r.write(c.bytes)
			if code := r.closing(); code != c.code {
				t.Errorf("the close code is %d, want %d", code, c.code)
			}
			fx.shift.Add(-int64(time.Minute)) // Move the clock back, so that closeGrace cannot expire.
			// The server must close the connection after this reply at the latest.
			_, _ = r.Write(frame(wire.Close, "\x03\xe8"))
			r.ends()
		})
	}
	t.Run("before connect, too large a message is terminal", func(t *testing.T) {
		r := fx.upgrade()
		r.write(huge)
		if code := r.closing(); code != 4500 {
			t.Errorf("the close code is %d, want 4500", code)
		}
	})
	good.write(frame(wire.Text, `{"id":7,"ping":{}}`))
	if _, b := good.frame(); string(b) != `{"id":7,"ping":{}}` {
		t.Errorf("the other client got %q", b)
	}
}

func TestWebSocket_Timeouts(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	silent := fx.dial()
	upgraded := fx.upgrade()
	half := fx.dial()
	half.write([]byte(request))
	fx.shift.Add(int64(defaultHandshakeTimeout))
	if code := upgraded.closing(); code != 4013 {
		t.Errorf("a client that never connected is closed with %d, want 4013", code)
	}
	silent.ends()
	half.ends()
	if n := fx.count("handshakes_timed_out_total"); n != 2 {
		t.Errorf("%v handshakes timed out, want 2", n)
	}
}

func TestWebSocket_SlowReader(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, func(c *Config) { c.SendBufferBytes = 8 << 10 })
	session.OutQueueBytes.Set(&fx.policy, 64<<10)
	ref := entity.Conversation(1, 5)
	fx.log(ref, "slow", "fast")
	sub := `,"subs":{"c:5":{"recover":true,"epoch":"e1","offset":0}}`
	slow, fast := fx.welcome("slow", sub), fx.welcome("fast", sub)
	if err := slow.Conn.(*net.TCPConn).SetReadBuffer(4 << 10); err != nil {
		t.Fatal(err)
	}
	const most, size = 1000, 10 << 10
	sent := 0
	for ; fx.server.Connections() == 2 && sent < most; sent++ { // Keep sending until the server drops a connection.
		fx.say(ref, strings.Repeat("x", size))
		fast.resetDeadline()
		for {
			if _, b := fast.frame(); bytes.Contains(b, fmt.Appendf(nil, `"offset":%d}`, sent+1)) {
				break
			}
		}
	}
	if n := fx.count("writes_stalled_total"); n == 0 {
		t.Error("no write stalled: the test tests nothing")
	}
	slow.ends()
	if n := fx.server.Connections(); n != 1 {
		t.Errorf("%d connections are open after %d messages, want only that of the fast client", n, sent)
	}
}

func TestLimits_MaxConnections(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, func(c *Config) { c.MaxConnections = 2 })
	fx.welcome("ann", "")
	b := fx.welcome("bob", "")
	fx.dial().ends()
	if n := fx.count("connections_refused_total"); n != 1 {
		t.Errorf("%v connections were refused, want 1", n)
	}
	if err := b.Close(); err != nil {
		t.Fatal(err)
	}
	for { // Retry until the server notices the closed connection.
		r := fx.dial()
		if _, err := r.Write([]byte(request + "\r\n")); err != nil {
			continue
		}
		if _, err := r.in.Peek(1); err == nil {
			break
		}
	}
}

func TestConfig(t *testing.T) {
	t.Parallel()
	if n, err := capConnections(0, 100); err != nil || n < 1 {
		t.Errorf("by default %d connections are possible: %v", n, err)
	}
	for _, c := range []struct{ wanted, reserve int }{{1 << 31, 100}, {0, 1 << 31}} {
		if n, err := capConnections(c.wanted, c.reserve); err == nil {
			t.Errorf("%d connections with a reserve of %d are possible: %d", c.wanted, c.reserve, n)
		}
	}
	if _, err := New(Config{}); err == nil {
		t.Error("a server without a hub was made")
	}
}

func TestServer_Run(t *testing.T) {
	t.Run("an engine that stops unexpectedly is an error", func(t *testing.T) {
		fx := newFixture(t)
		fx.welcome("ann", "")
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = fx.server.engine.Stop(ctx) // As gnet does when there are too many open files.
		if err := <-fx.ended; err == nil {
			t.Error("Run returned nil")
		}
		fx.ended <- nil
	})
	t.Run("an address that is taken is an error", func(t *testing.T) {
		fx := newFixture(t)
		taken, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = taken.Close() }() // No data was written, so none can be lost.
		s, err := New(Config{Hub: fx.hub, Listen: []Listener{{taken.Addr().String(), WebSocket}}})
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Run(); err == nil {
			t.Error("Run returned nil")
		}
		fx.hub.SetFlusher(fx.server)
	})
	t.Run("servers that share an address both get connections", func(t *testing.T) {
		a := newFixture(t, func(c *Config) { c.Shared = true })
		b := newFixture(t, func(c *Config) {
			c.Listen = []Listener{{a.addr(), WebSocket}}
			c.Shared = true
		})
		waitFor(t, "a connection at each", func() bool {
			conn, err := net.Dial("tcp", a.addr())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = conn.Close() }) // No data was written, so none can be lost.
			return a.server.Connections() > 0 && b.server.Connections() > 0
		})
	})
	t.Run("two addresses are two listeners", func(t *testing.T) {
		fx := newFixture(t, func(c *Config) { c.Listen = []Listener{{"127.0.0.1:0", WebSocket}, {"127.0.0.2:0", HTTP}} })
		c, err := net.Dial("tcp", fx.server.Addr(HTTP).String())
		if err != nil {
			t.Fatal(err)
		}
		_ = c.Close() // The test only checks that dialing works.
	})
}

func TestWebSocket_Drain(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	var all []*rawClient
	for i := range 20 {
		all = append(all, fx.welcome(fmt.Sprint("user", i), ""))
	}
	silent := fx.upgrade()
	drained := make(chan error)
	go func() { drained <- fx.server.Drain(drainContext(t)) }()
	for _, r := range all {
		if code := r.closing(); code != 3001 {
			t.Errorf("the close code is %d, want 3001", code)
		}
		r.write(frame(wire.Close, "\x0b\xb9"))
		r.ends()
	}
	if code := silent.closing(); code != 3001 {
		t.Errorf("the close code is %d, want 3001", code)
	}
	_ = silent.Close() // The test is done with this connection.
	if err := <-drained; err != nil {
		t.Error(err)
	}
	if err := <-fx.ended; err != nil {
		t.Error(err)
	}
	fx.ended <- nil
}
