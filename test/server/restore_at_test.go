package server_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/internal/backup"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// A restoreFixture is a server with continuous backup, and a group of ann's with an invite link.
type restoreFixture struct {
	*testServer
	settings []string
	in       string // the field that names the group
	link     string // the field that names its link
}

func newRestoreFixture(t *testing.T) *restoreFixture {
	t.Helper()
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	f := &restoreFixture{settings: []string{"backup.dir=" + t.TempDir(), builtInAccounts}}
	f.testServer = startServer(t, t.TempDir(), f.settings...)
	var group struct {
		ID json.Number `json:"conversation_id"`
	}
	f.MustCall(t, "ann", "Groups.Create", `{"name":"Paddlers"}`, &group)
	f.in = `"conversation_id":` + group.ID.String()
	var created struct{ Link struct{ Token string } }
	f.MustCall(t, "ann", "Groups.CreateLink", "{"+f.in+"}", &created)
	f.link = `,"link":"` + created.Link.Token + `"`
	f.awaitBackups(t, 1)
	return f
}

// try calls a method of the group. fields is empty, or starts with a comma.
func (f *restoreFixture) try(user, method, fields string) error {
	_, err := f.Call(user, method, "{"+f.in+fields+"}")
	return err
}

func (f *restoreFixture) tryToWrite(user string) error {
	return f.try(user, "Messages.Send", `,"content":{"text":{"text":"hello"}}`)
}

// mark returns a time that is after all commits so far, and before all later ones.
func (f *restoreFixture) mark(t *testing.T) time.Time {
	t.Helper()
	at := f.Host.Now()
	servertest.Eventually(t, "the clock has advanced", func() bool { return f.Host.Now().UnixMilli() > at.UnixMilli() })
	return at
}

// restore replaces the server with one that is restored to a time.
func (f *restoreFixture) restore(t *testing.T, at time.Time) {
	t.Helper()
	f.awaitSafe(t)
	f.Close(t)
	data, _ := restoreFrom(t, cli.RestoreCmd{At: backup.FormatTime(at)}, f.settings, f.testServer)
	f.testServer = startServer(t, data, f.settings...)
}

func (f *restoreFixture) signIn(t *testing.T, device, password string, signUp bool) servertest.Response {
	t.Helper()
	return f.Post(t, "SignIn.Finish", fmt.Sprintf(`{"installation":{"secret":"the secret of the device %s"},"request_id":%q,"sign_up":%t,
		"proof":{"name":"gardener","answer":%q}}`, device, device+password, signUp, password))
}

func TestRestoreAt_SanctionsUsersWhoJoinedLater(t *testing.T) {
	f := newRestoreFixture(t)
	at := f.mark(t)
	for _, user := range []string{"banned", "restricted", "muted", "forgiven"} {
		must(t, f.try(user, "Groups.Join", f.link))
	}
	must(t, f.try("ann", "Groups.Remove", `,"user_id":"banned"`))
	must(t, f.try("ann", "Groups.Restrict", `,"user_id":"restricted","denies":["SEND"]`))
	must(t, f.try("ann", "Groups.CreateRole", `,"name":"Muted","denies":["SEND"]`))
	must(t, f.try("ann", "Groups.AssignRoles", `,"user_id":"muted","give":[1]`))
	must(t, f.try("ann", "Groups.AssignRoles", `,"user_id":"forgiven","give":[1]`))
	must(t, f.try("ann", "Groups.AssignRoles", `,"user_id":"forgiven","take":[1]`))
	f.restore(t, at)

	if f.try("banned", "Groups.Join", f.link) == nil {
		t.Error("the banned user can join again")
	}
	for user, mayWrite := range map[string]bool{"restricted": false, "muted": false, "forgiven": true} {
		must(t, f.try(user, "Groups.Join", f.link))
		if err := f.tryToWrite(user); (err == nil) != mayWrite {
			t.Errorf("%s writes: %v, want allowed = %t", user, err, mayWrite)
		}
	}
	f.erase(t, "banned")
	if bans, err := f.Call("ann", "Groups.Bans", "{"+f.in+"}"); strings.Contains(bans, "banned") || err != nil {
		t.Errorf("after the erasure, the bans are %s (%v)", bans, err)
	}
	f.Close(t)
	must(t, (&cli.VerifyCmd{Dir: f.Dir}).Execute(io.Discard, io.Discard))
}

func TestRestoreAt_RepeatsExitsAndReturns(t *testing.T) {
	f := newRestoreFixture(t)
	for _, user := range []string{"returns", "leaves", "bystander"} {
		must(t, f.try(user, "Groups.Join", f.link))
	}
	at := f.mark(t)
	must(t, f.try("returns", "Groups.Leave", ""))
	must(t, f.try("returns", "Groups.Join", f.link))
	must(t, f.try("leaves", "Groups.Leave", ""))
	must(t, f.try("successor", "Groups.Join", f.link))
	must(t, f.try("ann", "Groups.SetRole", `,"user_id":"successor","role":"OWNER"`))
	must(t, f.try("ann", "Groups.Leave", ""))
	f.restore(t, at)

	must(t, f.tryToWrite("returns"))
	if f.tryToWrite("leaves") == nil {
		t.Error("the user who left is back in the group")
	}
	if err := f.try("ann", "Groups.SetRole", `,"user_id":"bystander","role":"ADMIN"`); err != nil {
		t.Errorf("the owner, whose successor is lost, no longer owns the group: %v", err)
	}
}

func TestRestoreAt_DoesNotReuseIDsOfScheduledMessages(t *testing.T) {
	f := newRestoreFixture(t)
	schedule := func() string {
		var scheduled struct{ ID json.Number }
		f.MustCall(t, "ann", "Timers.Schedule", fmt.Sprintf(`{%s,"content":{"text":{"text":"later"}},"at":%d}`, f.in, time.Now().Add(time.Hour).UnixMilli()), &scheduled)
		return `,"id":` + scheduled.ID.String()
	}
	at := f.mark(t)
	lost := schedule()
	f.restore(t, at)

	kept := schedule()
	if f.try("ann", "Timers.CancelScheduled", lost) == nil {
		t.Error("a command for the lost message has canceled the new one")
	}
	must(t, f.try("ann", "Timers.CancelScheduled", kept))
}

func TestRestoreAt_LaterDeviceKeepsItsData(t *testing.T) {
	f := newRestoreFixture(t)
	laptop := bearer(f.signIn(t, "laptop", "correct horse", true).Field("access_token"))
	at := f.mark(t)
	stolen := f.signIn(t, "stolen", "correct horse", false)
	phone := f.signIn(t, "phone", "correct horse", false)
	claims, err := base64.RawURLEncoding.DecodeString(strings.Split(stolen.Field("access_token"), ".")[1])
	must(t, err)
	f.Post(t, "Devices.SignOut", fmt.Sprintf(`{"device_id":%q}`, servertest.Response{Text: string(claims)}.Field("device")), laptop...).Want(t, 200, "")
	f.restore(t, at)

	refresh := func(device string, session servertest.Response) servertest.Response {
		return f.Post(t, "SignIn.Refresh", fmt.Sprintf(`{"installation":{"secret":"the secret of the device %s"},"request_id":"r","refresh_token":%q}`,
			device, session.Field("refresh_token")))
	}
	refresh("phone", phone).Want(t, 401, "sign_in_required")
	refresh("stolen", stolen).Want(t, 401, "device_signed_out")
}

func TestRestoreAt_RepeatsRevocationsOfLaterRestore(t *testing.T) {
	f := newRestoreFixture(t)
	f.signIn(t, "laptop", "correct horse", true).Want(t, 200, "access_token")
	must(t, f.try("cat", "Groups.Join", f.link))
	chat := f.OpenDirect(t)
	pin := f.SendText(t, "ann", chat, "my card PIN is 9921")
	early := f.mark(t)
	first := f.SendText(t, "ann", chat, "in the first history")
	late := f.mark(t)
	f.restore(t, early)

	f.awaitBackups(t, 2)
	second := f.SendText(t, "ann", chat, "in the second history")
	for _, seq := range []uint64{pin, second} {
		f.MustCall(t, "ann", "Messages.Revoke", fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, chat, seq), &struct{}{})
	}
	must(t, f.try("ann", "Groups.Remove", `,"user_id":"cat"`))
	laptop := bearer(f.signIn(t, "tablet", "correct horse", false).Field("access_token"))
	f.Post(t, "Credentials.SetPassword", `{"password":"a different battery staple"}`, laptop...).Want(t, 200, "")
	f.awaitSafe(t)
	f.Close(t)

	original := f.testServer
	for at, want := range map[time.Time]map[uint64]string{early: {pin: ""}, late: {first: "in the first history"}} {
		data, _ := restoreFrom(t, cli.RestoreCmd{At: backup.FormatTime(at)}, f.settings, original)
		wantSessionsKept(t, data, false)
		f.testServer = startServer(t, data, builtInAccounts)
		for seq, text := range want {
			if got := f.History(t, chat)[seq]; got != text {
				t.Errorf("message %d is %q, want %q", seq, got, text)
			}
		}
		if f.try("cat", "Groups.Join", f.link) == nil {
			t.Error("the banned user is back in the group")
		}
		f.signIn(t, "other", "correct horse", false).WantNot(t, "access_token")
	}
}

func TestRestore_FailsClosedIfLogEndedLongAgo(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	settings := []string{"backup.dir=" + t.TempDir()}
	s := startServerLater(t, t.TempDir(), -time.Hour, settings...)
	s.OpenDirect(t)
	s.awaitSafe(t)
	s.Close(t)
	data, said := restoreFrom(t, cli.RestoreCmd{}, settings, s)
	wantContains(t, "the output", said, "the server may have run since")
	wantSessionsKept(t, data, false)

	s = startServer(t, s.Dir, settings...)
	repo, err := s.Config.Backups()
	must(t, err)
	s.awaitBackups(t, 1)
	checkpoint := s.Console.Backups().Backups[0]
	servertest.Eventually(t, "the idle server has stored a heartbeat", func() bool {
		at, _, err := repo.LogOf(checkpoint).LastHeartbeat(t.Context(), checkpoint)
		return err == nil && time.Since(at) < time.Minute
	})
	data, _ = restoreFrom(t, cli.RestoreCmd{}, settings, s)
	wantSessionsKept(t, data, true)
}

func TestRestore_FailsClosedIfLastSegmentIsDeleted(t *testing.T) {
	f := newRestoreFixture(t)
	f.awaitSafe(t)
	must(t, f.tryToWrite("ann"))
	f.awaitSafe(t)
	f.Close(t)
	logs := filepath.Join(f.Config.Backup.Dir, backup.LogDir, "*")
	heartbeats := func() string {
		names, _ := filepath.Glob(filepath.Join(logs, "heartbeats", "0", "*"))
		return strings.Join(names, " ")
	}
	before := heartbeats()
	s := startServer(t, f.Dir, f.settings...)
	servertest.Eventually(t, "the server has stored a heartbeat", func() bool { return heartbeats() != before })
	s.Close(t)
	segments, _ := filepath.Glob(filepath.Join(logs, "0", "*"))
	for _, segment := range segments[:len(segments)-1] { // The oldest is last.
		must(t, os.Remove(segment))
	}

	data, said := restoreFrom(t, cli.RestoreCmd{}, f.settings, s)
	wantContains(t, "the output", said, "the last segments of the log are missing")
	wantSessionsKept(t, data, false)
}
