package clients

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// The tenants of all test servers. Each has a policy whose effects are visible within
// seconds.
const (
	plain  = "plain"  // no rate limits: for most tests
	other  = "other"  // the same policy, for tests of isolation
	brief  = "brief"  // 2 s token leeway, 2 s ping interval, auto-delete in steps of 1 s
	narrow = "narrow" // few channels, sessions and requests, and a short queue
	packed = "packed" // conversations are large above five members, and small again below four
)

// tenants is the configuration of the tenants.
const tenants = `
[tenants.plain]
profile = "bench"
[tenants.plain.policy]
revoke_direct_by_either = true
revoke_window_direct = "unlimited"

[tenants.other]
profile = "bench"

[tenants.brief]
profile = "bench"
[tenants.brief.policy]
token_leeway = "2s"
ping_interval = "2s"
pong_timeout = "1s"
auto_delete_step = "1s"

[tenants.packed]
profile = "bench"
[tenants.packed.policy]
large_above = 5
small_below = 4

[tenants.narrow]
profile = "bench"
[tenants.narrow.policy]
max_channels = 4
max_sessions = 2
out_queue_bytes = "64KiB"
requests_per_minute = 60
request_burst = 50
`

// metricsToken is the token with which Prometheus would read the metrics.
const metricsToken = "0123456789abcdef0123456789abcdef"

// startTimeout is how long a server may take to open its store and be ready.
const startTimeout = 30 * time.Second

// readyLine is the output of `kith serve --json` when it is ready.
type readyLine struct {
	WebSocket string `json:"websocket"`
	HTTP      string `json:"http"`
	Internal  string `json:"internal"`
}

// A server is a kith process, with a directory and addresses that survive restarts.
type server struct {
	dir     string // contains the configuration file and the data directory
	listen  [3]string
	origins []string // allowed web origins
	more    string   // additional configuration
	log     logFile

	mu    sync.Mutex // guards the fields below
	ready readyLine
	cmd   *exec.Cmd
	over  chan struct{} // closed when cmd has ended
	lines []string      // unexpected output after the first line
}

// hosts counts the servers, so that each has its own IP address. No client connects
// from that address, so the ports of a stopped server stay free.
var hosts atomic.Uint32

func loopback() string {
	if runtime.GOOS != "linux" {
		return "127.0.0.1" // Other systems have only one loopback address.
	}
	pid := os.Getpid()
	n := hosts.Add(1)
	return fmt.Sprintf("127.%d.%d.%d", 16+pid%200, 1+pid/200%250, 1+n%250)
}

// newServer prepares a server in a new folder.
func newServer(dir string, origins ...string) (*server, error) {
	host := loopback()
	s := &server{dir: dir, listen: [3]string{host + ":0", host + ":0", host + ":0"}, origins: origins}
	return s, s.log.open(filepath.Join(dir, "log"))
}

// start starts a server for one test. It ends with the test.
func start(t testing.TB, origins ...string) *server {
	t.Helper()
	s, err := newServer(t.TempDir(), origins...)
	must(t, err)
	must(t, s.run())
	t.Cleanup(func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the server's log ends:\n%s", s.log.tail())
		}
	})
	return s
}

// defaultServer is the server for tests that do not need their own.
var defaultServer sharedServer

// sharedServer is a server that starts on first use and serves many tests.
type sharedServer struct {
	once   sync.Once
	server *server
	dir    string
	err    error
}

// node returns the shared server. Each test uses its own users.
func (s *sharedServer) node(t testing.TB) *server {
	t.Helper()
	s.once.Do(func() {
		s.dir, s.err = os.MkdirTemp("", "kith-node-")
		if s.err != nil {
			return
		}
		s.server, s.err = newServer(s.dir)
		if s.err == nil {
			s.err = s.server.run()
		}
	})
	must(t, s.err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the log of the shared server ends:\n%s", s.server.log.tail())
		}
	})
	return s.server
}

func (s *sharedServer) stop() error {
	if s.server == nil {
		return nil
	}
	return errors.Join(s.server.stop(), os.RemoveAll(s.dir))
}

// data returns the folder of the store and the keys.
func (s *server) data() string { return filepath.Join(s.dir, "data") }

// configure writes the configuration and returns its path.
func (s *server) configure() (string, error) {
	path := filepath.Join(s.dir, "kith.toml")
	origins, err := json.Marshal(append([]string{}, s.origins...)) // An empty list, not null.
	if err != nil {
		return "", err
	}
	secret := filepath.Join(s.dir, "metrics.token")
	if err := os.WriteFile(secret, []byte(metricsToken), 0o600); err != nil {
		return "", err
	}
	text := fmt.Sprintf("data_dir = %q\norigins = %s\nshutdown_timeout = \"5s\"\n[listen]\nws = %q\nhttp = %q\ninternal = %q\n"+
		"[operator]\nmetrics_token_file = %q\n[storage]\ncache_bytes = \"16MiB\"\nmem_table_bytes = \"8MiB\"\nmin_free_bytes = 0\n%s",
		s.data(), origins, s.listen[0], s.listen[1], s.listen[2], secret, tenants+s.more)
	return path, os.WriteFile(path, []byte(text), 0o600)
}

// run starts the process and waits until it is ready. The addresses stay the same after
// restarts.
func (s *server) run() error {
	config, err := s.configure()
	if err != nil {
		return err
	}
	cmd := exec.Command(program, "serve", "--config", config, "--json")
	cmd.Env = environment()
	cmd.Stderr = &s.log
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start the server: %w", err)
	}
	over := make(chan struct{})
	first := make(chan string, 1)
	go func() {
		s.drain(out, first)
		_ = cmd.Wait() // cmd.ProcessState has the result.
		close(over)
	}()
	s.mu.Lock()
	s.cmd = cmd
	s.over = over
	s.mu.Unlock()
	return s.awaitReady(first)
}

// environment returns the environment of the tests without variables that configure a
// server.
func environment() []string {
	return slices.DeleteFunc(os.Environ(), func(pair string) bool { return strings.HasPrefix(pair, "KITH_") })
}

// drain reads the output of the process. There should be exactly one line, when the
// process is ready.
func (s *server) drain(out io.Reader, first chan<- string) {
	defer close(first)
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 1<<20)
	for n := 0; lines.Scan(); n++ {
		if n == 0 {
			first <- lines.Text()
			continue
		}
		s.mu.Lock()
		s.lines = append(s.lines, lines.Text())
		s.mu.Unlock()
	}
}

func (s *server) awaitReady(first <-chan string) error {
	select {
	case line, ok := <-first:
		if !ok {
			<-s.over
			return fmt.Errorf("the server ended before it was ready: %v\n%s", s.cmd.ProcessState, s.log.tail())
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if err := json.Unmarshal([]byte(line), &s.ready); err != nil {
			return fmt.Errorf("the server printed %q: %w", line, err)
		}
		return s.keepAddresses()
	case <-time.After(startTimeout):
		return errors.Join(fmt.Errorf("the server is not ready after %v\n%s", startTimeout, s.log.tail()), s.kill())
	}
}

// keepAddresses stores the ports that the system has chosen, for later starts. The
// caller holds mu.
func (s *server) keepAddresses() error {
	for i, address := range []string{s.ready.WebSocket, s.ready.HTTP, s.ready.Internal} {
		u, err := url.Parse(address)
		if err != nil || u.Port() == "" || u.Port() == "0" {
			return fmt.Errorf("the server says that it is at %q: %v", address, err)
		}
		host, _, err := net.SplitHostPort(s.listen[i])
		if err != nil {
			return err
		}
		s.listen[i] = net.JoinHostPort(host, u.Port())
	}
	return nil
}

// stop sends SIGTERM, and returns an error unless the process exits cleanly.
func (s *server) stop() error {
	if err := s.end(syscall.SIGTERM); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.lines) > 0 {
		return fmt.Errorf("the server printed more than one line: %q", s.lines)
	}
	if code := s.cmd.ProcessState.ExitCode(); code != 0 {
		return fmt.Errorf("after SIGTERM the server ended with %v, want exit code 0\n%s", s.cmd.ProcessState, s.log.tail())
	}
	return nil
}

// kill simulates a crash with SIGKILL.
func (s *server) kill() error { return s.end(syscall.SIGKILL) }

// end sends a signal and waits for the process to exit. It does nothing if the process has already exited.
func (s *server) end(signal syscall.Signal) error {
	s.mu.Lock()
	cmd := s.cmd
	over := s.over
	s.mu.Unlock()
	if cmd == nil {
		return nil
	}
	if err := cmd.Process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	select {
	case <-over:
		return nil
	case <-time.After(waitTimeout):
		return errors.Join(fmt.Errorf("the server still runs %v after %v", waitTimeout, signal), cmd.Process.Kill())
	}
}

// address returns the addresses of the server's listeners: host and port.
func (s *server) address() (websocket, http, internal string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.listen[0], s.listen[1], s.listen[2]
}

// url returns a URL of the HTTP API.
func (s *server) url(path string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ready.HTTP + path
}

// webSocket returns the WebSocket address with the given host and port.
func (s *server) webSocket(by string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Replace(s.ready.WebSocket, s.listen[0], by, 1)
}

// metric returns the sum of all samples of a metric whose labels contain a text.
func (s *server) metric(t testing.TB, name, label string) float64 {
	t.Helper()
	_, _, internal := s.address()
	r, err := http.NewRequest(http.MethodGet, "http://"+internal+"/metrics", nil)
	must(t, err)
	r.Header.Set("Authorization", "Bearer "+metricsToken)
	resp, err := httpClient.Do(r)
	must(t, err)
	body, err := readAll(resp)
	must(t, err)
	if resp.StatusCode != 200 {
		t.Fatalf("metrics: status %d\n%s", resp.StatusCode, body)
	}
	sum := 0.0
	found := false
	for line := range strings.Lines(string(body)) {
		sample, value, ok := strings.Cut(strings.TrimSpace(line), " ")
		family, labels, _ := strings.Cut(sample, "{")
		if !ok || family != name || !strings.Contains(labels, label) {
			continue
		}
		n, err := strconv.ParseFloat(value, 64)
		must(t, err)
		sum = sum + n
		found = true
	}
	if !found {
		t.Fatalf("there is no metric %s with %s", name, label)
	}
	return sum
}

// A logFile collects the standard error of a server, also over restarts.
type logFile struct {
	mu   sync.Mutex
	file *os.File
	last bytes.Buffer // for tail
}

// maxTail is how much of a log a failed test shows, in bytes.
const maxTail = 8 << 10

func (l *logFile) open(path string) (err error) {
	l.file, err = os.Create(path)
	return err
}

func (l *logFile) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last.Write(b)
	if over := l.last.Len() - maxTail; over > 0 {
		l.last.Next(over)
	}
	return l.file.Write(b)
}

func (l *logFile) tail() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last.String()
}
