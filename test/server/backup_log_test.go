package server_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/internal/backup"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

// awaitSafe waits until continuous backup has everything that the server has acknowledged.
func (s *testServer) awaitSafe(t *testing.T) {
	t.Helper()
	at, err := backup.ReadPosition(s.DB)
	must(t, err)
	servertest.Eventually(t, "the commits are backed up", func() bool {
		status := s.Console.Backups()
		queued, _ := filepath.Glob(filepath.Join(s.Dir, datadir.Backlog, "*", datadir.Files, "*"))
		return !status.SafeCommit.Before(at.Time()) && len(queued) == 0
	})
}

// restoreFrom runs kith restore for the destination in settings, with the keys of servers that may still be running. It
// returns the new data directory, and the command's output.
func restoreFrom(t *testing.T, cmd cli.RestoreCmd, settings []string, keysOf ...*testServer) (data, said string) {
	t.Helper()
	data = filepath.Join(t.TempDir(), "data")
	cmd.Set = append([]string{"data_dir=" + data}, settings...)
	for _, s := range keysOf {
		cmd.KeyFiles = append(cmd.KeyFiles, s.Config.DefaultKeyFile())
	}
	var out bytes.Buffer
	must(t, cmd.Execute(&out, io.Discard))
	return data, out.String()
}

func wantSessionsKept(t *testing.T, data string, want bool) {
	t.Helper()
	if _, marked, err := datadir.IncompleteRestore(data); marked == want || err != nil {
		t.Errorf("users must sign in again: %t (%v), want %t", marked, err, !want)
	}
}

// eachDestination runs a test with backups in a directory, and with backups in S3.
func eachDestination(t *testing.T, test func(t *testing.T, settings []string)) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	t.Run("directory", func(t *testing.T) {
		t.Parallel()
		test(t, []string{"backup.dir=" + t.TempDir()})
	})
	t.Run("S3", func(t *testing.T) {
		t.Parallel()
		test(t, backupBucketSettings(objectstest.NewServer(t)))
	})
}

func TestContinuousBackup_SurvivesLostDisk(t *testing.T) {
	eachDestination(t, func(t *testing.T, settings []string) {
		s := startServer(t, t.TempDir(), settings...)
		chat := s.OpenDirect(t)
		early := s.sendDocument(t, "ann", chat, "before the checkpoint")
		deleted := s.sendDocument(t, "ann", chat, "deleted later")
		s.backUp(t, "")
		s.MustCall(t, "ann", "Files.Delete", `{"ref":"`+deleted+`"}`, &struct{}{})
		s.SendText(t, "bob", chat, "before the restart")
		s.Close(t)
		s = startServer(t, s.Dir, settings...)
		late := s.sendDocument(t, "ann", chat, "after the checkpoint")
		s.SendText(t, "ann", chat, "the last message")
		awaitObjects(t, s.Config.FilesDir(), "after the checkpoint", "before the checkpoint")
		s.awaitSafe(t)
		if all := s.Console.Backups().Backups; len(all) != 2 {
			t.Errorf("the backups are %+v, want the first one and the manual one", all)
		}

		var list bytes.Buffer
		must(t, (&cli.BackupListCmd{StoreFlags: cli.StoreFlags{Set: settings}}).Execute(&list))
		wantContains(t, "the list", list.String(), "log until")

		data, said := restoreFrom(t, cli.RestoreCmd{}, settings, s) // The server never shuts down.
		wantContains(t, "the output", said, "commits from the log", "2 uploaded files")
		wantSessionsKept(t, data, true)
		again := startServer(t, data)
		if got, want := again.History(t, chat), s.History(t, chat); !maps.Equal(got, want) {
			t.Errorf("the restored chat has %v, want %v", got, want)
		}
		for ref, want := range map[string]string{early: "before the checkpoint", late: "after the checkpoint"} {
			if got, err := again.download(t, "ann", ref); got != want {
				t.Errorf("the file is %q (%v), want %q", got, err, want)
			}
		}
		awaitObjects(t, again.Config.FilesDir(), "after the checkpoint", "before the checkpoint")
	})
}

func TestRestoreAt_RepeatsRevocations(t *testing.T) {
	eachDestination(t, func(t *testing.T, settings []string) {
		const accounts = "tenants.demo.accounts=kith"
		s := startServer(t, t.TempDir(), append(settings, accounts)...)
		signIn := func(s *testServer, device, password string, signUp bool) servertest.Response {
			return s.Post(t, "SignIn.Finish", fmt.Sprintf(`{"installation":{"secret":"the secret of the device %s"},"request_id":%q,"sign_up":%t,
				"proof":{"name":"gardener","answer":%q}}`, device, device+password, signUp, password))
		}
		laptop := bearer(signIn(s, "laptop", "correct horse", true).Field("access_token"))
		stolen := signIn(s, "stolen", "correct horse", false)
		var group struct {
			ID json.Number `json:"conversation_id"`
		}
		s.MustCall(t, "ann", "Groups.Create", `{"name":"Paddlers"}`, &group)
		in := `"conversation_id":` + group.ID.String()
		call := func(s *testServer, user, method, fields string) error {
			_, err := s.Call(user, method, "{"+fields+"}")
			return err
		}
		var link struct{ Link struct{ Token string } }
		s.MustCall(t, "ann", "Groups.CreateLink", "{"+in+"}", &link)
		join := in + `,"link":"` + link.Link.Token + `"`
		must(t, call(s, "cat", "Groups.Join", join))
		must(t, call(s, "eve", "Groups.Join", join))
		must(t, call(s, "fay", "Groups.Join", join))
		chat := s.OpenDirect(t)
		pin := s.SendText(t, "ann", chat, "my card PIN is 9921")
		kept := s.SendText(t, "ann", chat, "kept")
		s.awaitBackups(t, 1)
		at := s.Host.Now()
		servertest.Eventually(t, "the clock has advanced", func() bool { return s.Host.Now().UnixMilli() > at.UnixMilli() })

		lost := s.SendText(t, "ann", chat, "after the restored state")
		must(t, call(s, "ann", "Messages.Revoke", fmt.Sprintf(`"conversation_id":%s,"seq":%d`, chat, pin)))
		must(t, call(s, "ann", "Messages.Revoke", fmt.Sprintf(`"conversation_id":%s,"seq":%d`, chat, lost)))
		must(t, call(s, "ann", "Privacy.Block", `"user_id":"cat"`))
		must(t, call(s, "ann", "Privacy.Block", `"user_id":"bob"`))
		must(t, call(s, "ann", "Privacy.Unblock", `"user_id":"bob"`))
		must(t, call(s, "dan", "Groups.Join", join)) // The moderator is newer than the restored state.
		must(t, call(s, "ann", "Groups.SetRole", in+`,"user_id":"dan","role":"ADMIN"`))
		must(t, call(s, "dan", "Groups.Remove", in+`,"user_id":"cat"`))
		must(t, call(s, "ann", "Groups.Change", in+`,"history_hidden":true`))
		must(t, call(s, "ann", "Groups.Remove", in+`,"user_id":"fay"`))
		must(t, call(s, "ann", "Groups.Invite", in+`,"user_ids":["fay"]`))
		soon := fmt.Sprintf(`,"user_id":"eve","until":%d`, s.Host.Now().Add(45*time.Second).UnixMilli())
		must(t, call(s, "ann", "Groups.Remove", in+soon))
		s.Post(t, "Devices.SignOut", `{"all_others":true}`, laptop...).Want(t, 200, "")
		tablet := bearer(signIn(s, "tablet", "correct horse", false).Field("access_token")) // So is this device.
		s.Post(t, "Credentials.SetPassword", `{"password":"a different battery staple"}`, tablet...).Want(t, 200, "")
		s.awaitSafe(t)

		data, said := restoreFrom(t, cli.RestoreCmd{At: backup.FormatTime(at)}, settings, s)
		wantContains(t, "the output", said, "repeats the later sign-outs")
		wantSessionsKept(t, data, true)
		again := startServerLater(t, data, 46*time.Second, accounts, "tenants.demo.policy.revoke_window_direct=0s") // A restore can come after any window.
		servertest.Eventually(t, "the temporary ban has ended", func() bool { return call(again, "eve", "Groups.Join", join) == nil })
		must(t, call(again, "fay", "Groups.Join", join))
		info, _ := again.Call("ann", "Groups.Get", "{"+in+"}")
		wantContains(t, "the group", info, `"history_hidden":true`)
		if got := again.History(t, chat); got[pin] != "" || got[kept] != "kept" || got[lost] != "" {
			t.Errorf("the restored chat has %v, want only the kept message", got)
		}
		blocked, err := again.Call("ann", "Privacy.Blocked", `{}`)
		if !strings.Contains(blocked, "cat") || strings.Contains(blocked, "bob") {
			t.Errorf("ann has blocked %s (%v), want only cat", blocked, err)
		}
		if call(again, "cat", "Messages.Send", in+`,"content":{"text":{"text":"hello"}}`) == nil || call(again, "cat", "Groups.Join", join) == nil {
			t.Error("the banned user is back in the group")
		}
		again.Post(t, "Devices.List", `{}`, bearer(stolen.Field("access_token"))...).Want(t, 401, "")
		again.Post(t, "Devices.List", `{}`, laptop...).Want(t, 200, "")
		signIn(again, "other", "correct horse", false).WantNot(t, "access_token")
		signIn(again, "other", "a different battery staple", false).Want(t, 200, "access_token")
		if _, err := os.Stat(filepath.Join(data, datadir.RevocationsFile)); err == nil {
			t.Error("the next start would repeat the revocations again")
		}
	})
}

func TestRestore_FailsClosedWithoutWholeLog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	dir := t.TempDir()
	settings := []string{"backup.dir=" + dir}
	s := startServer(t, t.TempDir(), settings...)
	chat := s.OpenDirect(t)
	s.awaitBackups(t, 1)
	var seqs []uint64
	for _, text := range []string{"before the gap", "in the gap"} {
		seqs = append(seqs, s.SendText(t, "ann", chat, text), s.SendText(t, "ann", chat, "deleted"))
		s.awaitSafe(t)
	}
	segments, err := filepath.Glob(filepath.Join(dir, backup.LogDir, "*", "0", "*"))
	must(t, err)
	s.MustCall(t, "ann", "Messages.Revoke", fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, chat, seqs[1]), &struct{}{})
	s.Close(t)

	copied := filepath.Join(t.TempDir(), "copy")
	must(t, os.CopyFS(copied, os.DirFS(dir)))
	data, said := restoreFrom(t, cli.RestoreCmd{Src: copied}, nil, s)
	wantContains(t, "the output for a copy", said, "this copy may be older", "sign in again")
	wantSessionsKept(t, data, false)
	data, _ = restoreFrom(t, cli.RestoreCmd{Src: copied, KeepSessions: true}, nil, s)
	wantSessionsKept(t, data, true)

	must(t, os.Remove(segments[0]))
	data, said = restoreFrom(t, cli.RestoreCmd{}, settings, s)
	wantContains(t, "the output for a gap", said, "are missing from the log", "The log ends at", "sign in again")
	wantSessionsKept(t, data, false)
	if got := startServer(t, data).History(t, chat); got[seqs[0]] != "before the gap" || got[seqs[1]] != "" {
		t.Errorf("the restored chat has %v, want the messages before the gap, without the one that was deleted after it", got)
	}
}

func TestContinuousBackup_CatchesUpAfterOutage(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	bucket := objectstest.NewServer(t)
	settings := backupBucketSettings(bucket)
	s := startServer(t, t.TempDir(), settings...)
	chat := s.OpenDirect(t)
	s.awaitSafe(t)
	bucket.Stop()
	seq := s.SendText(t, "ann", chat, "during the outage")
	ref := s.sendDocument(t, "ann", chat, "a file")
	servertest.Eventually(t, "the lag is reported", func() bool { return s.metric(t, "kith_backup_lag_seconds", "") > 2 })
	bucket.Start()
	s.awaitSafe(t)
	s.awaitBackups(t, 1)
	data, _ := restoreFrom(t, cli.RestoreCmd{}, settings, s)
	again := startServer(t, data)
	if got, err := again.download(t, "ann", ref); got != "a file" || again.History(t, chat)[seq] != "during the outage" {
		t.Errorf("the restored server has the file %q (%v) and %v", got, err, again.History(t, chat))
	}
}

func TestContinuousBackup_TakesCheckpointAfterGap(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	settings := []string{"backup.dir=" + t.TempDir()}
	s := startServer(t, t.TempDir(), settings...)
	chat := s.OpenDirect(t)
	s.awaitSafe(t)
	s.Close(t)
	must(t, os.RemoveAll(filepath.Join(s.Dir, datadir.Backlog)))
	s = startServer(t, s.Dir) // It has no destination, so the log misses its commits.
	seq := s.SendText(t, "ann", chat, "in the gap")
	s.Close(t)

	s = startServer(t, s.Dir, settings...)
	s.awaitBackups(t, 2)
	s.awaitSafe(t)
	data, _ := restoreFrom(t, cli.RestoreCmd{}, settings, s)
	wantSessionsKept(t, data, true)
	if got := startServer(t, data).History(t, chat); got[seq] != "in the gap" {
		t.Errorf("the restored chat has %v", got)
	}
}

func TestContinuousBackup_ContinuesOnNewLeader(t *testing.T) {
	eachDestination(t, func(t *testing.T, settings []string) {
		a := startNode(t, t.TempDir(), "a", settings...)
		b, c := a.addTwoNodes(t, settings...)
		chat := a.OpenDirect(t)
		a.awaitSafe(t)
		var refs []string
		for _, s := range []*testServer{a, b, c} {
			s.makeLeader(t)
			refs = append(refs, c.sendDocument(t, "ann", chat, "while "+s.Host.Name()+" leads"))
			s.SendText(t, "bob", chat, "to "+s.Host.Name())
		}
		c.awaitSafe(t)
		c.awaitBackups(t, 1)
		data, _ := restoreFrom(t, cli.RestoreCmd{}, settings, a, b, c)
		wantSessionsKept(t, data, true)
		again := startServer(t, data)
		if got, want := again.History(t, chat), c.History(t, chat); !maps.Equal(got, want) {
			t.Errorf("the restored chat has %v, want %v", got, want)
		}
		for _, ref := range refs {
			if _, err := again.download(t, "ann", ref); err != nil {
				t.Error(err)
			}
		}
	})
}

// Creating a group sends a tell, which often crosses sets. Every restored state must have both of its ends.
func TestContinuousBackup_RestoresSetsToOneInstant(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	settings := backupBucketSettings(objectstest.NewServer(t))
	a := startNode(t, t.TempDir(), "a", settings...)
	b := a.splitOff(t, "b", settings...)
	var checkpoint backup.Info
	servertest.Eventually(t, "both sets have a checkpoint", func() bool {
		if all := a.Console.Backups().Backups; len(all) > 0 {
			checkpoint = all[0]
		}
		return len(checkpoint.Sets) == 2
	})
	var created atomic.Int64
	stop := createGroups(t, &created, a, b)
	servertest.Eventually(t, "groups are being created", func() bool { return created.Load() >= 20 })
	since := a.Host.Now()
	repo, err := a.Config.Backups()
	must(t, err)
	servertest.Eventually(t, "the log has a later cut", func() bool {
		cut, err := repo.LogOf(checkpoint).FindCut(t.Context(), checkpoint, since.Add(time.Hour))
		return err == nil && cut.At.After(since)
	})
	stop()
	data, _ := restoreFrom(t, cli.RestoreCmd{}, settings, a, b)
	wantSessionsKept(t, data, true)
	merged := startServer(t, data)
	merged.AwaitSettled()
	if groups, dialogs := merged.countGroupsAndDialogs(t); groups != dialogs || groups < 20 {
		t.Errorf("the restored sets have %d chats and %d dialogs, want equal numbers of at least 20", groups, dialogs)
	}
}
