package config

import (
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

func newDataDir(t *testing.T, set ...string) Config {
	t.Helper()
	c, err := Load(Flags{DataDir: t.TempDir(), Set: append(set, "storage.min_free_bytes=0", "storage.mem_table_bytes=1MiB")}, nil)
	must(t, err)
	return c
}

// openAndClose unlocks and opens the data directory as a starting server does, and then closes the store.
func openAndClose(t *testing.T, c Config) error {
	if err := c.UnlockOrCreate(t.Context()); err != nil {
		return err
	}
	db, err := c.OpenStore(slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	_, err = c.OwnKey(demoTenant)
	return errors.Join(err, db.Close())
}

func fileContents(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		all[path] = string(text)
		return err
	}))
	return all
}

func TestUnlock_KeyProblemsChangeNothing(t *testing.T) {
	const key, keyrings = "keys/_encryption.key", "keyring keyring.copy"
	other := newDataDir(t)
	must(t, openAndClose(t, other))
	for name, test := range map[string]struct{ remove, swap, truncate, want string }{
		"missing key":      {remove: key, want: "read the key file"},
		"wrong key":        {swap: key, want: keyring.ErrWrongKey.Error()},
		"missing keyring":  {remove: keyrings + " keys", want: keyring.ErrMissing.Error()},
		"damaged keyring":  {truncate: keyrings, want: keyring.ErrDamaged.Error()},
		"foreign keyring":  {swap: keyrings + " " + key, want: keyring.ErrUnknownKey.Error()},
		"only sealed keys": {remove: keyrings + " store", want: keyring.ErrMissing.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			c := newDataDir(t)
			must(t, openAndClose(t, c))
			for path := range strings.FieldsSeq(test.remove) {
				must(t, os.RemoveAll(filepath.Join(c.DataDir, path)))
			}
			for path := range strings.FieldsSeq(test.swap) {
				must(t, errors.Join(os.Remove(filepath.Join(c.DataDir, path)), os.Link(filepath.Join(other.DataDir, path), filepath.Join(c.DataDir, path))))
			}
			for path := range strings.FieldsSeq(test.truncate) {
				must(t, os.Truncate(filepath.Join(c.DataDir, path), 100))
			}
			before := fileContents(t, c.DataDir)
			if err := openAndClose(t, c); err == nil || !strings.Contains(err.Error(), test.want) || errors.Is(err, storage.ErrDamaged) {
				t.Errorf("start = %v, want %q", err, test.want)
			}
			if !maps.Equal(fileContents(t, c.DataDir), before) {
				t.Error("the failed start changed the data directory")
			}
		})
	}
}

func TestUnlock_SettingAppliesOnlyToNewDirectory(t *testing.T) {
	for _, enabled := range []bool{false, true} {
		c := newDataDir(t)
		for _, c.Encryption.Enabled = range []bool{enabled, !enabled} {
			must(t, openAndClose(t, c))
			encrypted, err := storage.IsEncrypted(filepath.Join(c.DataDir, datadir.Store))
			if err != nil || encrypted != enabled || keyring.Exists(c.DataDir) != enabled {
				t.Errorf("encrypted = %v (%v), has keyring = %v, want %v", encrypted, err, keyring.Exists(c.DataDir), enabled)
			}
		}
	}
}

func TestUnlock_ConcurrentFirstStartsShareOneKeyring(t *testing.T) {
	c := newDataDir(t)
	all := []Config{c, c, c, c}
	errs := make([]error, 4)
	var starts sync.WaitGroup
	for i := range all {
		starts.Go(func() { errs[i] = all[i].UnlockOrCreate(t.Context()) })
	}
	starts.Wait()
	must(t, errors.Join(append(errs, c.Unlock(t.Context()))...))
	for _, one := range all {
		if got, want := one.Keyring.Active().ID, c.Keyring.Active().ID; got != want {
			t.Errorf("data key = %v, want the stored key %v", got, want)
		}
	}
}

func TestUnlock_ResumesInterruptedFirstStart(t *testing.T) {
	for _, unwritten := range []string{"keyring keyring.copy", "keyring.copy", ""} {
		c := newDataDir(t)
		must(t, new(c).UnlockOrCreate(t.Context()))
		key := fileContents(t, c.DataDir)[c.DefaultKeyFile()]
		for name := range strings.FieldsSeq(unwritten) {
			must(t, os.Remove(filepath.Join(c.DataDir, name)))
		}
		must(t, openAndClose(t, c))
		if files := fileContents(t, c.DataDir); files[c.DefaultKeyFile()] != key || files[filepath.Join(c.DataDir, keyring.CopyName)] == "" {
			t.Errorf("without %q, the next start replaced the key or wrote no second keyring", unwritten)
		}
	}
}

func TestOpenStore_SecondProcessNeverWritesKeyring(t *testing.T) {
	c := newDataDir(t)
	db, err := c.OpenStore(slog.New(slog.DiscardHandler))
	must(t, err)
	must(t, c.Unlock(t.Context()))
	must(t, db.Keys().Rewrap(t.Context(), c.KeyHolders()))
	second := filepath.Join(c.DataDir, keyring.CopyName)
	must(t, os.Remove(second))
	if err := openAndClose(t, c); !errors.Is(err, storage.ErrInUse) {
		t.Errorf("second start = %v, want ErrInUse", err)
	}
	must(t, db.Close())
	if err := openAndClose(t, c); err == nil || !strings.Contains(err.Error(), "changed the keyring") {
		t.Errorf("start with an outdated keyring = %v, want a refusal", err)
	}
	if _, err := os.Stat(second); err == nil {
		t.Error("the second process repaired the keyring")
	}
}
