package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

func TestAdminFlags_DistrustsDefaultDirOwner(t *testing.T) {
	// Not parallel: it changes the working directory and the environment.
	dir := t.TempDir()
	t.Chdir(dir)
	data := filepath.Join(dir, "data")
	file := servertest.ConfigFile(t, "")
	check := func(flags AdminFlags, want string) {
		t.Helper()
		if got, err := flags.namedDataDir(); got != want || err != nil {
			t.Errorf("%+v names %q, %v; want %q", flags, got, err, want)
		}
	}
	check(AdminFlags{File: file}, "")
	check(AdminFlags{DataDir: "data"}, data)
	startServer(t, data).Close(t)
	check(AdminFlags{}, "")
	check(AdminFlags{File: file}, data)
	t.Setenv("KITH_DATA_DIR", "other")
	check(AdminFlags{}, filepath.Join(dir, "other"))
}

func TestAdminFlags_RefusesServerWithOtherDataDir(t *testing.T) {
	t.Parallel()
	s, other := startServer(t, t.TempDir()), startServer(t, t.TempDir())
	s.OpenDirect(t)
	addr := s.adminFlags().Addr
	file := servertest.ConfigFile(t, fmt.Sprintf("data_dir = %q\nlisten.internal = %q", s.Dir, addr))
	_, callErr := (&ClientFlags{File: file, DataDir: other.Dir, As: "ann"}).token()
	for name, err := range map[string]error{
		"erase":   (&EraseCmd{AdminFlags: AdminFlags{File: file, Set: []string{"data_dir=other"}}, User: "ann", Yes: true}).Execute(nil, io.Discard),
		"backup":  (&BackupCmd{AdminFlags: AdminFlags{Addr: addr, DataDir: other.Dir}}).Execute(io.Discard),
		"console": (&ConsoleCmd{AdminFlags: AdminFlags{File: file, Addr: other.adminFlags().Addr}}).Execute(io.Discard),
		"tail":    (&TailCmd{ClientFlags: ClientFlags{File: file, DataDir: other.Dir}}).watch(t.Context(), io.Discard, io.Discard),
		"call":    callErr,
	} {
		if !errors.Is(err, errWrongServer) || ExitCode(err) != exitRefused {
			t.Errorf("%s: %v, want a refusal", name, err)
		} else if !strings.Contains(err.Error(), "the server at 127.0.0.1:") {
			t.Errorf("%s: %v, want the server's address", name, err)
		}
	}
	link := filepath.Join(t.TempDir(), "данные 100%")
	must(t, os.Symlink(s.Dir, link))
	must(t, (&BackupCmd{AdminFlags: AdminFlags{File: file, DataDir: link}}).Execute(io.Discard))
}

func TestConfigFile_DefaultsToInstalledServer(t *testing.T) {
	t.Chdir(t.TempDir())
	installed := servertest.ConfigFile(t, "")
	check := func(flags config.Flags, want string) {
		t.Helper()
		if got := selectConfigFile(flags, installed); got != want {
			t.Errorf("%+v selects %q, want %q", flags, got, want)
		}
	}
	check(config.Flags{}, installed)
	check(config.Flags{Set: []string{"log.level=warn"}}, installed)
	check(config.Flags{File: "other.toml"}, "other.toml")
	check(config.Flags{DataDir: "other"}, "")
	check(config.Flags{Set: []string{"data_dir=other"}}, "")
	must(t, os.Remove(installed))
	check(config.Flags{}, "")
}
