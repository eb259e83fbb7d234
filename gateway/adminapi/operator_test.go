package adminapi

import (
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// internalPages lists one page of each type, with the clients that may read it over TCP.
var internalPages = []struct{ verb, path, who string }{
	{"GET", "/healthz", "all"},
	{"GET", "/readyz", "all"},
	{"GET", "/version", "all"},
	{"GET", "/metrics", "scraper"},
	{"GET", "/debug/pprof/", ""},
	{"GET", "/debug/pprof/cmdline", ""},
	{"GET", "/debug/pprof/heap", ""},
	{"GET", "/admin/deadletters", ""},
	{"POST", "/admin/deadletters/replay", ""},
	{"POST", "/admin/backup", ""},
}

// internalRequest returns a request for a page. Its body is valid for every action.
func internalRequest(t *testing.T, verb, url string, headers ...string) *http.Request {
	t.Helper()
	r, err := http.NewRequest(verb, url, strings.NewReader(`{"dir":"new"}`))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if name == "Host" {
			r.Host = value
			continue
		}
		r.Header.Set(name, value)
	}
	return r
}

func TestOperator_NeedsSocketOrToken(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	token := strings.Repeat("t", 32)
	if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	url := serveInternal(t, InternalDeps{Log: slog.New(slog.DiscardHandler), MetricsTokenFile: file})
	closed := startInternal(t, &syncBuffer{}) // This server has no metrics token.
	for _, p := range internalPages {
		for _, c := range []struct {
			who, url, token string
			may             bool
		}{
			{"a client without a token", url, "", p.who == "all"},
			{"a client with the token for metrics", url, token, p.who != ""},
			{"a client with a wrong token", url, token + "t", p.who == "all"},
			{"a client with a token that was never configured", closed, "", p.who == "all"},
		} {
			resp, body := do(t, internalRequest(t, p.verb, c.url+p.path, "Authorization: Bearer "+c.token))
			if got := resp.StatusCode == 200; got != c.may {
				t.Errorf("%s requests %s: status %d, want may = %v: %.200s", c.who, p.path, resp.StatusCode, c.may, body)
			}
		}
		if resp, body := doBy(t, OperatorClient(""), internalRequest(t, p.verb, url+p.path)); resp.StatusCode != 200 {
			t.Errorf("the operator requests %s: status %d: %.200s", p.path, resp.StatusCode, body)
		}
	}
}

// A web page in the operator's browser can reach the TCP address, and through a tunnel
// also the socket. All of its requests must be refused.
func TestOperator_RejectsCrossSiteRequests(t *testing.T) {
	url := serveInternal(t, InternalDeps{Log: slog.New(slog.DiscardHandler), Names: []string{"Kith"}})
	for _, p := range internalPages {
		for _, c := range []struct {
			name, header string
			may          bool
		}{
			{"a page of another website", "Origin: https://evil.example", false},
			{"a page without an origin", "Origin: null", false},
			{"a foreign domain that leads to this machine", "Host: evil.example:8002", false},
			{"an image in a page of another website", "Sec-Fetch-Site: cross-site", false},
			{"a page of another server on this machine", "Sec-Fetch-Site: same-site", false},
			{"a person who types the address", "Sec-Fetch-Site: none", true},
			{"a program that uses localhost", "Host: LOCALHOST:8002", true},
			{"a program that uses an IP address", "Host: [::1]:8002", true},
			{"a program that uses a configured name", "Host: kith:8002", true},
		} {
			resp, body := doBy(t, OperatorClient(""), internalRequest(t, p.verb, url+p.path, c.header))
			if got := resp.StatusCode == 200; got != c.may || !got && resp.StatusCode != 403 {
				t.Errorf("%s requests %s: status %d, want may = %v: %.200s", c.name, p.path, resp.StatusCode, c.may, body)
			}
		}
	}
	resp, _ := doBy(t, OperatorClient(""), internalRequest(t, "POST", url+"/admin/backup", "Content-Type: text/plain"))
	if resp.StatusCode != 415 {
		t.Errorf("a form: status %d, want 415", resp.StatusCode)
	}
}

func TestOperator_SocketChecksUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can send requests as another user")
	}
	curl, err := exec.LookPath("curl")
	if err != nil {
		t.Skip("there is no curl")
	}
	dir, err := os.MkdirTemp("", "kith-operator-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) }) // Removing temporary files is best effort.
	socket := filepath.Join(dir, "operator.sock")
	serveInternal(t, InternalDeps{Log: slog.New(slog.DiscardHandler), Socket: socket})
	// Open the file permissions, so that only the check of the peer's user ID protects the socket.
	for _, path := range []string{dir, socket} {
		if err := os.Chmod(path, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	for uid, want := range map[uint32]bool{0: true, 65534: false} {
		cmd := exec.Command(curl, "-sS", "--unix-socket", socket, "http://localhost/admin/deadletters")
		cmd.Dir = "/"
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
		out, err := cmd.CombinedOutput()
		if got := err == nil && strings.Contains(string(out), `"letters"`); got != want {
			t.Errorf("user %d: %v, %s; want served = %v", uid, err, out, want)
		}
	}
}

func TestOperator_ReplacesStaleSocket(t *testing.T) {
	// This path exceeds the maximum length of a Unix socket address.
	dir := filepath.Join(t.TempDir(), strings.Repeat("d", 120))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "operator.sock")
	first, err := ListenOperator(path)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ListenOperator(path); err == nil || !strings.Contains(err.Error(), "another server is listening") {
		t.Errorf("a second server: %v", err)
	}
	// Leave the socket file behind, as a killed process does.
	if err := first.(operatorSocket).UnixListener.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := ListenOperator(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Close(); err != nil {
		t.Error(err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ListenOperator(path); err == nil || !strings.Contains(err.Error(), "not a socket") {
		t.Errorf("at the path of a file: %v", err)
	}
}
