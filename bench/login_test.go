package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
	"kith.example/storage"
)

// BenchmarkLogin measures the server's cost of connecting a user with many conversations, excluding the socket
// handshake and token verification. The case "first" is the first login after a server start, "again" is a login on
// another device, and "returning" is a reconnect that sends the positions of all channels.
func BenchmarkLogin(b *testing.B) {
	for _, conversations := range []int{0, 50, 200} {
		w := newLoginServer(b, conversations)
		b.Run(fmt.Sprintf("conversations=%d/first", conversations), func(b *testing.B) {
			spent := time.Duration(0)
			for b.Loop() {
				w.restart()
				began := cpuOf(b, syscall.RUSAGE_SELF)
				w.login(connect)
				spent += cpuOf(b, syscall.RUSAGE_SELF) - began
			}
			b.ReportMetric(micros(spent, b.N), "cpu-us/login")
		})
		for name, frame := range map[string]string{"again": connect, "returning": w.returning()} {
			b.Run(fmt.Sprintf("conversations=%d/%s", conversations, name), func(b *testing.B) {
				w.login(frame)
				b.ReportAllocs()
				began := cpuOf(b, syscall.RUSAGE_SELF)
				for b.Loop() {
					w.login(frame)
				}
				b.ReportMetric(micros(cpuOf(b, syscall.RUSAGE_SELF)-began, b.N), "cpu-us/login")
			})
		}
	}
}

const connect = `{"id":1,"connect":{"token":"me"}}`

// A loginServer is a server with one user who has many conversations.
type loginServer struct {
	b     *testing.B
	store *storage.DB
	host  *host.Host
	hub   *session.Hub
	heard chan struct{}
	reply []byte // the reply to the last login
}

func newLoginServer(b *testing.B, conversations int) *loginServer {
	w := &loginServer{b: b, store: openStore(b), heard: make(chan struct{}, 1)}
	w.start()
	b.Cleanup(w.stop)
	number, _ := w.host.Tenant(tenant)
	for i := range conversations {
		other, _, _ := verifier(number).Verify(fmt.Sprint("friend", i), netip.Addr{})
		direct := w.call(other, "Directs.Open", &pb.OpenDirectRequest{UserId: "me"}).(*pb.OpenDirectResponse)
		w.call(other, "Messages.Send", &pb.SendRequest{ConversationId: direct.ConversationId, Content: pb.TextContent("hello")})
	}
	return w
}

func (w *loginServer) start() {
	r := registry(w.b)
	var err error
	if w.hub, err = session.NewHub(session.Config{Registry: r, Version: "bench"}); err != nil {
		w.b.Fatal(err)
	}
	w.host, err = host.Start(host.Config{
		Registry: r, Storage: w.store, Listener: w.hub, Log: slog.New(slog.DiscardHandler),
		Tenants: map[string]*policy.Policy{tenant: benchPolicy(w.b)}, Fatal: func(err error) { panic(err) },
	})
	if err != nil {
		w.b.Fatal(err)
	}
	number, _ := w.host.Tenant(tenant)
	w.hub.Serve(w.host, verifier(number))
}

func (w *loginServer) stop() {
	if err := w.host.Stop(context.Background()); err != nil {
		w.b.Error(err)
	}
}

// restart clears the server's caches.
func (w *loginServer) restart() {
	w.stop()
	w.start()
}

func (w *loginServer) call(who entity.Caller, method string, req proto.Message) proto.Message {
	r := w.hub.Registry
	call, refused := r.NewCall(r.ByName(method), who, req)
	if refused != nil {
		w.b.Fatal(refused)
	}
	done := make(chan entity.Result)
	w.host.Submit(call, func(r entity.Result) { done <- r })
	result := <-done
	if result.Err != nil {
		w.b.Fatal(result.Err)
	}
	return result.Reply
}

// login connects, reads the reply and disconnects.
func (w *loginServer) login(frame string) {
	s := w.hub.Open(w, wire.JSON)
	s.Receive([]byte(frame))
	<-w.heard
	s.Flush()
	s.Closed()
}

// returning returns the connect command that an SDK sends when it reconnects.
func (w *loginServer) returning() string {
	w.login(connect)
	type position struct {
		Recover bool   `json:"recover"`
		Epoch   string `json:"epoch"`
		Offset  uint64 `json:"offset"`
	}
	var reply struct {
		Connect struct{ Subs map[string]position }
	}
	if err := json.NewDecoder(bytes.NewReader(w.reply[bytes.IndexByte(w.reply, '{'):])).Decode(&reply); err != nil {
		w.b.Fatal(err)
	}
	for name, p := range reply.Connect.Subs {
		reply.Connect.Subs[name] = position{true, p.Epoch, p.Offset}
	}
	frame, err := json.Marshal(map[string]any{"id": 1, "connect": map[string]any{"token": "me", "subs": reply.Connect.Subs}})
	if err != nil {
		w.b.Fatal(err)
	}
	return string(frame)
}

// Dirty implements session.Conn: there is output.
func (w *loginServer) Dirty() { w.heard <- struct{}{} }

// Write implements session.Conn.
func (w *loginServer) Write(b []byte) int {
	w.reply = append(w.reply[:0], b...)
	return 0
}
