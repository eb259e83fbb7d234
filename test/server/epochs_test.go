package server_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// syncState is what a device keeps of a sync response.
type syncState struct {
	Token, Epoch  string
	PreviousEpoch string `json:"previous_epoch"`
}

func (s *testServer) syncAs(t *testing.T, user, token string) (got syncState) {
	t.Helper()
	s.MustCall(t, user, "Dialogs.Sync", fmt.Sprintf(`{"token":%q}`, token), &got)
	return got
}

// copyDataDir copies a stopped server's data directory. A server that starts on the copy counts as restored.
func copyDataDir(t *testing.T, dir string) string {
	t.Helper()
	copied := filepath.Join(t.TempDir(), "data")
	must(t, os.CopyFS(copied, os.DirFS(dir)))
	must(t, filepath.WalkDir(copied, func(path string, _ os.DirEntry, _ error) error { return os.Chmod(path, 0o700) }))
	return copied
}

// restartWithCopy restarts a single server, and returns a copy of its data directory from in between.
func (s *testServer) restartWithCopy(t *testing.T) (again *testServer, copied string) {
	t.Helper()
	s.AwaitSettled()
	s.Close(t)
	copied = copyDataDir(t, s.Dir)
	return startServer(t, s.Dir), copied
}

func (s *testServer) createClub(t *testing.T) json.Number {
	t.Helper()
	var created struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "ann", "Groups.Create", `{"name":"Club"}`, &created)
	return created.ID
}

// wantLost checks that a reaction in the given epoch is rejected with message_lost, or else succeeds.
func (s *testServer) wantLost(t *testing.T, user string, chat any, seq uint64, epoch string, lost bool) {
	t.Helper()
	_, err := s.Call(user, "Reactions.React", fmt.Sprintf(`{"conversation_id":%v,"seq":%d,"emoji":["👍"],"epoch":%q}`, chat, seq, epoch))
	if lost != (err != nil) || lost && !strings.Contains(err.Error(), "was lost") {
		t.Errorf("a reaction to seq %d in the epoch %q: got %v, want lost = %t", seq, epoch, err, lost)
	}
}

func TestEpochs_CommandsFollowTheirMessages(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	chat := s.createClub(t)
	direct := s.OpenDirect(t)
	poll := func() uint64 {
		var sent struct{ Seq uint64 }
		s.MustCall(t, "ann", "Polls.Create", fmt.Sprintf(`{"conversation_id":%s,"question":"?","options":["a","b"]}`, chat), &sent)
		return sent.Seq
	}
	kept := map[bool]uint64{false: s.SendText(t, "ann", chat, "kept"), true: poll()}
	keptDirect := s.SendText(t, "bob", direct, "kept")
	s, backup := s.restartWithCopy(t)
	lost := map[bool]uint64{false: s.SendText(t, "ann", chat, "lost"), true: poll()}
	lostDirect := s.SendText(t, "bob", direct, "lost")
	before := s.syncAs(t, "ann", "")
	s.Close(t)

	s = startServer(t, backup)
	if s.SendText(t, "ann", chat, "new") != lost[false] || poll() != lost[true] || s.SendText(t, "bob", direct, "new") != lostDirect {
		t.Fatal("the restored server did not reuse the seqs")
	}
	call := func(method string, id json.Number, fields string, args ...any) (string, error) {
		return s.Call("ann", method, fmt.Sprintf(`{"conversation_id":%s,"epoch":%q,%s}`, id, before.Epoch, fmt.Sprintf(fields, args...)))
	}
	for _, c := range []struct{ method, fields string }{
		{"Reactions.React", `"seq":%d,"emoji":["👍"]`},
		{"Messages.Edit", `"seq":%d,"content":{"text":{"text":"edited"}}`},
		{"Messages.Forward", `"seqs":[%d],"to_conversation_id":` + direct.String()},
		{"Pins.Pin", `"seq":%d`},
		{"Polls.Vote", `"seq":%d,"options":[1]`},
		{"Reminders.Set", `"seq":%d,"at":1`},
		{"Threads.Open", `"seq":%d`},
		{"Messages.Revoke", `"seq":%d`},
	} {
		isPoll := c.method == "Polls.Vote"
		_, err := call(c.method, chat, c.fields, lost[isPoll])
		servertest.WantError(t, c.method+" of a lost message", err, "was lost when the server was restored")
		if _, err := call(c.method, chat, c.fields, kept[isPoll]); err != nil {
			t.Errorf("%s of a message from the backup: %v", c.method, err)
		}
	}
	_, err := call("Reports.Send", direct, `"seq":%d,"reason":"SPAM"`, lostDirect)
	servertest.WantError(t, "a report of a lost message", err, "was lost")
	_, err = call("Reports.Send", direct, `"seq":%d,"reason":"SPAM"`, keptDirect)
	must(t, err)

	_, err = call("Messages.Send", direct, `"content":{"text":{"text":"reply"}},"reply":{"seq":%d},"last_seen_seq":%[1]d`, lostDirect)
	must(t, err)
	marked, err := call("Receipts.MarkRead", direct, `"seq":%d`, lostDirect)
	must(t, err)
	wantContains(t, "the read marker", marked, fmt.Sprintf(`"seq":%d`, keptDirect), `"unread":1`)
	_, err = call("Messages.Delete", direct, `"seqs":[%d,%d]`, keptDirect, lostDirect)
	must(t, err)
	_, err = call("Messages.ClearHistory", direct, `"through":%d`, lostDirect)
	must(t, err)
	history, err := s.Call("ann", "Messages.History", fmt.Sprintf(`{"conversation_id":%s}`, direct))
	must(t, err)
	wantContains(t, "the history", history, `"new"`, `"reply"`)
	if strings.Contains(history, "reply_to") || strings.Contains(history, `"kept"`) {
		t.Errorf("the history has a quote, or the message that was deleted: %s", history)
	}

	after := s.syncAs(t, "ann", before.Token)
	if after.PreviousEpoch != before.Epoch || after.Epoch == before.Epoch {
		t.Errorf("the sync after the restore returned %+v; the epoch was %q", after, before.Epoch)
	}
	s.wantLost(t, "ann", chat, lost[false], after.Epoch, false)
	s.wantLost(t, "ann", chat, lost[false], "", false)
	_, err = s.Call("ann", "Pins.Pin", fmt.Sprintf(`{"conversation_id":%s,"seq":2,"epoch":"what?"}`, chat))
	servertest.WantError(t, "a malformed epoch", err, "must be a value from Dialogs.Sync")
	for _, seq := range []uint64{kept[false], lost[false]} { // A non-member must not learn the length of the log.
		_, err = s.Call("eve", "Pins.Pin", fmt.Sprintf(`{"conversation_id":%s,"seq":%d,"epoch":%q}`, chat, seq, before.Epoch))
		servertest.WantError(t, "a non-member's command", err, "the chat does not exist")
	}
}

func TestEpochs_RetryMayChangeEpoch(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	chat := s.OpenDirect(t)
	replies := map[string]bool{}
	for _, epoch := range []string{"", s.syncAs(t, "ann", "").Epoch, "0"} {
		reply, err := s.Call("ann", "Messages.Send",
			fmt.Sprintf(`{"conversation_id":%s,"request_id":"one","content":{"text":{"text":"hi"}},"epoch":%q}`, chat, epoch))
		must(t, err)
		replies[reply] = true
	}
	if len(replies) != 1 {
		t.Errorf("the retries returned %v, want one reply", replies)
	}
}

func TestEpochs_SeveralRestores(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	chat := s.OpenDirect(t)
	first := s.SendText(t, "ann", chat, "first")
	s, early := s.restartWithCopy(t)
	second := s.SendText(t, "ann", chat, "second")
	s, late := s.restartWithCopy(t)
	original := s.syncAs(t, "bob", "").Epoch
	s.Close(t)

	s = startServer(t, early)
	s.SendText(t, "ann", chat, "instead of the second")
	abandoned := s.syncAs(t, "bob", "").Epoch
	s, onBranch := s.restartWithCopy(t)
	s.Close(t)

	s = startServer(t, late) // It has never heard of the abandoned epoch.
	s.wantLost(t, "bob", chat, first, abandoned, false)
	s.wantLost(t, "bob", chat, second, abandoned, true)
	s.wantLost(t, "bob", chat, second, original, false)
	s.Close(t)

	s = startServer(t, onBranch) // It is two restores away from the original.
	s.wantLost(t, "bob", chat, first, original, false)
	s.wantLost(t, "bob", chat, second, original, true)
	s.wantLost(t, "bob", chat, second, abandoned, false)
}

func TestEpochs_ClusterRecordsRestore(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	chat := s.OpenDirect(t)
	kept := s.SendText(t, "ann", chat, "kept")
	s, backup := s.restartWithCopy(t)
	lost := s.SendText(t, "ann", chat, "lost")
	epoch := s.syncAs(t, "bob", "").Epoch
	s.Close(t)

	a := startNode(t, backup, "a")
	b, c := a.addTwoNodes(t)
	a.SendText(t, "ann", chat, "new")
	b.makeLeader(t)
	c.wantLost(t, "bob", chat, kept, epoch, false)
	c.wantLost(t, "bob", chat, lost, epoch, true)
	if got, want := c.syncAs(t, "bob", "").Epoch, a.syncAs(t, "bob", "").Epoch; got != want {
		t.Errorf("two nodes have the epochs %q and %q", got, want)
	}
}

// The restore point is the end of the log, not the checkpoint.
func TestEpochs_MessagesFromLogSurvive(t *testing.T) {
	t.Parallel()
	settings := []string{"backup.dir=" + t.TempDir()}
	s := startServer(t, t.TempDir(), settings...)
	chat := s.OpenDirect(t)
	s.awaitSafe(t)
	logged := s.SendText(t, "ann", chat, "logged")
	s.awaitSafe(t)
	data, _ := restoreFrom(t, cli.RestoreCmd{}, settings, s)
	lost := s.SendText(t, "ann", chat, "lost")
	epoch := s.syncAs(t, "bob", "").Epoch
	s.Close(t)

	s = startServer(t, data)
	s.SendText(t, "ann", chat, "new")
	s.wantLost(t, "bob", chat, logged, epoch, false)
	s.wantLost(t, "bob", chat, lost, epoch, true)
}
