package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/gateway/auth"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

const backedUpText = "a canary in the backup"

// backupFixture is a running server with one message, and a backup outside its data directory.
type backupFixture struct {
	*testServer
	backup string
	// wantRestored starts a server in dir, and checks that it has the message and the original signing key.
	wantRestored func(dir string, settings ...string)
}

func newBackupFixture(t *testing.T, settings ...string) backupFixture {
	t.Helper()
	s := startServer(t, t.TempDir(), append([]string{"backup.dir=" + t.TempDir()}, settings...)...)
	id := s.OpenDirect(t)
	seq := s.SendText(t, "ann", id, backedUpText)
	key, err := s.Config.OwnKey("demo")
	must(t, err)
	outputOf(t, &BackupCmd{AdminFlags: s.adminFlags(), Name: "first"})
	return backupFixture{s, filepath.Join(s.BackupDir, "first"), func(dir string, settings ...string) {
		t.Helper()
		again := startServer(t, dir, settings...)
		defer again.Close(t)
		restored, err := again.Config.OwnKey("demo")
		if got := again.History(t, id)[seq]; got != backedUpText || !key.Equal(restored) {
			t.Errorf("message = %q, same signing key = %t (%v)", got, key.Equal(restored), err)
		}
	}}
}

// saveKey copies the default key file out of the data directory.
func (f backupFixture) saveKey(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "saved.key")
	must(t, keyfile.Make(path, servertest.ReadFile(t, f.Config.DefaultKeyFile())))
	return path
}

func randomKeyFile(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "holder.key")
	must(t, keyring.MakeKeyFile(path))
	return path
}

func withKeys(files ...string) UnlockFlags { return UnlockFlags{KeyFiles: files} }

// mustRestore runs c, by default into a new directory. It returns the directory and the notes.
func mustRestore(t *testing.T, c RestoreCmd) (dest, notes string) {
	t.Helper()
	if c.Dest == "" {
		c.Dest = filepath.Join(t.TempDir(), "data")
	}
	var said strings.Builder
	must(t, c.Execute(io.Discard, &said))
	return c.Dest, said.String()
}

// wantRestoreRefused checks that c fails in every mode, does not report damage, and leaves its destination unchanged.
func wantRestoreRefused(t *testing.T, c RestoreCmd, want string) {
	t.Helper()
	if c.Dest == "" {
		c.Dest = t.TempDir()
	}
	before := hashTree(t, c.Dest)
	for _, mode := range []*bool{new(bool), &c.Rehearsal, &c.NoVerify, &c.Salvage} {
		*mode = true
		err := fmt.Sprint(c.Execute(io.Discard, io.Discard))
		if !strings.Contains(err, want) || strings.Contains(err, "damaged") || strings.Contains(err, "corrupt") {
			t.Errorf("%+v: error = %s, want %q", c, err, want)
		}
		if !maps.Equal(before, hashTree(t, c.Dest)) {
			t.Fatalf("%+v changed the destination", c)
		}
		*mode = false
	}
}

func treeContains(t *testing.T, dir, text string) bool {
	for path := range hashTree(t, dir) {
		if content, err := os.ReadFile(path); err == nil && bytes.Contains(content, []byte(text)) {
			return true
		}
	}
	return false
}

func TestRestore_NeedsOnlyTheSavedKey(t *testing.T) {
	t.Parallel()
	f := newBackupFixture(t)
	saved := f.saveKey(t)
	f.Close(t)
	must(t, os.RemoveAll(f.Dir))
	for _, secret := range []string{backedUpText, "PRIVATE KEY", string(servertest.ReadFile(t, saved))} {
		if treeContains(t, f.backup, secret) {
			t.Errorf("the backup contains %q", secret)
		}
	}
	for path := range hashTree(t, f.backup) {
		must(t, os.Chmod(path, 0o755)) // As on a USB drive.
	}
	dest, _ := mustRestore(t, RestoreCmd{Src: f.backup, UnlockFlags: withKeys(randomKeyFile(t), saved)})
	f.wantRestored(dest)
	if out, _ := runRows(t, RowsCmd{Entity: "u:ann", Dir: f.backup, Most: 100, UnlockFlags: withKeys(saved)}); !strings.Contains(out, "Dialog") {
		t.Errorf("kith rows printed %q", out)
	}

	// The new machine has its own key, stored outside the data directory.
	own := filepath.Join(t.TempDir(), "own.key")
	c := RestoreCmd{Src: f.backup, UnlockFlags: withKeys(saved), StoreFlags: StoreFlags{Set: []string{"encryption.holders.main.file=" + own}}}
	wantRestoreRefused(t, c, "could not start with its key holders")
	must(t, keyring.MakeKeyFile(own))
	dest, _ = mustRestore(t, c)
	f.wantRestored(dest, c.Set...)
	if treeContains(t, dest, string(servertest.ReadFile(t, saved))) {
		t.Error("the key was copied to the data directory")
	}
}

func TestRestore_NeedsTwoOfThreeHolders(t *testing.T) {
	t.Parallel()
	a := randomKeyFile(t)
	b := randomKeyFile(t)
	c := randomKeyFile(t)
	flags := StoreFlags{Set: []string{
		"encryption.threshold=2", "encryption.holders.a.file=" + a, "encryption.holders.b.file=" + b,
		"encryption.holders.c.file=" + c,
	}}
	f := newBackupFixture(t, flags.Set...)
	f.Close(t)
	must(t, errors.Join(os.RemoveAll(f.Dir), os.Remove(a)))

	dest, _ := mustRestore(t, RestoreCmd{Src: f.backup, StoreFlags: flags})
	f.wantRestored(dest, flags.Set...)
	dest, notes := mustRestore(t, RestoreCmd{Src: f.backup, UnlockFlags: withKeys(c, b)})
	if !strings.Contains(notes, "configure 2 of these key holders") || pathExists(filepath.Join(dest, datadir.Keys, datadir.EncryptionKeyFile)) {
		t.Errorf("notes = %q, want a request for the holders and no default key", notes)
	}
	f.wantRestored(dest, flags.Set...)

	must(t, os.Remove(b))
	wantRestoreRefused(t, RestoreCmd{Src: f.backup, StoreFlags: flags}, "got 1 of 2")
	wantRestoreRefused(t, RestoreCmd{Src: f.backup, UnlockFlags: withKeys(c, c)}, "got 1 of 2")
}

func TestRestore_ExplainsKeyProblems(t *testing.T) {
	t.Parallel()
	f := newBackupFixture(t)
	saved := withKeys(f.saveKey(t))
	meta := filepath.Join(f.backup, backup.MetaDir)
	refused := func(keys UnlockFlags, want string) {
		t.Helper()
		wantRestoreRefused(t, RestoreCmd{Src: f.backup, UnlockFlags: keys}, want)
		servertest.WantError(t, "verify", (&VerifyCmd{Dir: f.backup, UnlockFlags: keys}).Execute(io.Discard, io.Discard), want)
		servertest.WantError(t, "rows", (&RowsCmd{Entity: "u:ann", Dir: f.backup, UnlockFlags: keys}).Execute(io.Discard, io.Discard), want)
	}
	refused(withKeys(), "no key was found")
	refused(withKeys(filepath.Join(t.TempDir(), "typo")), "typo: no such file")
	refused(withKeys(randomKeyFile(t)), keyring.ErrWrongKey.Error())

	first := filepath.Join(meta, keyring.FileName)
	second := filepath.Join(meta, keyring.CopyName)
	must(t, os.Truncate(first, 100))
	mustRestore(t, RestoreCmd{Src: f.backup, UnlockFlags: saved})
	must(t, os.Truncate(filepath.Join(meta, "signing-keys"), 50))
	servertest.WantError(
		t,
		"restore",
		(&RestoreCmd{Src: f.backup, Dest: t.TempDir(), UnlockFlags: saved}).Execute(io.Discard, io.Discard),
		"cannot read the signing keys",
	)
	mustRestore(t, RestoreCmd{Src: f.backup, UnlockFlags: saved, NoVerify: true})

	must(t, os.Truncate(second, 100))
	refused(saved, keyring.ErrDamaged.Error())
	must(t, errors.Join(os.Remove(first), os.Remove(second)))
	refused(saved, keyring.ErrMissing.Error())
	_, err := keyring.Create(t.Context(), meta, f.Config.KeyHolders())
	must(t, err)
	refused(saved, keyring.ErrUnknownKey.Error())
}

func TestRestore_KeepsKeysOfDestination(t *testing.T) {
	t.Parallel()
	f := newBackupFixture(t)
	other := startServer(t, t.TempDir())
	other.Close(t)
	// The other server shares no key with the backup, as after a key rotation and a rewrap.
	aside := filepath.Join(other.Dir, "..", "old-store")
	signing := auth.OwnKeyPath(other.Dir, "demo")
	must(t, os.Rename(filepath.Join(other.Dir, datadir.Store), aside))
	c := RestoreCmd{Src: f.backup, Dest: t.TempDir(), UnlockFlags: withKeys(f.saveKey(t))}
	must(t, keyfile.Make(auth.OwnKeyPath(c.Dest, "demo"), servertest.ReadFile(t, signing)))
	wantRestoreRefused(t, c, "never overwrites a key")
	must(t, other.Config.Keyring.SaveTo(c.Dest))
	wantRestoreRefused(t, c, "never replaces a keyring")

	must(t, errors.Join(os.Remove(signing), os.RemoveAll(filepath.Join(other.Dir, datadir.Fingerprints))))
	c.Dest = other.Dir
	mustRestore(t, c)
	f.wantRestored(other.Dir)
	must(t, os.RemoveAll(filepath.Join(other.Dir, datadir.Store)))
	mustRestore(t, RestoreCmd{Src: aside, Dest: other.Dir, Salvage: true}) // The old store still opens.
}

func TestRestore_EncryptsPlainData(t *testing.T) {
	t.Parallel()
	f := newBackupFixture(t, "encryption.enabled=false")
	f.Close(t)
	if !treeContains(t, f.backup, backedUpText) || !treeContains(t, f.Dir, "PRIVATE KEY") || treeContains(t, f.backup, "PRIVATE KEY") {
		t.Fatal("want a readable message in the backup, and a signing key only in the data directory")
	}
	if dest, _ := mustRestore(t, RestoreCmd{Src: f.Dir}); keyring.Exists(dest) {
		t.Error("a restore without --encrypt created a keyring")
	}
	withSigningKey := t.TempDir()
	must(t, keyfile.Make(auth.OwnKeyPath(withSigningKey, "demo"), servertest.ReadFile(t, auth.OwnKeyPath(f.Dir, "demo"))))
	holder := StoreFlags{Set: []string{"encryption.holders.main.file=" + randomKeyFile(t)}}
	for _, c := range []RestoreCmd{{Src: f.Dir}, {Src: f.Dir, Salvage: true, StoreFlags: holder}, {Src: f.backup, Dest: withSigningKey}} {
		c.Encrypt = true
		dest, notes := mustRestore(t, c)
		if treeContains(t, dest, backedUpText) || treeContains(t, dest, "PRIVATE KEY") || !strings.Contains(notes, "If you lose it") {
			t.Errorf("%+v left plaintext, or did not remind of the key: %q", c, notes)
		}
		f.wantRestored(dest, c.Set...)
	}
}

func TestKeyReminder_LastsUntilSavedKeyIsVerified(t *testing.T) {
	t.Parallel()
	f := newBackupFixture(t)
	key := f.Config.DefaultKeyFile()
	saved := f.saveKey(t)
	link := filepath.Join(t.TempDir(), "link")
	verifyWith := func(want bool, files ...string) {
		t.Helper()
		c := VerifyCmd{Dir: f.backup, StoreFlags: StoreFlags{Set: []string{"data_dir=" + f.Dir}}, UnlockFlags: withKeys(files...)}
		var banner strings.Builder
		must(t, errors.Join(c.Execute(io.Discard, io.Discard), new(ServeCmd).printBanner(&banner, f.Node)))
		for _, text := range []string{banner.String(), outputOf(t, &BackupCmd{AdminFlags: f.adminFlags()}), fmt.Sprint(f.Notices())} {
			if strings.Contains(text, "key is in "+key) != want {
				t.Errorf("after verifying with %v: got %q, want a reminder: %t", files, text, want)
			}
		}
	}
	must(t, os.Symlink(key, link))
	verifyWith(true)
	verifyWith(true, link, randomKeyFile(t))
	verifyWith(false, saved)

	must(t, errors.Join(os.Remove(key), keyring.MakeKeyFile(key), f.Config.Keyring.Rewrap(t.Context(), f.Config.KeyHolders())))
	verifyWith(true, saved) // The old key opens the old backup, but would not open a new one.
}

func TestRestore_AfterInitKeepsSavedKeyValid(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	lost, replacement := newInitCmd(t.TempDir()), newInitCmd(t.TempDir())
	for _, c := range []*InitCmd{lost, replacement} {
		_, err := initWith(c, "none")
		must(t, err)
	}
	must(t, serveOnce(t, "--config="+lost.File))
	restore := RestoreCmd{StoreFlags: StoreFlags{File: replacement.File}, UnlockFlags: withKeys(lost.KeyFile()), Src: lost.DataDir, Dest: replacement.DataDir}
	unused := servertest.ReadFile(t, replacement.KeyFile())
	rehearsal := restore
	rehearsal.Rehearsal = true
	rehearsal.Dest = ""
	mustRestore(t, rehearsal)
	if !bytes.Equal(unused, servertest.ReadFile(t, replacement.KeyFile())) {
		t.Fatal("a rehearsal has replaced the key")
	}

	mustRestore(t, restore)
	must(t, serveOnce(t, "--config="+replacement.File))
	mustRestore(t, RestoreCmd{UnlockFlags: withKeys(lost.KeyFile()), Src: replacement.DataDir})
}
