package loadtest

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/wire"
	"kith.example/loadtest/echo"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/simclient"
)

var codecs = map[string]simclient.Centrifuge{
	"protobuf": {Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}},
	"json":     {Dialect: wire.Dialect{Protocol: wire.JSON, Payload: wire.JSONPayload}},
	"raw":      {Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}, Raw: true},
}

// A pipe connects two simulated users to a fakeServer without sockets.
type pipe struct {
	t        *testing.T
	pair     *simclient.Conversation
	lines    [2]*pipeConn
	left     int // messages that may still be sent
	through  int
	fragment int // how many bytes arrive at a time
}

// pipeConn is one user's connection in a pipe.
type pipeConn struct {
	client  *fakeConn
	in, out []byte // pending bytes for the user and for the server
}

// Write queues b for the server.
func (c *pipeConn) Write(b []byte) error {
	c.out = append(c.out, b...)
	return nil
}

func newPipe(t *testing.T, s *fakeServer, messages, fragment int) *pipe {
	w := &pipe{t: t, left: messages, fragment: fragment}
	rules := &simclient.Config{
		Codec: s.codec, Run: "01234567", TextBytes: 128, InFlight: 4, Senders: 2, Signer: oracle.NewSigner(), Times: simclient.NewTimes(),
		Now: func() int64 { return 0 }, Through: func() { w.through++ },
		May: func() bool {
			w.left--
			return w.left >= 0
		},
	}
	w.pair = simclient.NewConversation(rules, 0, []string{"ann", "bob"})
	l := &load{server: &Server{Token: func(user string) (string, error) { return user, nil }}}
	w.pair.Users[0].Script = []simclient.Step{l.connect(), openDirect}
	w.pair.Users[1].Script = []simclient.Step{l.connect()}
	for i, p := range w.pair.Users {
		end := &pipeConn{}
		end.client = s.open(func(b []byte) { end.in = append(end.in, b...) })
		w.lines[i] = end
		p.Link = end
		if err := p.Begin(); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// flow moves bytes until there are none left, and returns the first error.
func (w *pipe) flow() error {
	for busy := true; busy; {
		busy = false
		for i, p := range w.pair.Users {
			l := w.lines[i]
			l.out = append(l.out, p.TakeOutput()...)
			out := l.out
			l.out = nil
			if err := l.client.receive(out); err != nil {
				return err
			}
			var err error
			for end := 0; end < len(l.in); {
				end = min(end+w.fragment, len(l.in))
				var n int
				if n, err = p.Read(l.in[:end]); err != nil {
					return err
				}
				l.in = l.in[n:]
				end = end - n
				busy = true
			}
			if err := w.pair.Send(); err != nil {
				return err
			}
			busy = busy || len(l.out) > 0
		}
	}
	return nil
}

// exchange connects both users and sends messages until all are complete or no more progress is made.
func (w *pipe) exchange() (oracle.Counts, error) {
	if err := w.flow(); err != nil {
		return oracle.Counts{}, err
	}
	for _, p := range w.pair.Users {
		if !p.Ready() {
			w.t.Fatalf("%s is not ready", p.Name)
		}
		p.AddSlots(4)
	}
	if err := w.pair.Send(); err != nil {
		return oracle.Counts{}, err
	}
	err := w.flow()
	return w.pair.Checker.Finish(), err
}

func TestLoad_CorrectServerHasNoFaults(t *testing.T) {
	for name, codec := range codecs {
		for _, fragment := range []int{1, 7, 1 << 20} {
			w := newPipe(t, newFakeServer(codec), 300, fragment)
			got, err := w.exchange()
			if want := (oracle.Counts{Sent: 300, Acked: 300, Delivered: 300}); got != want || err != nil || w.through != 300 {
				t.Errorf("%s, %d bytes at a time: %+v, %d through, %v; want %+v", name, fragment, got, w.through, err, want)
			}
		}
	}
}

func TestLoad_CountsServerFaults(t *testing.T) {
	var held []byte
	for _, c := range []struct {
		name   string
		tamper func(user string, n int, frame []byte) [][]byte
		want   oracle.Counts
	}{
		{"it drops a message on the way to bob", func(user string, n int, frame []byte) [][]byte {
			if user == "bob" && n == 50 {
				return nil
			}
			return [][]byte{frame}
		}, oracle.Counts{Lost: 1}},
		{"it doubles one", func(_ string, n int, frame []byte) [][]byte {
			if n == 50 {
				return [][]byte{frame, frame}
			}
			return [][]byte{frame}
		}, oracle.Counts{Duplicated: 2}},
		{"it swaps two on the way to ann", func(user string, n int, frame []byte) [][]byte {
			switch {
			case user == "ann" && n == 50:
				held = frame
				return nil
			case user == "ann" && n == 51:
				return [][]byte{frame, held}
			}
			return [][]byte{frame}
		}, oracle.Counts{Reordered: 1}},
		{"it changes a letter", func(user string, n int, frame []byte) [][]byte {
			if user == "bob" && n == 50 {
				frame = []byte(strings.Replace(string(frame), "station", "Station", 1))
			}
			return [][]byte{frame}
		}, oracle.Counts{Lost: 1, Duplicated: 1}},
	} {
		for name, codec := range codecs {
			s := newFakeServer(codec)
			s.tamper = c.tamper
			got, err := newPipe(t, s, 300, 1<<20).exchange()
			if err != nil || got.Lost != c.want.Lost || got.Duplicated != c.want.Duplicated || got.Reordered != c.want.Reordered {
				t.Errorf("%s, %s: %+v, %v, want %+v", c.name, name, got, err, c.want)
			}
		}
	}
}

func TestLoad_EndsOnRefusal(t *testing.T) {
	for name, codec := range codecs {
		s := newFakeServer(codec)
		s.refuse = true
		if _, err := newPipe(t, s, 300, 1<<20).exchange(); err == nil || !strings.Contains(err.Error(), "not you") {
			t.Errorf("%s: %v, want the server's sentence", name, err)
		}
	}
}

// plan returns a plan for a very short measurement.
func plan(users int) Plan {
	return Plan{Kind: "direct", Users: users, InFlight: 2, Size: 64, Duration: 50 * time.Millisecond, Codec: codecs["protobuf"], maxLate: time.Minute}
}

func TestDirect_MeasuresServer(t *testing.T) {
	for name, codec := range codecs {
		p := plan(20)
		p.Codec = codec
		r, err := Direct(t.Context(), newFakeServer(codec).listen(t), p)
		for err == nil && r.E2EP50Ms == nil && p.Duration < time.Minute { // A busy machine may deliver nothing in a short run.
			p.Duration *= 4
			r, err = Direct(t.Context(), newFakeServer(codec).listen(t), p)
		}
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if r.Sent == 0 || r.Sent != r.Acked || r.Sent != r.Delivered || r.Rate == nil || *r.E2EP50Ms > *r.E2EP99Ms {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestDirect_FailsOnDuplicates(t *testing.T) {
	s := newFakeServer(codecs["protobuf"])
	s.tamper = func(_ string, n int, frame []byte) [][]byte {
		if n == 0 {
			return [][]byte{frame, frame}
		}
		return [][]byte{frame}
	}
	r, err := Direct(t.Context(), s.listen(t), plan(20))
	if err == nil || r == nil || r.Duplicated != 20 || !strings.Contains(err.Error(), "duplicated") {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestDirect_FailsOnDisconnect(t *testing.T) {
	s := newFakeServer(codecs["protobuf"])
	s.tamper = func(_ string, n int, frame []byte) [][]byte {
		if n == 20 { // The server sends a disconnect.
			return [][]byte{wire.AppendClose(nil, 3001, "going away")}
		}
		return [][]byte{frame}
	}
	p := plan(2)
	p.Duration = time.Minute // An overloaded machine may not reach message 20 in a short run.
	if _, err := Direct(t.Context(), s.listen(t), p); err == nil || !strings.Contains(err.Error(), "going away (code 3001)") {
		t.Errorf("err = %v, want the server's reason", err)
	}
}

func TestLoad_EndsWithContext(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	s := newFakeServer(codecs["protobuf"])
	why := errors.New("enough")
	s.tamper = func(_ string, _ int, frame []byte) [][]byte {
		cancel(why)
		return [][]byte{frame}
	}
	p := plan(2)
	p.Duration = time.Hour
	if _, err := Direct(ctx, s.listen(t), p); !errors.Is(err, why) {
		t.Errorf("err = %v, want %v", err, why)
	}
}

func TestLoad_RejectsImpossiblePlans(t *testing.T) {
	s := newFakeServer(codecs["protobuf"]).listen(t)
	type load func(context.Context, *Server, Plan) (*Report, error)
	for _, c := range []struct {
		run  load
		plan Plan
		says string
	}{
		{Direct, Plan{Users: 3, Size: 128, InFlight: 1}, "cannot form pairs"},
		{Direct, Plan{Users: 2, Size: oracle.MinTextBytes - 1, InFlight: 1}, "invalid message size"},
		{Direct, Plan{Users: 2, Size: MaxSize + 1, InFlight: 1}, "invalid message size"},
		{Direct, Plan{Users: MaxConnections + 2, Size: 128, InFlight: 1}, "descriptors"},
		{Group, Plan{Members: 1, Senders: 1, Size: 128, InFlight: 1}, "--members must be at least 2"},
		{Group, Plan{Members: 5, Senders: 6, Size: 128, InFlight: 1}, "--senders between 1 and --members"},
		{Idle, Plan{Connections: MaxConnections + 1, Size: 128}, "descriptors"},
		{Idle, Plan{Connections: 2, Size: 128}, "too few"},
	} {
		c.plan.Codec = codecs["protobuf"]
		if _, err := c.run(t.Context(), s, c.plan); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%+v: %v, want something about %q", c.plan, err, c.says)
		}
	}
}

func TestEcho_ForwardsMessages(t *testing.T) {
	until, end, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	at := make(chan string, 1)
	over := make(chan error, 1)
	go func() { // Exits when end is closed.
		over <- echo.Serve(func(address string) error {
			at <- address
			return nil
		}, until, t.TempDir())
	}()
	p := plan(20)
	p.Codec = simclient.Echo{}
	server := &Server{Address: <-at}
	r, err := Direct(t.Context(), server, p)
	if err != nil || r.Sent == 0 || r.Sent != r.Delivered || r.Sent != r.Acked {
		t.Errorf("%+v, %v", r, err)
	}
	p.Members = 10
	p.Rate = 500
	r, err = Mix(t.Context(), server, p)
	if err != nil || r.Delivered <= r.Sent || r.Sent != r.Acked {
		t.Errorf("Mix = %+v, %v; want several deliveries per message", r, err)
	}
	if err := errors.Join(end.Close(), <-over, until.Close()); err != nil {
		t.Error(err)
	}
}

func TestUsage_ReadsProcess(t *testing.T) {
	u, err := process(os.Getpid())
	if err != nil {
		t.Skipf("this system has no /proc: %v", err)
	}
	if u.RSS < 1<<20 || u.RSS > 1<<40 || u.System > u.CPU {
		t.Errorf("%+v", u)
	}
}

// Other programs read these keys.
func TestReport_HasAllKeys(t *testing.T) {
	text, err := json.Marshal(&Report{})
	if err != nil {
		t.Fatal(err)
	}
	const want = "sent acked delivered lost duplicated reordered rate ack_p50_ms ack_p99_ms e2e_p50_ms e2e_p99_ms " +
		"server_cpu_us_per_message server_cpu_us_per_delivery server_cpu_us_per_login server_rss_bytes bytes_per_connection fsyncs parameters versions"
	var all map[string]any
	if err := json.Unmarshal(text, &all); err != nil {
		t.Fatal(err)
	}
	for _, key := range strings.Fields(want) {
		if _, ok := all[key]; !ok {
			t.Errorf("there is no key %s", key)
		}
		delete(all, key)
	}
	if len(all) > 0 {
		t.Errorf("there are unexpected keys: %v", all)
	}
}

func TestReport_ShowsFaultsInRed(t *testing.T) {
	rate := 1.0
	times := [4]float64{1, 2, 3, 4}
	r := &Report{Sent: 10, Lost: 3, Rate: &rate, AckP50Ms: &times[0], AckP99Ms: &times[1], E2EP50Ms: &times[2], E2EP99Ms: &times[3]}
	var plain, coloured strings.Builder
	if err := errors.Join(r.WriteTable(&plain, false), r.WriteTable(&coloured, true)); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(plain.String(), "lost 3") || strings.Contains(plain.String(), "\033") || !strings.Contains(coloured.String(), "\033[31m3\033[0m") {
		t.Errorf("without colour:\n%s\nwith:\n%s", plain.String(), coloured.String())
	}
}

func TestScrape_RejectsOtherServers(t *testing.T) {
	if _, err := (&Server{Internal: "http://127.0.0.1:1"}).Usage(t.Context()); err == nil {
		t.Error("there is a usage of a server that does not answer")
	}
}

// If the program is not a server, Spawn returns an error and deletes the store.
func TestSpawn_CleansUp(t *testing.T) {
	dir := t.TempDir()
	program := filepath.Join(dir, "program")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho no\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Spawn(t.Context(), program, dir, 1, false, false); err == nil || !strings.Contains(err.Error(), "no readiness message") {
		t.Errorf("err = %v", err)
	}
	left, err := filepath.Glob(filepath.Join(dir, "kith-load-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("%v, %v are left", left, err)
	}
}
