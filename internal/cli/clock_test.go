package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/internal/server/servertest"
)

// The system clock has jumped a year ahead since the last commit, but the monotonic clock has not. Users keep their
// access, and an operator can accept the new time without a restart.
func TestClock_AcceptWorksWithoutRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startServer(t, dir).Close(t)
	db := servertest.OpenStore(t, dir)
	view := db.Snapshot()
	revision, last, err := entity.ReadRevision(view)
	must(t, err)
	must(t, view.Close())
	// Backdate the last commit within the same boot, so that the server detects a clock jump.
	last.At = last.At.AddDate(-1, 0, 0)
	last.Synced = true
	must(t, db.Commit([]entity.Write{entity.RevisionRow(revision, last)}))
	must(t, db.Close())

	s := startServer(t, dir)
	clock := func(run func(*bytes.Buffer) error) (c adminapi.Clock) {
		t.Helper()
		var out bytes.Buffer
		must(t, run(&out))
		must(t, json.Unmarshal(out.Bytes(), &c))
		return c
	}
	show := func(out *bytes.Buffer) error {
		return (&ClockShowCmd{AdminFlags: s.adminFlags(), JSON: true}).Execute(out)
	}
	if c := clock(show); c.Followed || c.Machine.Sub(c.Time) < 300*24*time.Hour {
		t.Errorf("the clock is believed: %+v", c)
	}
	var opened struct {
		ConversationID uint64 `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Directs.Open", `{"user_id":"bob","request_id":"1"}`, &opened)
	if opened.ConversationID == 0 {
		t.Error("nothing was opened")
	}
	accept := func(out *bytes.Buffer) error {
		return (&ClockAcceptCmd{AdminFlags: s.adminFlags(), JSON: true}).Execute(out)
	}
	if c := clock(accept); !c.Followed || c.Machine.Sub(c.Time).Abs() > time.Minute {
		t.Errorf("the clock is not believed: %+v", c)
	}
	var text bytes.Buffer
	must(t, (&ClockShowCmd{AdminFlags: s.adminFlags()}).Execute(&text))
	if !strings.HasSuffix(text.String(), "; in use\n") {
		t.Errorf("it prints %s", text.String())
	}
}
