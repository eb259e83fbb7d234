// Package server_test tests whole servers and clusters through their listeners and the operator's commands. Files are
// named <feature>_<aspect>_test.go. The tests of a single command are in internal/cli.
package server_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/gateway/httpapi"
	"kith.example/internal/cli"
	"kith.example/internal/config"
	"kith.example/internal/monitor"
	"kith.example/internal/server/servertest"
)

func TestMain(m *testing.M) {
	// A higher target lets the heap grow to gigabytes, because a stopped server outlives one collection.
	debug.SetGCPercent(150)
	m.Run()
}

// testServer adds this package's helpers to a server.
type testServer struct{ *servertest.Server }

// startServer starts a server with additional KEY=VALUE settings. It stops when the test ends.
func startServer(t testing.TB, dir string, set ...string) *testServer {
	t.Helper()
	s, err := tryStartServer(t, dir, set...)
	must(t, err)
	return s
}

// tryStartServer is like startServer, but returns the error if the server does not start.
func tryStartServer(t testing.TB, dir string, set ...string) (*testServer, error) {
	t.Helper()
	s, err := servertest.Start(t, servertest.Config(t, dir, set...))
	return &testServer{s}, err
}

func startWithConfig(t testing.TB, c config.Config) (*testServer, error) {
	t.Helper()
	s, err := servertest.Start(t, c)
	return &testServer{s}, err
}

func (s *testServer) adminFlags() cli.AdminFlags {
	return cli.AdminFlags{Addr: s.InternalPort.Addr().String()}
}

// userFlags returns the CLI flags for a user who connects to the node at address.
func (s *testServer) userFlags(user, address string) cli.ClientFlags {
	return cli.ClientFlags{DataDir: s.Dir, Addr: address, As: user, Device: "cli"}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// withGrowingTimeout runs a test in which one step must finish within a real timeout and another must exceed it. If try
// returns an error, try runs again with a longer timeout, so it must return only errors that a stalled machine can
// cause.
func withGrowingTimeout(t *testing.T, try func(timeout time.Duration) error) {
	t.Helper()
	for timeout := time.Second; timeout < servertest.Timeout; timeout *= 3 {
		err := try(timeout)
		if err == nil {
			return
		}
		t.Logf("with a timeout of %v: %v", timeout, err)
	}
	t.Fatal("it fails with every timeout")
}

// erase runs kith erase.
func (s *testServer) erase(t *testing.T, user string) {
	t.Helper()
	must(t, (&cli.EraseCmd{AdminFlags: s.adminFlags(), User: user, Yes: true}).Execute(nil, io.Discard))
}

// backUp makes a backup, and returns its path and the command's output.
func (s *testServer) backUp(t *testing.T, name string) (dir, said string) {
	t.Helper()
	var out bytes.Buffer
	must(t, (&cli.BackupCmd{AdminFlags: s.adminFlags(), Name: name}).Execute(&out))
	return filepath.Join(s.BackupDir, name), out.String()
}

func restore(from, to string) error {
	return (&cli.RestoreCmd{Src: from, Dest: to}).Execute(io.Discard, io.Discard)
}

// newDataDirWithKeys returns a data directory to restore into. It has the server's encryption key and the
// usual leftovers, but no store.
func (s *testServer) newDataDirWithKeys(t *testing.T) string {
	t.Helper()
	data := filepath.Join(t.TempDir(), "restored")
	must(t, os.MkdirAll(filepath.Join(data, "keys"), 0o700))
	must(t, os.Mkdir(filepath.Join(data, "lost+found"), 0o700))
	must(t, os.Mkdir(filepath.Join(data, "backups"), 0o700))
	left, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(data, "operator.sock")})
	must(t, err)
	left.SetUnlinkOnClose(false) // Leave the socket file behind, as a killed server would.
	must(t, left.Close())
	must(t, os.WriteFile(filepath.Join(data, "keys", filepath.Base(s.Config.DefaultKeyFile())), servertest.ReadFile(t, s.Config.DefaultKeyFile()), 0o600))
	return data
}

// problems returns the console's notices, except for the reminder that every new server shows.
func (s *testServer) problems() []monitor.Notice {
	return slices.DeleteFunc(s.Notices(), func(n monitor.Notice) bool { return n.Why == s.Config.KeyReminder() })
}

// runKey runs kith key, and returns its output.
func (s *testServer) runKey(t *testing.T, req adminapi.KeysRequest, span string) string {
	t.Helper()
	var out strings.Builder
	must(t, (&cli.KeyFlags{AdminFlags: s.adminFlags()}).Execute(&out, req, span))
	return strings.TrimSpace(out.String())
}

func bearer(token string, as ...string) []string {
	fields := []string{"Authorization", "Bearer " + token}
	for _, user := range as {
		fields = append(fields, "Kith-User", user)
	}
	return fields
}

// wantContains checks that got contains each part, and none of the parts that begin with "!".
func wantContains(t *testing.T, what, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if part, forbidden := strings.CutPrefix(part, "!"); strings.Contains(got, part) == forbidden {
			t.Errorf("%s = %s\nhas %q: %v, want %v", what, got, part, forbidden, !forbidden)
		}
	}
}

// metric returns the sum of a metric's series. If label is not empty, only series with that first label value count.
func (s *testServer) metric(t *testing.T, name, label string) (sum float64) {
	t.Helper()
	all, err := s.Metrics.Gather()
	must(t, err)
	for _, family := range all {
		for _, m := range family.Metric {
			if family.GetName() == name && (label == "" || m.Label[0].GetValue() == label) {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

// readiness returns the answer of /readyz, which must say that the server is ready.
func (s *testServer) readiness(t *testing.T) string {
	t.Helper()
	return httpClient{t: t, url: "http://" + s.InternalPort.Addr().String()}.request("GET", "/readyz", nil).Want(t, 200, "").Text
}

// filesIn returns the paths of all files below a folder.
func filesIn(dir string) (paths []string) {
	// Files may be deleted during the walk.
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	// Read never fails. The first byte stays 0, so the data is never detected as an image or audio.
	_, _ = rand.Read(b[1:])
	return b
}

// httpClient sends HTTP requests with fixed headers, usually the token of one device.
type httpClient struct {
	t       *testing.T
	url     string
	headers []string // sent with each request
}

func (s *testServer) clientFor(t *testing.T, user string) httpClient {
	return httpClient{t, s.HTTPURL(), bearer(s.DeviceToken(t, user, "phone", time.Minute))}
}

// anonymousClient returns a client without a token.
func (s *testServer) anonymousClient(t *testing.T) httpClient {
	return httpClient{t: t, url: s.HTTPURL()}
}

// open sends a request, and returns the response without reading its body.
func (p httpClient) open(verb, path string, body []byte, fields ...string) *http.Response {
	p.t.Helper()
	resp, err := p.tryOpen(verb, path, body, fields...)
	must(p.t, err)
	return resp
}

func (p httpClient) tryOpen(verb, path string, body []byte, fields ...string) (*http.Response, error) {
	req, err := http.NewRequest(verb, p.url+path, bytes.NewReader(body))
	must(p.t, err)
	for field := range slices.Chunk(slices.Concat(p.headers, fields), 2) {
		req.Header.Set(field[0], field[1])
	}
	return servertest.HTTPClient.Do(req)
}

func (p httpClient) request(verb, path string, body []byte, fields ...string) servertest.Response {
	p.t.Helper()
	resp := p.open(verb, path, body, fields...)
	return servertest.ReadResponse(p.t, resp)
}

func (p httpClient) call(method, format string, args ...any) servertest.Response {
	p.t.Helper()
	return p.tryCall(method, format, args...).Want(p.t, 200, "")
}

// tryCall is like call, but accepts any status.
func (p httpClient) tryCall(method, format string, args ...any) servertest.Response {
	p.t.Helper()
	return p.request("POST", "/v1/"+method, fmt.Appendf(nil, format, args...), "Content-Type", "application/json")
}

func (s *testServer) callWithToken(t *testing.T, token, method, request string) error {
	_, err := client.Post(t.Context(), s.HTTPURL(), token, method, []byte(request))
	return err
}

// startServerLater starts a server as if some time had passed, so that a test need not wait for a timer.
func startServerLater(t *testing.T, dir string, by time.Duration, set ...string) *testServer {
	t.Helper()
	cfg := servertest.Config(t, dir, set...)
	cfg.Clock = servertest.Later(host.SystemClock(), by)
	s, err := startWithConfig(t, cfg)
	must(t, err)
	return s
}

// reverseProxy returns a proxy for the server's HTTP API, with which a test can change or drop responses.
func (s *testServer) reverseProxy(t *testing.T) *httputil.ReverseProxy {
	t.Helper()
	target, err := url.Parse(s.HTTPURL())
	must(t, err)
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Host = r.In.Host
		r.SetXForwarded()
		httpapi.LimitProxiedBody(r.Out)
	}}
}
