// Package objectstest runs a real S3 server for tests: versitygw, at the version pinned in test/s3/go.mod.
// The first use builds the server, which takes several minutes; later uses hit the Go build cache.
package objectstest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"kith.example/storage/objects"
)

const (
	// Secret is every test server's secret key. It is exported so that tests can check for leaks.
	Secret = "secret-key-of-the-test"
	// startTimeout is long enough for a machine that runs many tests at once.
	startTimeout = time.Minute
)

// Server is an S3 server on a loopback address, with one empty bucket. It stops when the test ends.
type Server struct {
	Config objects.S3Config
	// Dir is the bucket's directory. Each object is stored in a file named after its key.
	Dir string

	t       testing.TB
	root    string
	options []string      // of the posix backend
	process *os.Process   // nil while the server is stopped
	ended   chan struct{} // closed when the process exits
}

// S3 starts a server and returns the settings for it.
func S3(t testing.TB) objects.S3Config {
	t.Helper()
	return NewServer(t).Config
}

// NewServer starts a server. Under -short it skips the test, because the first use builds the server.
func NewServer(t testing.TB) *Server {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: needs the S3 server")
	}
	root := t.TempDir()
	s := &Server{t: t, root: root, Dir: filepath.Join(root, "buckets", "kith")}
	// Use a random loopback IP, so that no other test can take the port while the server is stopped.
	free, err := net.Listen("tcp", fmt.Sprintf("127.%d.%d.%d:0", 128+rand.IntN(127), rand.IntN(256), 1+rand.IntN(254)))
	s.must(err)
	s.must(free.Close())
	s.Config = objects.S3Config{URL: "http://" + free.Addr().String(), Bucket: "kith", AccessKey: "kith-test", SecretKeyFile: filepath.Join(root, "secret")}
	s.must(os.WriteFile(s.Config.SecretKeyFile, []byte(Secret+"\n"), 0o600))
	s.must(os.MkdirAll(s.Dir, 0o700))
	s.must(os.Mkdir(filepath.Join(root, "attributes"), 0o700))
	t.Cleanup(s.Stop)
	s.Start()
	return s
}

// Start restarts a stopped server with the same address and objects.
func (s *Server) Start() {
	s.t.Helper()
	if s.process != nil {
		return
	}
	path, err := program()
	s.must(err)
	address := strings.TrimPrefix(s.Config.URL, "http://")
	// --sidecar avoids extended attributes, which some file systems lack.
	cmd := exec.Command(path, "--quiet", "--keep-alive", "--port", address, "--access", s.Config.AccessKey, "--secret", Secret,
		"posix", "--sidecar", filepath.Join(s.root, "attributes"))
	cmd.Args = slices.Concat(cmd.Args, s.options, []string{filepath.Dir(s.Dir)})
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	s.must(cmd.Start())
	ended := make(chan struct{})
	s.process = cmd.Process
	s.ended = ended
	go func() { // Exits with the process.
		_ = cmd.Wait() // The process is always killed, so an error is expected.
		close(ended)
	}()
	for late := time.After(startTimeout); ; {
		if conn, err := net.Dial("tcp", address); err == nil {
			s.must(conn.Close())
			return
		}
		select {
		case <-ended:
			s.t.Fatalf("the S3 server exited:\n%s", &output)
		case <-late:
			s.t.Fatalf("the S3 server did not start listening within %v", startTimeout)
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// Stop kills the server, so that connections are refused.
func (s *Server) Stop() {
	if s.process != nil {
		_ = s.process.Kill() // The process may already have exited.
		<-s.ended
		s.process = nil
	}
}

// Freeze suspends the server until thaw is called. Connections still succeed, but requests get no
// response.
func (s *Server) Freeze() (thaw func()) {
	s.t.Helper()
	s.must(s.process.Signal(syscall.SIGSTOP))
	var status syscall.WaitStatus
	_, err := syscall.Wait4(s.process.Pid, &status, syscall.WUNTRACED, nil)
	s.must(err)
	return func() { s.must(s.process.Signal(syscall.SIGCONT)) }
}

func (s *Server) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("S3 server: %v", err)
	}
}

// Capture the working directory and environment before any test can change them.
var (
	startDir, _ = os.Getwd() // On error, commands run in the current directory.
	startEnv    = os.Environ()
)

// program builds the server, or finds it in the cache.
var program = sync.OnceValues(func() (string, error) {
	root, err := output(startDir, "go", "list", "-m", "-f", "{{.Dir}}")
	if err != nil {
		return "", err
	}
	return output(root, filepath.Join(root, "internal/tools/scripts/s3"))
})

func output(dir, name string, args ...string) (string, error) {
	var complaints bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Dir = dir
	cmd.Env = startEnv
	cmd.Stderr = &complaints
	text, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &complaints)
	}
	return strings.TrimSpace(string(text)), nil
}
