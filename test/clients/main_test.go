package clients

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"
)

const (
	// waitTimeout is how long a test waits for something that should happen. It is long,
	// because a dozen tests run at the same time on two busy cores. Only a failing test
	// waits that long.
	waitTimeout = 40 * time.Second
	// repository is the path of module kith, relative to this folder.
	repository = "../.."
)

// program is the path of the built server.
var program string

func TestMain(m *testing.M) {
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func run(m *testing.M) (code int, err error) {
	dir, err := os.MkdirTemp("", "kith-clients-")
	if err != nil {
		return 1, err
	}
	defer func() {
		if e := os.RemoveAll(dir); err == nil {
			err = e
		}
	}()
	if program, err = build(dir); err != nil {
		return 1, err
	}
	code = m.Run()
	return code, errors.Join(defaultServer.stop(), chromium.stop())
}

// build builds the server, unless TEST_KITH_BIN names an existing one, for example one
// built with -race. The build inherits GOFLAGS, so it shares the build cache.
func build(dir string) (string, error) {
	if path := os.Getenv("TEST_KITH_BIN"); path != "" {
		return filepath.Abs(path)
	}
	path := filepath.Join(dir, "kith")
	cmd := exec.Command("go", "build", "-o", dir, "./cmd/kith", "./cmd/kith-load")
	cmd.Dir = repository
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the server: %w\n%s", err, out)
	}
	return path, nil
}

// must ends the test if there is an error.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// timeoutContext returns a context that ends after waitTimeout.
func timeoutContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	t.Cleanup(cancel)
	return ctx
}

// condition guards state that tests wait for. The zero value is ready to use.
type condition struct {
	mu  sync.Mutex // guards now and the awaited state
	now chan struct{}
}

// change changes the state and wakes the waiting tests.
func (c *condition) change(alter func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	alter()
	if c.now != nil {
		close(c.now)
		c.now = nil
	}
}

// await waits for a predicate to become true. It returns false after waitTimeout.
func (c *condition) await(is func() bool) bool {
	deadline := time.NewTimer(waitTimeout)
	defer deadline.Stop()
	for {
		c.mu.Lock()
		if is() {
			c.mu.Unlock()
			return true
		}
		if c.now == nil {
			c.now = make(chan struct{})
		}
		changed := c.now
		c.mu.Unlock()
		select {
		case <-changed:
		case <-deadline.C:
			return false
		}
	}
}

// read calls look with the state locked.
func (c *condition) read(look func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	look()
}
