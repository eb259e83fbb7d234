package adminapi

import (
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// While the server is down, any local user can listen on its port, so the operator's client must not trust the port.
func TestOperatorClient_DoesNotTrustPort(t *testing.T) {
	sockets := []string{""}
	if os.Getuid() == 0 {
		sockets = append(sockets, socketOfNobody(t))
	}
	for _, socket := range sockets {
		port := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.ContentLength != 0 || strings.Contains(r.URL.Path, "backup") {
				t.Errorf("the port has got %s with %d bytes", r.URL, r.ContentLength)
			}
			w.Header().Set(socketHeader, socket)
		}))
		defer port.Close()
		if resp, err := OperatorClient("").Do(internalRequest(t, "POST", port.URL+"/admin/backup")); err == nil {
			t.Errorf("with the socket %q the answer is %s, want an error", socket, resp.Status)
		}
		if socket == "" {
			continue
		}
		if resp, body := doBy(t, OperatorClient(filepath.Dir(socket)), internalRequest(t, "POST", port.URL+"/admin/backup")); resp.StatusCode != 200 {
			t.Errorf("the owner of the data folder answers %s %s, want 200", resp.Status, body)
		}
	}
}

// socketOfNobody returns the path of a Unix socket on which the system user "nobody" accepts all requests. That user
// also owns the socket's directory.
func socketOfNobody(t *testing.T) string {
	const nobody = 65534
	path := filepath.Join(t.TempDir(), "s")
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err = errors.Join(err, syscall.Bind(fd, &syscall.SockaddrUnix{Name: path}), os.Chown(filepath.Dir(path), nobody, nobody)); err != nil {
		t.Fatal(err)
	}
	listens := make(chan error)
	// The kernel records the user ID of the thread that calls listen. The locked thread exits with the goroutine.
	go func() {
		runtime.LockOSThread()
		// An error here makes the test fail later.
		_, _, _ = syscall.RawSyscall(syscall.SYS_SETRESUID, nobody, nobody, nobody)
		listens <- syscall.Listen(fd, 1)
	}()
	file := os.NewFile(uintptr(fd), path)
	err = <-listens
	ln, notListener := net.FileListener(file)
	if err = errors.Join(err, notListener, file.Close()); err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: ln, Config: &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}}
	server.Start()
	t.Cleanup(server.Close)
	return path
}

func TestOperatorClient_CannotBeRedirected(t *testing.T) {
	server := serveInternal(t, InternalDeps{Log: slog.New(slog.DiscardHandler)})
	socket, err := socketAt(t.Context(), strings.TrimPrefix(server, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	port := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set(socketHeader, socket) }))
	defer port.Close()
	for url, want := range map[string]int{server: http.StatusOK, port.URL: http.StatusForbidden} {
		if resp, body := doBy(t, OperatorClient(""), internalRequest(t, "POST", url+"/admin/backup")); resp.StatusCode != want {
			t.Errorf("%s: %s %s, want %d", url, resp.Status, body, want)
		}
	}
}
