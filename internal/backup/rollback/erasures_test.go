package rollback

import (
	"log/slog"
	"strings"
	"testing"
)

func TestReapplyErasures_LogsReasonAndKeepsWaiting(t *testing.T) {
	var logged strings.Builder
	looks := 0
	waitUntilIdle(func() bool {
		looks++
		return looks == 3
	}, 0, slog.New(slog.NewTextHandler(&logged, nil)))
	if looks != 3 || !strings.Contains(logged.String(), "startup is blocked") {
		t.Errorf("it has looked %d times and logged %q, want 3 times and a reason", looks, &logged)
	}
}
