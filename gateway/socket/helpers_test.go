package socket

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

// sharedRegistry is built once, because that takes longer than most tests.
var sharedRegistry = sync.OnceValues(func() (*entity.Registry, error) { return entity.New(feature.All...) })

// fixture is a server on loopback and a backend in memory.
type fixture struct {
	t       testing.TB
	hub     *session.Hub
	server  *Server
	metrics *prometheus.Registry
	policy  policy.Policy
	shift   atomic.Int64 // added to the clock, in nanoseconds
	trigger panicTrigger // for panics when the clock is read
	ended   chan error   // receives Run's result

	turns chan func() // pending work of the backend, in order

	mu   sync.Mutex // guards the fields below
	logs map[entity.Ref]*eventLog
}

type eventLog struct {
	events  []*entity.Event
	members []uint64
}

func newFixture(t testing.TB, configure ...func(*Config)) *fixture {
	fx := &fixture{
		t: t, metrics: prometheus.NewRegistry(), turns: make(chan func(), 1<<16),
		logs: map[entity.Ref]*eventLog{}, ended: make(chan error, 1),
	}
	fx.policy, _ = policy.Profile("dev")
	session.PingEvery.Set(&fx.policy, 24*time.Hour) // Otherwise, a test can read a ping instead of its reply.
	registry, err := sharedRegistry()
	if err != nil {
		t.Fatal(err)
	}
	fx.hub, err = session.NewHub(session.Config{
		Registry: registry, Version: "test", Now: fx.now, Metrics: fx.metrics,
	})
	if err != nil {
		t.Fatal(err)
	}
	fx.hub.Serve(fx, fx)
	cfg := Config{Hub: fx.hub, Listen: []Listener{{"127.0.0.1:0", WebSocket}}, Now: fx.now, Metrics: fx.metrics, Log: slog.New(slog.DiscardHandler)}
	for _, f := range configure {
		f(&cfg)
	}
	if fx.server, err = New(cfg); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		for {
			select {
			case turn := <-fx.turns:
				fx.withRecover(turn)
			case <-done:
				return
			}
		}
	}()
	go func() { fx.ended <- fx.server.Run() }()
	select {
	case <-fx.server.Started():
	case err := <-fx.ended:
		t.Fatal(err)
	}
	t.Cleanup(func() {
		fx.server.Stop()
		if err := <-fx.ended; err != nil && !t.Failed() {
			t.Error(err)
		}
		close(done)
	})
	return fx
}

func (fx *fixture) now() time.Time {
	fx.trigger.hit()
	return time.Now().Add(time.Duration(fx.shift.Load()))
}

func (fx *fixture) addr() string { return fx.server.Addr(WebSocket).String() }

func (fx *fixture) url() string {
	if fx.server.cfg.TLS != nil {
		return "wss://" + fx.addr() + wire.SocketPath
	}
	return "ws://" + fx.addr() + wire.SocketPath
}

// Verify accepts the name of a user as their token.
func (fx *fixture) Verify(token string, _ netip.Addr) (entity.Caller, auth.Lease, *entity.Error) {
	if token == "" {
		return entity.Caller{}, auth.Lease{}, &entity.Error{Code: entity.Unauthorized, Msg: "there is no token"}
	}
	c := entity.UserCaller(1, token, "phone")
	return c, auth.Lease{Expires: fx.now().Add(time.Hour)}, nil
}

func (fx *fixture) Policy(entity.Tenant) *policy.Policy { return &fx.policy }

func (fx *fixture) Submit(c *entity.Call, done func(entity.Result)) {
	fx.turns <- func() {
		switch req := c.Req.(type) {
		case *pb.ConnectDeviceRequest:
			if fx.log(c.To, c.Caller.User) {
				done(entity.Result{Reply: &pb.ConnectDeviceResponse{UserCreated: true}})
				fx.emit(c.To, "", &pb.UserCreated{})
				return
			}
			done(entity.Result{Reply: &pb.ConnectDeviceResponse{}})
		case *pb.SendRequest:
			e := fx.append(c.To, c.Caller.User, &pb.MessageSent{Content: req.Content})
			done(entity.Result{Reply: &pb.SendResponse{Seq: e.Seq, At: e.At}})
			fx.hub.Published(e)
		default:
			done(entity.Result{Err: &entity.Error{Code: entity.Denied, Msg: "you may not"}})
		}
		fx.hub.Released()
	}
}

func (fx *fixture) Positions(_ entity.Caller, _ func() bool, refs []entity.Ref, done func([]entity.Position)) {
	fx.turns <- func() {
		fx.mu.Lock()
		all := make([]entity.Position, len(refs))
		for i, ref := range refs {
			if l := fx.logs[ref]; l != nil {
				all[i] = entity.Position{Ref: ref, Head: uint64(len(l.events)), Epoch: "e1", PushToMembers: true}
			} else {
				all[i] = entity.Position{Ref: ref, Err: &entity.Error{Code: entity.NotFound, Msg: "there is no such log"}}
			}
		}
		fx.mu.Unlock()
		done(all)
	}
}

// InitialPositions returns the user's own log and every log of which they are a member.
func (fx *fixture) InitialPositions(viewer entity.Caller, _ func() bool, _ map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	refs := []entity.Ref{viewer.Ref()}
	fx.mu.Lock()
	for ref, l := range fx.logs {
		if ref != refs[0] && slices.Contains(l.members, viewer.Number) {
			refs = append(refs, ref)
		}
	}
	fx.mu.Unlock()
	fx.Positions(viewer, nil, refs, func(all []entity.Position) { done(entity.InitialPositions{Positions: all}) })
}

// Published returns 0. All of the fixture's events have revision 0, so they count as published.
func (fx *fixture) Published(entity.Ref) uint64 { return 0 }

func (fx *fixture) Replay(_ entity.Caller, _ func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	fx.turns <- func() {
		fx.mu.Lock()
		rest := fx.logs[ref].events[after:]
		fx.mu.Unlock()
		page := entity.Page{Events: rest[:min(limit, len(rest))], Through: after, More: len(rest) > limit}
		if n := len(page.Events); n > 0 {
			page.Through = page.Events[n-1].Seq
		}
		done(page)
	}
}

// log creates a log if it does not exist, and reports whether it created one.
func (fx *fixture) log(ref entity.Ref, members ...string) bool {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	if fx.logs[ref] != nil {
		return false
	}
	l := &eventLog{}
	for _, m := range members {
		l.members = append(l.members, entity.UserNumber(1, m))
	}
	slices.Sort(l.members)
	fx.logs[ref] = l
	return true
}

func (fx *fixture) append(ref entity.Ref, by string, body proto.Message) *entity.Event {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	l := fx.logs[ref]
	e := &entity.Event{
		Ref: ref, Seq: uint64(len(l.events) + 1), At: 1, By: by, Body: body,
		Type:     &entity.EventType{Number: 16, Name: string(body.ProtoReflect().Descriptor().Name())},
		Audience: &entity.Audience{Users: l.members},
	}
	l.events = append(l.events, e)
	return e
}

func (fx *fixture) emit(ref entity.Ref, by string, body proto.Message) {
	fx.hub.Published(fx.append(ref, by, body))
	fx.hub.Released()
}

// say sends a message from the backend's goroutine.
func (fx *fixture) say(ref entity.Ref, text string) {
	fx.turns <- func() { fx.emit(ref, "bob", textMessage(text)) }
}

func textMessage(text string) *pb.MessageSent {
	return &pb.MessageSent{Content: pb.TextContent(text)}
}

// count returns the value of a counter or gauge, the sum over all labels.
func (fx *fixture) count(name string) (sum float64) {
	fx.t.Helper()
	all, err := fx.metrics.Gather()
	if err != nil {
		fx.t.Fatal(err)
	}
	for _, f := range all {
		if f.GetName() != "kith_gateway_"+name {
			continue
		}
		for _, m := range f.GetMetric() {
			sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
		}
	}
	return sum
}

// rawClient is a byte-level client that can violate the protocol.
type rawClient struct {
	t testing.TB
	net.Conn
	in *bufio.Reader
}

// testTimeout is how long a test waits for something that must happen. A test that passes
// never waits that long.
const testTimeout = 20 * time.Second

func (fx *fixture) dial() *rawClient {
	fx.t.Helper()
	return fx.dialAt(fx.server.Addr(WebSocket))
}

// dialAt connects to an address, with TLS if the server uses it.
func (fx *fixture) dialAt(addr net.Addr) *rawClient {
	fx.t.Helper()
	r := fx.bare(addr)
	if fx.server.cfg.TLS != nil {
		r.encrypt(r.Conn, clientTLS)
	}
	return r
}

func (fx *fixture) bare(addr net.Addr) *rawClient {
	fx.t.Helper()
	c, err := net.Dial("tcp", addr.String())
	if err != nil {
		fx.t.Fatal(err)
	}
	fx.t.Cleanup(func() { _ = c.Close() }) // The connection may already be closed.
	r := &rawClient{fx.t, c, bufio.NewReader(c)}
	r.resetDeadline()
	return r
}

func (r *rawClient) resetDeadline() {
	r.t.Helper()
	if err := r.SetDeadline(time.Now().Add(testTimeout)); err != nil {
		r.t.Fatal(err)
	}
}

const request = "GET " + wire.SocketPath + " HTTP/1.1\r\nHost: example.com\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" +
	"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"

// upgrade opens a WebSocket on a connection.
func (fx *fixture) upgrade() *rawClient {
	fx.t.Helper()
	r := fx.dial()
	r.write([]byte(request + "\r\n"))
	if status := r.response(); status != 101 {
		fx.t.Fatalf("the handshake's status is %d", status)
	}
	return r
}

// welcome connects as a user.
func (fx *fixture) welcome(user, data string) *rawClient {
	fx.t.Helper()
	r := fx.upgrade()
	r.write(frame(wire.Text, fmt.Sprintf(`{"id":1,"connect":{"token":%q%s}}`, user, data)))
	if op, payload := r.frame(); op != wire.Text || !bytes.Contains(payload, []byte(`"connect":{`)) {
		fx.t.Fatalf("connecting was answered with %d %q", op, payload)
	}
	return r
}

func (r *rawClient) write(b []byte) {
	r.t.Helper()
	if _, err := r.Write(b); err != nil {
		r.t.Fatal(err)
	}
}

// response reads an HTTP response and returns its status.
func (r *rawClient) response() (status int) {
	r.t.Helper()
	line, err := r.in.ReadString('\n')
	if err != nil {
		r.t.Fatal(err)
	}
	if _, err := fmt.Sscanf(line, "HTTP/1.1 %d", &status); err != nil {
		r.t.Fatalf("%q is not a status line", line)
	}
	for line != "\r\n" {
		if line, err = r.in.ReadString('\n'); err != nil {
			r.t.Fatal(err)
		}
	}
	return status
}

// frame reads a frame from the server.
func (r *rawClient) frame() (wire.Opcode, []byte) {
	r.t.Helper()
	op, payload, err := r.tryFrame()
	if err != nil {
		r.t.Fatal(err)
	}
	return op, payload
}

func (r *rawClient) tryFrame() (wire.Opcode, []byte, error) {
	var head [8]byte
	if _, err := io.ReadFull(r.in, head[:2]); err != nil {
		return 0, nil, err
	}
	op := wire.Opcode(head[0] & 0xf)
	n := uint64(head[1])
	switch n {
	case 126:
		if _, err := io.ReadFull(r.in, head[:2]); err != nil {
			return 0, nil, err
		}
		n = uint64(binary.BigEndian.Uint16(head[:]))
	case 127:
		if _, err := io.ReadFull(r.in, head[:]); err != nil {
			return 0, nil, err
		}
		n = binary.BigEndian.Uint64(head[:])
	}
	payload := make([]byte, n)
	_, err := io.ReadFull(r.in, payload)
	return op, payload, err
}

// closing reads frames until the close frame and returns its code. 0 means that the
// connection ended without one.
func (r *rawClient) closing() uint16 {
	r.t.Helper()
	for {
		op, payload, err := r.tryFrame()
		var timeout net.Error
		switch {
		case errors.As(err, &timeout) && timeout.Timeout():
			r.t.Fatal("the server does not close the connection")
		case err != nil:
			return 0
		case op == wire.Close:
			code, _ := (wire.Message{Data: payload}).CloseStatus()
			return code
		}
	}
}

// ends waits for the end of the connection.
func (r *rawClient) ends() {
	r.t.Helper()
	r.resetDeadline()
	_, err := io.Copy(io.Discard, r.in)
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		r.t.Error("the server does not end the connection")
	}
}

// frame encodes a frame as a client does.
func frame(op wire.Opcode, payload string) []byte {
	b := wire.AppendFrame(nil, op, []byte(payload))
	head := len(b) - len(payload)
	key := [4]byte{1, 2, 3, 4}
	b[1] |= 0x80
	b = slices.Insert(b, head, key[:]...)
	for i := range payload {
		b[head+4+i] ^= key[i%4]
	}
	return b
}

func drainContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	t.Cleanup(cancel)
	return ctx
}
