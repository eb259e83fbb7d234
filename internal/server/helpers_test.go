package server

import (
	"testing"
	"time"
)

// patience is how long a test waits for anything that ought to happen.
const patience = 30 * time.Second

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
