package socket

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

// rawTCP makes the server listen for raw TCP.
func rawTCP(c *Config) { c.Listen = append(c.Listen, Listener{"127.0.0.1:0", Stream}) }

// stream connects over raw TCP.
func (fx *fixture) stream() *rawClient {
	fx.t.Helper()
	return fx.dialAt(fx.server.Addr(Stream))
}

// welcomeStream connects as a user over raw TCP, and resumes the subscriptions in subs.
func (fx *fixture) welcomeStream(user string, subs map[string]*protocol.SubscribeRequest) *rawClient {
	fx.t.Helper()
	r := fx.stream()
	r.command(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: user, Subs: subs}})
	if reply := r.reply(); reply.Id != 1 || reply.Connect == nil {
		fx.t.Fatalf("connecting was answered with %v", reply)
	}
	return r
}

// encoded returns commands as clients send them over raw TCP.
func encoded(all ...*protocol.Command) (b []byte) {
	for _, c := range all {
		frame, err := protocol.NewProtobufCommandEncoder().Encode(c)
		if err != nil {
			panic(err)
		}
		b = append(b, frame...)
	}
	return b
}

func connectAs(user string) *protocol.Command {
	return &protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: user}}
}

func pingOf(id uint32) *protocol.Command {
	return &protocol.Command{Id: id, Ping: &protocol.PingRequest{}}
}

func (r *rawClient) command(all ...*protocol.Command) {
	r.t.Helper()
	r.write(encoded(all...))
}

// reply reads one frame from the server over raw TCP. An empty reply is a ping.
func (r *rawClient) reply() *protocol.Reply {
	r.t.Helper()
	reply, err := r.tryReply()
	if err != nil {
		r.t.Fatal(err)
	}
	return reply
}

func (r *rawClient) tryReply() (*protocol.Reply, error) {
	size, err := binary.ReadUvarint(r.in)
	if err != nil {
		return nil, err
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r.in, b); err != nil {
		return nil, err
	}
	reply := &protocol.Reply{}
	return reply, reply.UnmarshalCF(b)
}

// readDisconnect reads until the disconnect push, which must be the last frame before the end
// of the stream. It returns its code.
func (r *rawClient) readDisconnect() uint32 {
	r.t.Helper()
	for {
		reply, err := r.tryReply()
		if err != nil {
			r.t.Fatalf("the connection ended without a reason: %v", err)
		}
		if end := reply.Push.GetDisconnect(); end != nil {
			if end.Reason == "" {
				r.t.Error("the server gives no reason")
			}
			if b, err := r.in.ReadByte(); err != io.EOF {
				r.t.Errorf("after the last frame there is %x, %v, want the end", b, err)
			}
			return end.Code
		}
	}
}

func TestStream_Framing(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	t.Run("data may arrive byte by byte", func(t *testing.T) {
		r := fx.stream()
		for _, b := range encoded(connectAs("ann"), pingOf(2)) {
			r.write([]byte{b})
		}
		if reply := r.reply(); reply.Connect == nil {
			t.Errorf("got %v", reply)
		}
		if reply := r.reply(); reply.Id != 2 {
			t.Errorf("got %v", reply)
		}
	})
	t.Run("many commands in one segment are answered in order", func(t *testing.T) {
		all := []*protocol.Command{connectAs("bob")}
		for i := range 50 {
			all = append(all, pingOf(uint32(i+2)))
		}
		r := fx.stream()
		r.command(all...)
		for id := range uint32(51) {
			if reply := r.reply(); reply.Id != id+1 {
				t.Fatalf("got %v, want reply %d", reply, id+1)
			}
		}
	})
	t.Run("64 KiB are accepted, in one piece or in several", func(t *testing.T) {
		r := fx.welcomeStream("cat", nil)
		rest := encoded(&protocol.Command{Id: 2, Rpc: &protocol.RPCRequest{Method: "No.Such", Data: make([]byte, wire.MaxMessageBytes-100)}}, pingOf(3))
		for len(rest) > 0 {
			n := min(1000, len(rest))
			r.write(rest[:n])
			rest = rest[n:]
		}
		for id := uint32(2); id <= 3; id++ {
			if reply := r.reply(); reply.Id != id {
				t.Errorf("got %v, want reply %d", reply, id)
			}
		}
	})
	t.Run("a client that hangs up is gone", func(t *testing.T) {
		before := fx.server.Connections()
		r := fx.welcomeStream("dan", nil)
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "the end of the connection", func() bool { return fx.server.Connections() == before })
	})
}

func TestStream_Pings(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	session.PingEvery.Set(&fx.policy, 10*time.Minute)
	session.PongTimeout.Set(&fx.policy, time.Minute) // Tokens live for an hour.
	r := fx.welcomeStream("ann", nil)
	ping := func(r *rawClient) {
		t.Helper()
		fx.shift.Add(int64(session.PingEvery.Of(&fx.policy)))
		if b, err := r.in.ReadByte(); err != nil || b != 0 {
			t.Fatalf("a ping is %x, %v, want 00", b, err)
		}
		if n := r.in.Buffered(); n != 0 {
			t.Fatalf("%d more bytes came with the ping", n)
		}
	}
	for id := range uint32(3) {
		ping(r)
		// The reply to this command proves that the server has read the pong before it.
		r.write(append([]byte{0}, encoded(pingOf(id+2))...))
		if reply := r.reply(); reply.Id != id+2 {
			t.Fatalf("got %v", reply)
		}
	}
	ping(r)
	fx.shift.Add(int64(session.PongTimeout.Of(&fx.policy)))
	if code := r.readDisconnect(); code != 3012 {
		t.Errorf("a client that does not answer is closed with %d, want 3012", code)
	}
}

func TestStream_BadFrames(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	good := fx.welcomeStream("good", nil)
	tooLarge := binary.AppendUvarint(nil, wire.MaxSkippedBytes+1)
	overlong := []byte{0x80, 0}
	for name, c := range map[string]struct {
		bytes         []byte
		before, after uint32 // close codes before and after the connect command
	}{
		"1 MiB and 1":             {tooLarge, 4500, 4500},
		"the largest varint":      {binary.AppendUvarint(nil, 1<<64-1), 4500, 4500},
		"a varint without end":    {bytes.Repeat([]byte{0xff}, 20), 4500, 4500},
		"an overlong varint":      {overlong, 3501, 3501},
		"no protobuf":             {append([]byte{10}, "0123456789"...), 3501, 3501},
		"an HTTP request":         {[]byte(request + "\r\n"), 3501, 3501},
		"garbage after an error":  {append(overlong, bytes.Repeat([]byte{0xff}, 100<<10)...), 3501, 3501},
		"a second connect":        {encoded(connectAs("x"), connectAs("x")), 3501, 3501},
		"a command without an id": {encoded(pingOf(0)), 3501, 3501},
		"a message to the server": {encoded(&protocol.Command{Send: &protocol.SendRequest{}}), 3501, 3508},
	} {
		t.Run(name, func(t *testing.T) {
			r := fx.stream()
			r.t = t
			r.write(c.bytes)
			if code := r.readDisconnect(); code != c.before {
				t.Errorf("before connecting the code is %d, want %d", code, c.before)
			}
			r = fx.welcomeStream("bad", nil)
			r.t = t
			r.write(c.bytes)
			if code := r.readDisconnect(); code != c.after {
				t.Errorf("after connecting the code is %d, want %d", code, c.after)
			}
		})
	}
	t.Run("the first frame is connect", func(t *testing.T) {
		for _, first := range [][]byte{encoded(pingOf(1)), {0}, encoded(&protocol.Command{Id: 1, Rpc: &protocol.RPCRequest{Method: "Messages.Send"}})} {
			r := fx.stream()
			r.write(first)
			if code := r.readDisconnect(); code != 3501 {
				t.Errorf("the code is %d, want 3501", code)
			}
		}
	})
	t.Run("too many unsolicited pongs end the connection", func(t *testing.T) {
		fx := newFixture(t, rawTCP)
		ratelimit.RequestsPerMinute.Set(&fx.policy, 60)
		ratelimit.RequestBurst.Set(&fx.policy, 3)
		r := fx.welcomeStream("eager", nil)
		r.write(make([]byte, 64<<10))
		if code := r.readDisconnect(); code != 3509 {
			t.Errorf("the code is %d, want 3509", code)
		}
	})
	t.Run("an invalid token", func(t *testing.T) {
		r := fx.stream()
		r.command(connectAs(""))
		if reply := r.reply(); reply.Error.GetCode() != 101 {
			t.Errorf("got %v, want error 101", reply)
		}
		if code := r.readDisconnect(); code != 3500 {
			t.Errorf("the code is %d, want 3500", code)
		}
	})
	good.command(pingOf(7))
	if reply := good.reply(); reply.Id != 7 {
		t.Errorf("the other client got %v", reply)
	}
}

func TestStream_ClosesAfterDisconnect(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	r := fx.welcomeStream("ann", nil)
	r.command(pingOf(0))
	if code := r.readDisconnect(); code != 3501 {
		t.Errorf("the code is %d, want 3501", code)
	}
	if n := fx.server.Connections(); n != 1 {
		t.Fatalf("%d connections are open, want the one whose client has not hung up yet", n)
	}
	r.command(pingOf(1)) // The client has not noticed the disconnect.
	fx.shift.Add(int64(closeGrace))
	waitFor(t, "the end of the connection", func() bool { return fx.server.Connections() == 0 })
}

func TestStream_Timeouts(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	silent, half := fx.stream(), fx.stream()
	half.write(encoded(connectAs("ann"))[:3])
	waitFor(t, "both", func() bool { return fx.server.Connections() == 2 })
	fx.shift.Add(int64(5 * time.Second))
	for _, r := range []*rawClient{silent, half} {
		if code := r.readDisconnect(); code != 4013 {
			t.Errorf("a client that never connected is closed with %d, want 4013", code)
		}
	}
}

func TestStream_SlowReader(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP, func(c *Config) {
		c.SendBufferBytes = 8 << 10
		c.Loops = 1 // A session whose own loop lags is not dropped, but catches up from the log.
	})
	session.OutQueueBytes.Set(&fx.policy, 64<<10)
	ref := entity.Conversation(1, 5)
	fx.log(ref, "slow", "fast")
	subs := map[string]*protocol.SubscribeRequest{"c:5": {Recover: true, Epoch: "e1"}}
	slow, fast := fx.welcomeStream("slow", subs), fx.welcomeStream("fast", subs)
	if err := slow.Conn.(*net.TCPConn).SetReadBuffer(4 << 10); err != nil {
		t.Fatal(err)
	}
	const most, size = 1000, 10 << 10
	sent := uint64(0)
	for ; fx.server.Connections() == 2 && sent < most; sent++ { // Keep sending until the server drops a connection.
		fx.say(ref, strings.Repeat("x", size))
		fast.resetDeadline()
		for {
			if p := fast.reply().Push; p.GetChannel() == "c:5" && p.Pub.GetOffset() == sent+1 {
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

func TestLimits_SharedByTransports(t *testing.T) {
	t.Parallel()
	t.Run("in all", func(t *testing.T) {
		fx := newFixture(t, rawTCP, func(c *Config) { c.MaxConnections = 2 })
		fx.welcome("ann", "")
		fx.welcomeStream("bob", nil)
		fx.stream().ends()
		fx.dial().ends()
		if n := fx.count("connections_refused_total"); n != 2 {
			t.Errorf("%v connections were refused, want 2", n)
		}
	})
	t.Run("of one address", func(t *testing.T) {
		fx := newFixture(t, rawTCP, func(c *Config) {
			c.MaxPerAddress = 2
			c.addressOf = ratelimit.AddressOf
		})
		fx.welcome("ann", "")
		fx.welcomeStream("bob", nil)
		fx.stream().ends()
		fx.dial().ends()
	})
	t.Run("unauthenticated connections", func(t *testing.T) {
		fx := newFixture(t, rawTCP, func(c *Config) { c.MaxUnauthenticated, c.Loops = 2, 1 })
		for i := range 4 {
			fx.welcomeStream(fmt.Sprint("user", i), nil) // Authenticated connections do not count.
		}
		first := fx.upgrade()
		waitFor(t, "one unauthenticated connection", func() bool { return fx.server.unauthenticated.Load() == 1 })
		second := fx.stream()
		waitFor(t, "two unauthenticated connections", func() bool { return fx.server.unauthenticated.Load() == 2 })
		fx.stream()
		first.ends()
		second.command(connectAs("ann"))
		if reply := second.reply(); reply.Connect == nil {
			t.Errorf("got %v", reply)
		}
		fx.welcomeStream("bob", nil)
	})
	t.Run("the bytes of unauthenticated connections", func(t *testing.T) {
		fx := newFixture(t, rawTCP, func(c *Config) { c.MaxUnauthenticatedBytes = 10 << 10 })
		long := connectAs("ann")
		long.Connect.Data = fmt.Appendf(nil, `{"app":%q}`, strings.Repeat("x", maxBytesUnderPressure))
		hoarder := fx.stream()
		hoarder.write(append(binary.AppendUvarint(nil, 20<<10), make([]byte, 15<<10)...))
		waitFor(t, "the bytes of the incomplete message", func() bool { return fx.server.unauthenticatedBytes.Load() > 10<<10 })
		fx.welcomeStream("small", nil)
		refused := fx.stream()
		refused.command(long)
		if code := refused.readDisconnect(); code != 4010 {
			t.Errorf("the code is %d, want 4010", code)
		}
		if err := hoarder.Close(); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "an empty budget", func() bool { return fx.server.unauthenticatedBytes.Load() == 0 })
		again := fx.stream()
		again.command(long)
		if reply := again.reply(); reply.Connect == nil {
			t.Errorf("when there is room again, got %v", reply)
		}
	})
}

func TestListen_EachLoopHasAllAddresses(t *testing.T) {
	const loops = 2
	fx := newFixture(t, rawTCP, func(c *Config) { c.Loops = loops })
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		t.Skip("there is no /proc here")
	}
	for _, addr := range []net.Addr{fx.server.Addr(WebSocket), fx.server.Addr(Stream)} {
		if n := strings.Count(string(table), fmt.Sprintf("0100007F:%04X 00000000:0000 0A", addr.(*net.TCPAddr).Port)); n != listenersPerAddress {
			t.Errorf("%d sockets listen at %v, want %d", n, addr, listenersPerAddress)
		}
	}
}

func TestListen_NormalizesAddresses(t *testing.T) {
	for listen, dial := range map[string]string{
		"127.0.0.1:0": "127.0.0.1", "localhost:0": "localhost", ":0": "127.0.0.1", "0.0.0.0:0": "127.0.0.1", "[::1]:0": "::1",
	} {
		if ln, err := net.Listen("tcp", listen); err != nil {
			continue // This machine cannot listen on this address.
		} else if err := ln.Close(); err != nil {
			t.Fatal(err)
		}
		fx := newFixture(t, func(c *Config) { c.Listen = []Listener{{listen, WebSocket}, {listen, Stream}} })
		port := func(addr net.Addr) string { return fmt.Sprint(addr.(*net.TCPAddr).Port) }
		c, err := net.Dial("tcp", net.JoinHostPort(dial, port(fx.server.Addr(Stream))))
		if err != nil {
			t.Errorf("%s: %v", listen, err)
			continue
		}
		if _, err := c.Write(encoded(pingOf(1))); err != nil {
			t.Fatal(err)
		}
		b, err := io.ReadAll(c)
		if _, n, _ := wire.NextDelimited(b, 1<<10); err != nil || n == 0 || n != len(b) {
			t.Errorf("%s answers with %q, %v, want one frame", listen, b, err)
		}
		_ = c.Close() // The test is done with this connection.
		ws, err := net.Dial("tcp", net.JoinHostPort(dial, port(fx.server.Addr(WebSocket))))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := ws.Write([]byte("POST / HTTP/1.1\r\n\r\n")); err != nil {
			t.Fatal(err)
		}
		var head [12]byte
		if _, err := io.ReadFull(ws, head[:]); err != nil || string(head[:]) != "HTTP/1.1 405" {
			t.Errorf("the other listener of %s answers with %q, %v", listen, head, err)
		}
		_ = ws.Close() // The test is done with this connection.
	}
}

func TestStream_Drain(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, rawTCP)
	var all []*rawClient
	for i := range 20 {
		all = append(all, fx.welcomeStream(fmt.Sprint("user", i), nil))
	}
	all = append(all, fx.stream())
	waitFor(t, "everybody", func() bool { return fx.server.Connections() == len(all) })
	drained := make(chan error)
	go func() { drained <- fx.server.Drain(drainContext(t)) }()
	for _, r := range all {
		if code := r.readDisconnect(); code != 3001 {
			t.Errorf("the code is %d, want 3001", code)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := <-drained; err != nil {
		t.Error(err)
	}
	if err := <-fx.ended; err != nil {
		t.Error(err)
	}
	fx.ended <- nil
}
