package servertest

import (
	"os"
	"strings"
	"testing"
	"time"
)

// Timeout is how long tests wait for an expected event. It is long enough for an overloaded machine.
const Timeout = time.Minute

// PollInterval is the initial delay between checks of a condition.
const PollInterval = 10 * time.Millisecond

// Eventually waits until a condition holds, and fails the test after Timeout.
func Eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	// Back off over time, because some checks are expensive.
	for start := time.Now(); !is(); time.Sleep(min(PollInterval+time.Since(start)/8, 10*PollInterval)) {
		if time.Since(start) > Timeout {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// Receive returns the next value of a channel, and fails the test after Timeout.
func Receive[T any](t *testing.T, from chan T) (got T) {
	t.Helper()
	select {
	case got = <-from:
	case <-time.After(Timeout):
		t.Fatal("timed out waiting to receive")
	}
	return got
}

// WantError fails the test unless err's message contains advice.
func WantError(t *testing.T, what string, err error, advice string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), advice) {
		t.Errorf("%s: %v; want an error with %q", what, err, advice)
	}
}

// ReadFile returns the contents of a file.
func ReadFile(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return text
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
