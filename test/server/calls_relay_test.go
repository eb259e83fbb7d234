package server_test

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pion/logging"
	"github.com/pion/turn/v5"

	"kith.example/actors/pb"
	"kith.example/internal/server/servertest"
)

// joinCall joins users to a conversation's call, and returns a JSON request that names the call.
func (s *testServer) joinCall(t *testing.T, conversation json.Number, users ...string) string {
	t.Helper()
	var joined struct {
		Call struct {
			ID json.Number `json:"call_id"`
		}
	}
	for _, user := range users {
		s.MustCall(t, user, "Calls.Join", fmt.Sprintf(`{"conversation_id":%s}`, conversation), &joined)
	}
	return fmt.Sprintf(`{"conversation_id":%s,"call_id":%s}`, conversation, joined.Call.ID)
}

// relayAccess is a reply of Calls.Servers.
type relayAccess struct {
	Servers []*pb.IceServer `json:"ice_servers"`
	Version int             `json:"relay_version"`
}

func (s *testServer) relayAccess(t *testing.T, user, call string) (a relayAccess) {
	t.Helper()
	s.MustCall(t, user, "Calls.Servers", call, &a)
	return a
}

func (a relayAccess) address() string {
	return strings.TrimSuffix(strings.TrimPrefix(a.Servers[0].Urls[0], "turn:"), "?transport=udp")
}

func (a relayAccess) allocate(t *testing.T) (net.PacketConn, error) {
	t.Helper()
	udp, err := net.ListenPacket("udp", "127.0.0.1:0")
	must(t, err)
	return a.allocateOver(t, udp)
}

func (a relayAccess) allocateOver(t *testing.T, transport net.PacketConn) (net.PacketConn, error) {
	t.Helper()
	client, err := turn.NewClient(&turn.ClientConfig{
		TURNServerAddr: a.address(), Conn: transport, Username: a.Servers[0].Username, Password: a.Servers[0].Credential,
		LoggerFactory: &logging.DefaultLoggerFactory{Writer: io.Discard},
	})
	must(t, err)
	must(t, client.Listen())
	t.Cleanup(func() {
		transport.Close()
		client.Close()
	})
	conn, err := client.Allocate()
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { conn.Close() })
	return conn, client.CreatePermission(conn.LocalAddr())
}

// wantRelays checks that s is the relay of both devices, and that it forwards a packet between them.
func (s *testServer) wantRelays(t *testing.T, version int, from, to relayAccess) {
	t.Helper()
	var conns []net.PacketConn
	for _, a := range []relayAccess{from, to} {
		if a.address() != s.Calls.Addr() || a.Version != version {
			t.Fatalf("relay = %s with version %d, want %s with version %d", a.address(), a.Version, s.Calls.Addr(), version)
		}
		conn, err := a.allocate(t)
		must(t, err)
		conns = append(conns, conn)
	}
	_, err := conns[0].WriteTo([]byte("hello"), conns[1].LocalAddr())
	must(t, err)
	must(t, conns[1].SetReadDeadline(time.Now().Add(servertest.Timeout)))
	_, _, err = conns[1].ReadFrom(make([]byte, 100))
	must(t, err)
}

func TestCallRelay_ServesOnlyJoinedDevices(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	direct := s.OpenDirect(t)
	call := s.joinCall(t, direct, "ann")
	for _, user := range []string{"bob", "eve"} {
		if _, err := s.Call(user, "Calls.Servers", call); err == nil {
			t.Errorf("%s got credentials without joining", user)
		}
	}
	s.joinCall(t, direct, "bob")
	ann := s.relayAccess(t, "ann", call)
	beforeReload := s.relayAccess(t, "bob", call)
	s.joinCall(t, direct, "bob")
	s.Calls.Sweep(t.Context())
	_, err := beforeReload.allocate(t)
	servertest.WantError(t, "a replaced participant", err, "401")
	s.wantRelays(t, 0, ann, s.relayAccess(t, "bob", call))

	s.MustCall(t, "bob", "Calls.Leave", call, &struct{}{})
	s.joinCall(t, direct, "ann", "bob") // The next call reuses the participant IDs.
	servertest.Eventually(t, "the allocations close", func() bool { return s.metric(t, "kith_relay_allocations", "") == 0 })
	_, err = ann.allocate(t)
	servertest.WantError(t, "an ended call", err, "401")
}

func TestCallRelay_LimitsCallsPerUser(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	var all []relayAccess
	for i := range 5 {
		var direct struct {
			ID json.Number `json:"conversation_id"`
		}
		s.MustCall(t, "ann", "Directs.Open", fmt.Sprintf(`{"user_id":"friend%d"}`, i), &direct)
		s.MustCall(t, fmt.Sprint("friend", i), "Directs.Open", `{"user_id":"ann"}`, &direct)
		call := s.joinCall(t, direct.ID, "ann")
		s.relayAccess(t, "ann", call) // A renewal does not count as another call.
		all = append(all, s.relayAccess(t, "ann", call))
	}
	_, err := all[0].allocate(t)
	servertest.WantError(t, "the oldest call", err, "401")
	_, err = all[1].allocate(t)
	must(t, err)
}

func TestCallRelay_MovesWhenItsNodeStopsOrRestarts(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	call := a.joinCall(t, a.OpenDirect(t), "ann", "bob")
	c.wantRelays(t, 0, c.relayAccess(t, "ann", call), b.relayAccess(t, "bob", call))

	c.Close(t)
	c = c.restart(t).awaitReady(t)
	c.wantRelays(t, 1, c.relayAccess(t, "ann", call), c.relayAccess(t, "bob", call))

	c.Close(t)
	b.wantRelays(t, 2, b.relayAccess(t, "bob", call), a.relayAccess(t, "ann", call))

	a.MustCall(t, "ann", "Calls.Leave", call, &struct{}{})
	b.Calls.Sweep(t.Context())
	if got := b.metric(t, "kith_relay_calls", ""); got != 0 {
		t.Errorf("the relay has %v calls after the hang-up, want 0", got)
	}
}

func TestCallRelay_ExternalServer(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(secret, []byte("shared secret\n"), 0o600))
	s := startServer(t, t.TempDir(), "calls.turn_urls=turn:turn.example.com:3478?transport=udp", "calls.turn_secret_file="+secret)
	got := s.relayAccess(t, "ann", s.joinCall(t, s.OpenDirect(t), "ann"))
	mac := hmac.New(sha1.New, []byte("shared secret"))
	mac.Write([]byte(got.Servers[0].Username))
	if want := base64.StdEncoding.EncodeToString(mac.Sum(nil)); got.Servers[0].Credential != want || got.address() != "turn.example.com:3478" {
		t.Errorf("got %v, want turn.example.com with the password %s", got.Servers, want)
	}
	if s.Calls.Addr() != "" {
		t.Error("the built-in relay is running")
	}
	s.clientFor(t, "ann").call("Processors.List", `{}`).Want(t, 200, "call_relay")
}
