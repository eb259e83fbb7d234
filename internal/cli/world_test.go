package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"kith/gateway/socket"
	"kith/internal/config"
	"kith/internal/server"
)

// stTimeout is how long a test waits for anything that ought to happen.
const stTimeout = 30 * time.Second

// stPollInterval is the pause between two looks at something that a test waits for.
const stPollInterval = 10 * time.Millisecond

// A testServer is a node that serves in this process, on a data folder.
type testServer struct {
	*server.Node
	Dir string
}

// startServer starts a node, which ends with the test.
func startServer(t testing.TB, dir string, set ...string) *testServer {
	t.Helper()
	s, err := tryStartServer(t, dir, set...)
	must(t, err)
	return s
}

// tryStartServer is serve for a data folder that may be refused.
func tryStartServer(t testing.TB, dir string, set ...string) (*testServer, error) {
	t.Helper()
	return startWithConfig(t, stConfig(t, dir, set...))
}

func stConfig(t testing.TB, dir string, set ...string) config.Config {
	t.Helper()
	var environ []string // Secrets are refused in flags.
	for _, hook := range []string{"webhook", "scanner", "review.webhook"} {
		if strings.Contains(strings.Join(set, " "), "tenants.demo."+hook+".url=") {
			environ = append(environ, "KITH_TENANTS__DEMO__"+strings.ToUpper(strings.ReplaceAll(hook, ".", "__"))+"__SECRET=whsec_"+strings.Repeat("c2VjcmV0", 6))
		}
	}
	c, err := config.Load(stFlags(dir, append([]string{"tenants.demo.profile=bench"}, set...)...), environ)
	must(t, err)
	return c
}

// stFlags returns the flags of a small node with ports of its own.
func stFlags(dir string, set ...string) config.Flags {
	return config.Flags{DataDir: dir, Set: append([]string{
		"listen.ws=127.0.0.1:0", "listen.tcp=127.0.0.1:0", "listen.http=127.0.0.1:0", "listen.internal=127.0.0.1:0", "max_connections=200", "http.max_conns=200",
		"storage.min_free_bytes=0", "storage.cache_bytes=1MiB", "storage.mem_table_bytes=1MiB", "shutdown_timeout=5s",
	}, set...)}
}

func startWithConfig(t testing.TB, c config.Config) (*testServer, error) {
	t.Helper()
	n, err := server.New(c, slog.New(slog.DiscardHandler), false)
	if err != nil {
		return nil, err
	}
	must(t, n.Start())
	s := &testServer{n, c.DataDir}
	t.Cleanup(func() { s.Close(t) })
	return s, nil
}

// Close ends the node as an operator does, once.
func (s *testServer) Close(t testing.TB) {
	t.Helper()
	select {
	case <-s.Draining:
		return
	default:
	}
	ctx, cancel := context.WithTimeout(context.Background(), stTimeout)
	defer cancel()
	must(t, s.Stop(ctx))
}

func (s *testServer) WebSocketAddr() string { return s.Socket.Addr(socket.WebSocket).String() }

func (s *testServer) adminFlags() AdminFlags { return AdminFlags{Addr: s.InternalPort.Addr().String()} }

// userFlags are the flags of a user who talks to the node by an address.
func (s *testServer) userFlags(user, address string) DoorFlags {
	return DoorFlags{DataDir: s.Dir, Addr: address, As: user, Device: "cli"}
}

// Call runs `kith call` for a user, and returns what it prints.
func (s *testServer) Call(user, method, request string) (string, error) {
	var out bytes.Buffer
	c := CallCmd{DoorFlags: s.userFlags(user, s.HTTPURL()), Method: method, Request: request, JSON: true, Timeout: stTimeout}
	err := c.Execute(strings.NewReader(""), &out)
	return out.String(), err
}

// must is call for what is not refused; reply is read into what the reply has.
func (s *testServer) MustCall(t testing.TB, user, method, request string, reply any) {
	t.Helper()
	out, err := s.Call(user, method, request)
	must(t, err)
	must(t, json.Unmarshal([]byte(out), reply))
}

// OpenDirect opens ann's conversation with bob from both sides, so that neither is asked first.
func (s *testServer) OpenDirect(t testing.TB) json.Number {
	t.Helper()
	var opened struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Directs.Open", `{"user_id":"bob"}`, &opened)
	s.MustCall(t, "bob", "Directs.Open", `{"user_id":"ann"}`, &opened)
	return opened.ID
}

// SendText sends a text to a conversation and returns its seq.
func (s *testServer) SendText(t *testing.T, user string, conversation json.Number, text string) uint64 {
	t.Helper()
	var sent struct{ Seq uint64 }
	quoted, err := json.Marshal(text)
	must(t, err)
	s.MustCall(t, user, "Messages.Send", `{"conversation_id":`+conversation.String()+`,"content":{"text":{"text":`+string(quoted)+`}}}`, &sent)
	return sent.Seq
}

// Lines is what a command prints, line by line, as it prints it.
type lineWriter struct {
	mu   sync.Mutex // guards what is below
	rest []byte
	all  chan string
}

func newLineWriter() *lineWriter { return &lineWriter{all: make(chan string, 10_000)} }

func (l *lineWriter) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rest = append(l.rest, b...)
	for {
		line, rest, ok := bytes.Cut(l.rest, []byte{'\n'})
		if !ok {
			return len(b), nil
		}
		l.all <- string(line)
		l.rest = rest
	}
}

// next waits for a line.
func (l *lineWriter) next(t *testing.T) string {
	t.Helper()
	select {
	case line := <-l.all:
		return line
	case <-time.After(stTimeout):
		t.Fatal("there is no next line")
		return ""
	}
}

// A flakyProxy is a network that breaks: it passes connections on until it cuts them.
type flakyProxy struct {
	net.Listener
	to string

	mu    sync.Mutex // guards what is below
	conns []net.Conn
}

// newFlakyProxy passes on to an address until the test ends.
func newFlakyProxy(t *testing.T, to string) *flakyProxy {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	c := &flakyProxy{Listener: ln, to: to}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			in, err := ln.Accept()
			if err != nil {
				return
			}
			running.Go(func() { c.forward(in) })
		}
	})
	t.Cleanup(func() {
		_ = ln.Close() // It is closed only here.
		c.dropConnections()
		running.Wait()
	})
	return c
}

func (c *flakyProxy) forward(in net.Conn) {
	out, err := net.Dial("tcp", c.to)
	if err != nil {
		_ = in.Close()
		return
	}
	c.mu.Lock()
	c.conns = append(c.conns, in, out)
	c.mu.Unlock()
	over := make(chan struct{}, 2)
	for _, way := range [][2]net.Conn{{in, out}, {out, in}} {
		go func() { // It ends with either connection, which are closed below.
			_, _ = io.Copy(way[0], way[1])
			over <- struct{}{}
		}()
	}
	<-over
	_, _ = in.Close(), out.Close()
	<-over
}

// dropConnections breaks every connection, in the middle of whatever it says.
func (c *flakyProxy) dropConnections() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close() // Some are closed already.
	}
	c.conns = nil
}

func (s *testServer) UserToken(user string) (string, error) { return townTokens(s.Node)(user) }

// stConfigFile puts a configuration into a file and returns its path.
func stConfigFile(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kith.toml")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
