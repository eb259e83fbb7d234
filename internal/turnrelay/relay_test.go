package turnrelay

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pion/logging"
	"github.com/pion/stun/v4"
	"github.com/pion/turn/v5"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"go.uber.org/goleak"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
)

const timeout = time.Minute

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func stoppedClock() time.Time { return time.Unix(1_800_000_000, 0) }

func start(t *testing.T) *Relay {
	r := must(Listen(Config{Listen: "127.0.0.1:0", MaxMbit: 200, Limiter: limiter.New(oneTenant{}), Metrics: prometheus.NewRegistry(), Now: stoppedClock}))
	t.Cleanup(func() { r.Close() })
	return r
}

type oneTenant struct{}

func (oneTenant) Developer(entity.Tenant) uint64 { return 0 }
func (oneTenant) Len() int                       { return 1 }

// partyOf gives each participant its own account. "eve 1" and "eve 2" are devices of one account.
func partyOf(id string) limiter.Party {
	user, _, _ := strings.Cut(id, " ")
	return limiter.PartyOf(entity.UserCaller(1, user, ""))
}

func valueOf(c prometheus.Counter) int {
	var m dto.Metric
	must(0, c.Write(&m))
	return int(m.Counter.GetValue())
}

func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	for end := time.Now().Add(timeout); !is(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

func dialTCP(t *testing.T, r *Relay) net.Conn {
	conn := must(net.Dial("tcp", r.Addr().String()))
	t.Cleanup(func() { conn.Close() })
	return conn
}

func dial(t *testing.T, r *Relay, network, username, password string) *turn.Client {
	var conn net.PacketConn
	if network == "tcp" {
		conn = turn.NewSTUNConn(dialTCP(t, r))
	} else {
		conn = must(net.ListenPacket("udp", "127.0.0.1:0"))
	}
	c := must(turn.NewClient(&turn.ClientConfig{
		TURNServerAddr: r.Addr().String(), Conn: conn, Username: username, Password: password,
		LoggerFactory: &logging.DefaultLoggerFactory{Writer: io.Discard},
	}))
	must(0, c.Listen())
	t.Cleanup(func() {
		conn.Close()
		c.Close()
	})
	return c
}

// A device is a client with an allocation.
type device struct {
	net.PacketConn
	client *turn.Client
}

func join(t *testing.T, r *Relay, network, call, id string) device {
	username, password := r.Admit(partyOf(id), call, id, time.Hour)
	c := dial(t, r, network, username, password)
	conn := must(c.Allocate())
	t.Cleanup(func() { conn.Close() })
	must(0, c.CreatePermission(conn.LocalAddr()))
	return device{conn, c}
}

func (d device) wantReaches(t *testing.T, to device, text string) {
	t.Helper()
	must(d.WriteTo([]byte(text), to.LocalAddr()))
	must(0, to.SetReadDeadline(time.Now().Add(timeout)))
	b := make([]byte, 1500)
	if n, from, err := to.ReadFrom(b); err != nil || string(b[:n]) != text || from.String() != d.LocalAddr().String() {
		t.Fatalf("read %q from %v (%v), want %q from %v", b[:n], from, err, text, d.LocalAddr())
	}
}

// allocate creates a socket without a client.
func allocate(r *Relay, id string) (net.PacketConn, error) {
	r.Admit(partyOf(id), "call", id, time.Hour)
	conn, _, err := allocator{r}.AllocatePacketConn(turn.AllocateListenerConfig{Network: "udp4", UserID: id})
	return conn, err
}

// wantClosed fails unless the relay closes conn well before allocateTimeout.
func wantClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	must(0, conn.SetReadDeadline(time.Now().Add(allocateTimeout/2)))
	if _, err := io.ReadAll(conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the connection is still open")
	}
}

func TestRelay_ForwardsBetweenUDPAndTCP(t *testing.T) {
	r := start(t)
	ann, bob := join(t, r, "udp", "call", "ann"), join(t, r, "tcp", "call", "bob")
	for size := 1100; size < 1200; size++ { // The clients switch to channels, whose TCP frames are padded.
		ann.wantReaches(t, bob, strings.Repeat("a", size))
		bob.wantReaches(t, ann, strings.Repeat("b", size))
	}
	if got := r.countCalls(); got != 1 {
		t.Errorf("calls = %d, want 1", got)
	}
}

func TestRelay_IsolatesCalls(t *testing.T) {
	r := start(t)
	ann := join(t, r, "udp", "call", "ann")
	bob := join(t, r, "udp", "call", "bob")
	eve := join(t, r, "udp", "other", "eve")
	must(eve.WriteTo([]byte("intruder"), bob.LocalAddr()))
	ann.wantReaches(t, bob, "hello")
	eventually(t, "the packet is dropped", func() bool { return valueOf(r.metrics.noPeer) == 1 })
}

func TestRelay_ReachesNoOtherHost(t *testing.T) {
	r := start(t)
	ann := join(t, r, "udp", "call", "ann")
	for _, ip := range []string{"127.0.0.1", "10.0.0.1", "169.254.169.254", "203.0.113.9", "::1"} {
		if ann.client.CreatePermission(&net.UDPAddr{IP: net.ParseIP(ip), Port: 53}) == nil {
			t.Errorf("got a permission for %s", ip)
		}
	}
	username, password := r.Admit(limiter.Party{}, "call", "bob", time.Hour)
	if _, err := dial(t, r, "tcp", username, password).AllocateTCP(); err == nil {
		t.Error("got a TCP allocation")
	}
}

func TestRelay_RejectsBadCredentials(t *testing.T) {
	r := start(t)
	for name, credentials := range map[string]func() (string, string){
		"expired": func() (string, string) { return r.Admit(limiter.Party{}, "call", "ann", -time.Minute) },
		"revoked": func() (string, string) {
			defer r.Revoke("ann")
			return r.Admit(limiter.Party{}, "call", "ann", time.Hour)
		},
		"from another relay": func() (string, string) {
			r.Admit(limiter.Party{}, "call", "ann", time.Hour)
			return start(t).Admit(limiter.Party{}, "call", "ann", time.Hour)
		},
	} {
		username, password := credentials()
		if _, err := dial(t, r, "udp", username, password).Allocate(); err == nil || !strings.Contains(err.Error(), "401") {
			t.Errorf("%s: Allocate = %v, want error 401", name, err)
		}
	}
}

func TestRevoke_ClosesOnlyThatParticipantsAllocations(t *testing.T) {
	r := start(t)
	ann, bob := join(t, r, "udp", "call", "ann"), join(t, r, "udp", "call", "bob")
	join(t, r, "udp", "call", "eve")
	join(t, r, "tcp", "call", "eve")
	r.Revoke("eve")
	eventually(t, "two allocations remain", func() bool { return r.server.AllocationCount() == 2 })
	ann.wantReaches(t, bob, "hello")
}

func TestLimits_Bandwidth(t *testing.T) {
	r := start(t)
	ann, bob := must(allocate(r, "ann")), must(allocate(r, "bob"))
	for _, from := range []net.PacketConn{ann, bob} {
		for range 1100 { // 11 Mbit
			must(from.WriteTo(make([]byte, 1250), bob.LocalAddr()))
		}
	}
	m := r.metrics
	got := [...]int{valueOf(m.participantLimit), valueOf(m.relayLimit), valueOf(m.queueFull), valueOf(m.packets)}
	if want := [...]int{200, 0, 2000 - maxQueuedPackets, maxQueuedPackets}; got != want {
		t.Errorf("over the participant's limit, over the relay's, over the queue's, forwarded = %v, want %v", got, want)
	}
}

func TestRelay_FloodLeavesRoomForOthers(t *testing.T) {
	r := start(t)
	var floods []net.PacketConn
	for i := range 40 { // Ten accounts send twice the relay's capacity.
		floods = append(floods, must(allocate(r, fmt.Sprint("eve", i/4, " ", i))))
	}
	ann := must(allocate(r, "ann"))
	for i := range 1000 {
		for _, from := range floods {
			must(from.WriteTo(make([]byte, 1250), from.LocalAddr()))
		}
		if i%5 == 0 { // A video call of 2 Mbit/s.
			dropped := valueOf(r.metrics.relayLimit)
			must(ann.WriteTo(make([]byte, 1250), ann.LocalAddr()))
			if valueOf(r.metrics.relayLimit) > dropped {
				t.Fatalf("ann's packet was dropped after %d ms", i)
			}
		}
	}
	if got := valueOf(r.metrics.relayLimit); got < 20_000 {
		t.Errorf("%d packets of the flood were dropped, want at least 20,000", got)
	}

	r.tcp.kept.SetCapacity(8)
	for i := range 8 {
		join(t, r, "tcp", "other", fmt.Sprint("mallory ", i))
	}
	join(t, r, "tcp", "call", "bob")
	if got := r.tcp.kept.Stats().Used; got != 4 {
		t.Errorf("%d TCP connections are safe from eviction, want 3 of mallory's and 1 of bob's", got)
	}
}

func TestLimits_Allocations(t *testing.T) {
	r := start(t)
	now := stoppedClock()
	r.now = func() time.Time {
		now = now.Add(time.Second)
		return now
	}
	active, idle := must(allocate(r, "ann")), must(allocate(r, "ann"))
	for range maxParticipantAllocations - 1 {
		must(active.WriteTo(nil, active.LocalAddr()))
		must(allocate(r, "ann"))
	}
	if r.socketAt(active.LocalAddr()) == nil || r.socketAt(idle.LocalAddr()) != nil {
		t.Error("the last allocation did not replace the idle one")
	}
	r.nextPort = 0 // The ports wrap around.
	for i := range maxAllocations - maxParticipantAllocations {
		must(allocate(r, string(rune('A'+i))))
	}
	if _, err := allocate(r, "bob"); err == nil {
		t.Error("a full relay accepted an allocation")
	}
	r.Revoke("ann")
	must(allocate(r, "bob"))
}

func TestLimits_IdleConnectionsCannotFillTheRelay(t *testing.T) {
	r := start(t)
	ann := join(t, r, "tcp", "call", "ann")
	oldest := dialTCP(t, r)
	for range MaxConnections {
		dialTCP(t, r)
	}
	ann.wantReaches(t, join(t, r, "tcp", "call", "bob"), "hello")
	wantClosed(t, oldest)
}

// remoteConn is a connection from another machine.
type remoteConn struct {
	net.Conn
	from net.TCPAddr
}

func (c *remoteConn) RemoteAddr() net.Addr { return &c.from }

func TestLimits_ConnectionsPerAddress(t *testing.T) {
	r := start(t)
	add := func(host byte) *tcpConn {
		conn, _ := net.Pipe()
		return r.tcp.add(&remoteConn{conn, net.TCPAddr{IP: net.IPv4(203, 0, 113, host)}})
	}
	var last *tcpConn
	for range maxConnectionsPerAddress {
		last = add(1)
	}
	if add(1) != nil || add(2) == nil {
		t.Error("the limit does not apply to exactly the busy address")
	}
	last.Close()
	if add(1) == nil {
		t.Error("a closed connection still counts")
	}
}

func TestLimits_MessageSize(t *testing.T) {
	conn := dialTCP(t, start(t))
	must(conn.Write([]byte{0x40, 0, 0xFF, 0xFF, 0, 0, 0, 0}))
	wantClosed(t, conn)
}

// flood repeats one packet from another machine.
type flood struct {
	net.PacketConn
	packet []byte
	left   int
}

func (f *flood) ReadFrom(b []byte) (int, net.Addr, error) {
	f.left--
	if f.left < 0 {
		return 0, nil, io.EOF
	}
	return copy(b, f.packet), &net.UDPAddr{IP: net.IPv4(203, 0, 113, 1)}, nil
}

func TestLimits_RequestRateExemptsMedia(t *testing.T) {
	sent := requestRate.Burst + 10
	for kind, want := range map[stun.MessageType]int{stun.BindingRequest: requestRate.Burst, stun.NewType(stun.MethodSend, stun.ClassIndication): sent} {
		l := newUDPListener(&flood{packet: stun.MustBuild(kind).Raw, left: sent}, stoppedClock, newMetrics())
		got := 0
		for range sent {
			if _, _, err := l.ReadFrom(make([]byte, 100)); err == nil {
				got++
			}
		}
		if got != want {
			t.Errorf("%v: read %d packets, want %d", kind, got, want)
		}
	}
}
