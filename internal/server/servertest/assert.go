package servertest

import (
	"os"
	"strings"
	"testing"
	"time"
)

// Timeout limits every wait for something that should happen. It is long enough for an overloaded machine.
const Timeout = time.Minute

// PollInterval is the pause between two checks of a condition.
const PollInterval = 10 * time.Millisecond

// Eventually waits until a condition holds, and fails the test after Timeout.
func Eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	// Checks become rarer as the wait grows, because some of them are expensive.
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
		t.Fatal("nothing arrives")
	}
	return got
}

// WantError checks that err contains some advice.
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
