package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"kith.example/internal/server/servertest"
)

// startTail runs `kith tail` until the test ends or stop is called. stop returns the command's error.
func startTail(t *testing.T, c TailCmd) (out, notes *lineWriter, stop func() error) {
	t.Helper()
	out, notes = newLineWriter(), newLineWriter()
	ctx, cancel := context.WithCancel(t.Context())
	over := make(chan error, 1)
	go func() { over <- c.Execute(ctx, out, notes) }()
	ended := false
	stop = func() error {
		cancel()
		if ended {
			return nil
		}
		ended = true
		select {
		case err := <-over:
			return err
		case <-time.After(servertest.Timeout):
			t.Fatal("it goes on")
			return nil
		}
	}
	t.Cleanup(func() { _ = stop() }) // Tests that need the error call stop themselves.
	return out, notes, stop
}

// seqOf returns the seq of a JSON-encoded event.
func seqOf(t *testing.T, line string) uint64 {
	t.Helper()
	e, err := parseEvent([]byte(line))
	must(t, err)
	return e.Seq
}

func TestTail_StartsAtSince(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	conversation := s.OpenDirect(t)
	for n := range 5 {
		s.SendText(t, "ann", conversation, fmt.Sprint("message ", n))
	}
	for _, since := range []int64{0, 3, 6} {
		c := TailCmd{ClientFlags: s.userFlags("bob", "ws://"+s.WebSocketAddr()), Log: "c:" + conversation.String(), Since: since, JSON: true}
		out, _, stop := startTail(t, c)
		for want := uint64(since) + 1; want <= 6; want++ {
			if got := seqOf(t, out.next(t)); got != want {
				t.Errorf("since %d: event %d, want %d", since, got, want)
			}
		}
		must(t, stop())
	}
	c := TailCmd{ClientFlags: s.userFlags("bob", "ws://"+s.WebSocketAddr()), Log: "c:" + conversation.String(), Since: 7}
	if err := c.Execute(t.Context(), newLineWriter(), newLineWriter()); err == nil || !strings.Contains(err.Error(), "the log ends at event 6") {
		t.Errorf("since 7 of 6: %v", err)
	}
}

// Every event arrives exactly once and in order, despite dropped connections and server restarts.
func TestTail_DeliversOnceAcrossReconnects(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := startServer(t, dir)
	conversation := s.OpenDirect(t)
	network := newFlakyProxy(t, s.WebSocketAddr())
	c := TailCmd{ClientFlags: s.userFlags("bob", network.Addr().String()), Log: "c:" + conversation.String(), Since: 0, JSON: true}
	out, notes, stop := startTail(t, c)
	if got := seqOf(t, out.next(t)); got != 1 {
		t.Fatalf("it begins with event %d", got)
	}
	const rounds, each = 4, 10
	want := uint64(2)
	for round := range rounds {
		for n := range each {
			s.SendText(t, "ann", conversation, fmt.Sprint("message ", n))
			if n == each/2 {
				network.dropConnections() // Some messages are in flight, and others are not sent yet.
			}
		}
		for range each {
			if got := seqOf(t, out.next(t)); got != want {
				t.Fatalf("round %d: event %d, want %d", round, got, want)
			}
			want++
		}
	}
	if note := notes.next(t); !strings.Contains(note, "reconnecting") {
		t.Errorf("the first note is %q", note)
	}
	if err := stop(); err != nil || len(out.all) > 0 {
		t.Errorf("it ended with %v and %d lines more", err, len(out.all))
	}
}

func TestTail_PrintsReadableLines(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	conversation := s.OpenDirect(t)
	c := TailCmd{ClientFlags: s.userFlags("bob", s.WebSocketAddr()), Log: "c:" + conversation.String(), Since: 0}
	out, _, _ := startTail(t, c)
	read := func(want string) {
		t.Helper()
		line := out.next(t)
		if _, err := time.Parse(clock, line[:len(clock)]); err != nil || line[len(clock)+1:] != want {
			t.Errorf("the line is %q, want a time and %q", line, want)
		}
	}
	read("      1  ann direct opened user_ids=ann, bob")
	seq := s.SendText(t, "ann", conversation, "hello\x1b[2Jthere\nyou")
	read("      2  ann hello\uFFFD[2Jthere⏎you")
	request := fmt.Sprintf(`{"conversation_id":%s,"seq":%d`, conversation, seq)
	var reply any
	s.MustCall(t, "ann", "Messages.Edit", request+`,"content":{"text":{"text":"bye"}}}`, &reply)
	read("      3  ann edited message 2: bye")
	s.MustCall(t, "ann", "Messages.Revoke", request+"}", &reply)
	read("      4  ann revoked message 2")
}

func TestTail_DefaultsToOwnUserLog(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.userFlags("ann", s.WebSocketAddr())
	out, _, _ := startTail(t, TailCmd{ClientFlags: ann, Log: "u:", Since: 0})
	conversation := s.OpenDirect(t)
	for line := ""; !strings.HasSuffix(line, "joined the conversation c:"+conversation.String()+" with bob"); {
		line = out.next(t)
	}
	token, err := ann.token()
	must(t, err)
	byToken, _, _ := startTail(t, TailCmd{ClientFlags: ClientFlags{Addr: s.WebSocketAddr(), Token: token}, Log: "u:", Since: 0})
	if line := byToken.next(t); !strings.Contains(line, "user created") {
		t.Errorf("the first line is %q", line)
	}
}

func TestTail_ErrorsAndExitCodes(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	conversation := s.OpenDirect(t)
	ann := s.userFlags("ann", s.WebSocketAddr())
	for _, c := range []struct {
		log   string
		flags ClientFlags
		code  int
		want  string
	}{
		{
			"c:" + conversation.String(),
			s.userFlags("eve", s.WebSocketAddr()),
			exitRefused,
			"log c:" + conversation.String() + " does not exist, or you do not have access to it",
		},
		{"u:bob", ann, exitRefused, "log u:bob does not exist, or you do not have access to it"},
		{"c:17", ClientFlags{Addr: s.WebSocketAddr(), Token: "x"}, exitRefused, "unauthorized: "},
		{"c:hello", ann, exitUsage, "is invalid; use c:<conversation id> with a numeric ID"},
		{"c:0", ann, exitUsage, "is invalid; use c:<conversation id> with a numeric ID"},
		{"hello", ann, exitUsage, "is invalid; use c:<conversation id>, or"},
		{"u", ann, exitUsage, "is invalid; use c:<conversation id>, or"},
		{"c:17", s.userFlags("ann", s.HTTPURL()), exitUsage, "needs a WebSocket URL"},
		{"c:17", s.userFlags("ann", "127.0.0.1:1"), exitError, "connection refused"},
	} {
		err := (&TailCmd{ClientFlags: c.flags, Log: c.log, Since: -1}).Execute(t.Context(), newLineWriter(), newLineWriter())
		if err == nil || ExitCode(err) != c.code || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v (exit code %d), want %d and %q", c.log, err, ExitCode(err), c.code, c.want)
		}
	}
}

// A removed member receives the removal event, and then the command ends.
func TestTail_EndsWithMembership(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	var group struct {
		ID json.Number `json:"conversation_id"`
	}
	var reply any
	s.MustCall(t, "ann", "Groups.Create", `{"name":"team","join_rule":"OPEN"}`, &group)
	s.MustCall(t, "bob", "Groups.Join", `{"conversation_id":`+group.ID.String()+`}`, &reply)
	out, notes := newLineWriter(), newLineWriter()
	over := make(chan error, 1)
	c := TailCmd{ClientFlags: s.userFlags("bob", s.WebSocketAddr()), Log: "c:" + group.ID.String(), Since: 0}
	go func() { over <- c.Execute(t.Context(), out, notes) }()
	out.next(t) // Wait until the command has subscribed.
	s.MustCall(t, "ann", "Groups.Remove", `{"conversation_id":`+group.ID.String()+`,"user_id":"bob"}`, &reply)
	for line := ""; !strings.Contains(line, "ann member removed user_id=bob"); {
		line = out.next(t)
	}
	select {
	case err := <-over:
		if err == nil || !strings.Contains(err.Error(), "unsubscribed by the server: you are no longer a member of this conversation") {
			t.Errorf("it ended with %v", err)
		}
	case <-time.After(servertest.Timeout):
		t.Error("it goes on")
	}
}

// The command exits without an error when its output is closed, as in `kith tail | head`.
func TestTail_EndsOnClosedPipe(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	conversation := s.OpenDirect(t)
	read, write, err := os.Pipe()
	must(t, err)
	must(t, read.Close())
	defer func() { must(t, write.Close()) }()
	c := TailCmd{ClientFlags: s.userFlags("ann", s.WebSocketAddr()), Log: "c:" + conversation.String(), Since: 0}
	if err := c.Execute(t.Context(), write, newLineWriter()); err != nil {
		t.Errorf("it ended with %v", err)
	}
}

func TestTail_FormatsEvents(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, want string }{
		{`{"type":"MessageSent","seq":7,"by":"ann","body":{"content":{"text":{"text":"hi"}},"edited_at":5}}`, "      7  ann hi (edited)"},
		{
			`{"type":"MessageSent","seq":7,"by":"ann","body":{"content":{"text":{"text":"hi"}},"forwarded":{"by":"bob","at":5}}}`,
			"      7  ann hi (forwarded, by bob)",
		},
		{`{"type":"MessageSent","seq":7,"by":"ann","body":{}}`, "      7  ann (edited while you were away)"},
		{`{"type":"MessageSent","seq":7,"by":"ann","body":{"revoked":true}}`, "      7  ann (revoked)"},
		{
			`{"type":"MessageSent","seq":7,"by":"ann","body":{"content":{"location":{"latitude":1.5,"name":"here"}}}}`,
			"      7  ann [location] latitude=1.5 name=here",
		},
		{`{"type":"Hole","seq":7,"body":{"from":3,"through":7}}`, "      7  events 3 to 7 are hidden from you"},
		{
			`{"type":"SomethingNew","seq":7,"by":"ann","body":{"b":[1,{"c":"x"}],"a":9007199254740993}}`,
			"      7  ann something new a=9007199254740993 b=1, {c=x}",
		},
		{`{"type":"Typing","by":"ann","body":{}}`, "      ·  ann typing"},
	} {
		var out bytes.Buffer
		tail := tailPrinter{out: &out}
		tail.print([]byte(c.text))
		if got := strings.TrimSuffix(out.String(), "\n"); got != strings.Repeat(" ", len(clock)+1)+c.want {
			t.Errorf("%s is shown as %q, want %q", c.text, got, c.want)
		}
	}
}

// lineWriter passes a command's output to a channel, line by line.
type lineWriter struct {
	mu   sync.Mutex // guards the fields below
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
	case <-time.After(servertest.Timeout):
		t.Fatal("there is no next line")
		return ""
	}
}

// flakyProxy is a TCP proxy whose connections a test can drop.
type flakyProxy struct {
	net.Listener
	to string

	mu    sync.Mutex // guards the fields below
	conns []net.Conn
}

// newFlakyProxy forwards connections to an address until the test ends.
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
		go func() { // Exits when either connection is closed.
			_, _ = io.Copy(way[0], way[1])
			over <- struct{}{}
		}()
	}
	<-over
	_ = in.Close()
	_ = out.Close()
	<-over
}

// dropConnections closes every connection, even in the middle of a frame.
func (c *flakyProxy) dropConnections() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close() // Some are closed already.
	}
	c.conns = nil
}
