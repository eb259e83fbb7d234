package server

import (
	"testing"
	"time"
)

// waitTimeout is how long a test waits for an expected event.
const waitTimeout = 30 * time.Second

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
