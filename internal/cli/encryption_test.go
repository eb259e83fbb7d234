package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/keyring"
)

func (s *testServer) encryptionFlags() EncryptionFlags {
	return EncryptionFlags{AdminFlags: s.adminFlags()}
}

// scriptHolder returns the configuration of a key holder that runs the shell command first on every call.
func scriptHolder(name, first string) string {
	return fmt.Sprintf("[encryption.holders.%s]\ncommand = ['sh', '-c', '%s; if [ $0 = wrap ]; then base64; else base64 -d; fi']\n", name, first)
}

// configureHolders sets the configuration file that the server rereads, and returns the result.
func (s *testServer) configureHolders(t *testing.T, text string) config.Config {
	t.Helper()
	flags := servertest.Flags(s.Dir, "tenants.demo.profile=bench")
	flags.File = servertest.ConfigFile(t, text)
	s.Reread = func() (config.Config, error) { return config.Load(flags, nil) }
	cfg, err := s.Reread()
	must(t, err)
	return cfg
}

func wantText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("got %q, want it to contain %q", got, part)
		}
	}
}

func (s *testServer) wantPrivacyText(t *testing.T, part string) {
	t.Helper()
	text, err := s.Call("ann", "Terms.Get", "{}")
	must(t, err)
	wantText(t, text, part)
}

func TestEncryptionRewrap_AppliesCurrentConfiguration(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	rewrap := &EncryptionRewrapCmd{s.encryptionFlags()}
	original := s.Config.KeyHolders()
	s.wantPrivacyText(t, "key on the same disk")

	s.configureHolders(t, scriptHolder("broken", "[ $0 = wrap ] || exit 1"))
	servertest.WantError(t, "a holder that cannot unwrap", rewrap.Execute(io.Discard), "key holder broken")
	_, err := keyring.Open(t.Context(), s.Dir, original)
	must(t, err)

	s.configureHolders(t, scriptHolder("a", ":"))
	s.Reload()
	wantText(t, fmt.Sprint(s.Notices()), "Run kith encryption rewrap")
	s.wantPrivacyText(t, "key on the same disk")
	exposed := s.DB.Keys().Active().ID
	moved := filepath.Join(t.TempDir(), "old.key")
	wantText(t, outputOf(t, rewrap), "Move the previous key")
	s.wantPrivacyText(t, "key on the same disk")
	must(t, os.Rename(s.Config.DefaultKeyFile(), moved))
	original.ByName[config.DefaultHolder] = keyring.FileHolder(moved)
	outputOf(t, &EncryptionStatusCmd{s.encryptionFlags()})
	s.wantPrivacyText(t, "keeps the key separately")
	if notices := fmt.Sprint(s.Notices()); strings.Contains(notices, "restart") || strings.Contains(notices, datadir.EncryptionKeyFile) {
		t.Errorf("outdated notices after a rewrap: %s", notices)
	}

	cfg := s.configureHolders(t, "encryption.threshold = 2\n"+scriptHolder("a", ":")+scriptHolder("b", ":")+scriptHolder("c", ":"))
	wantText(t, outputOf(t, rewrap), "3 available, 2 required")
	s.wantPrivacyText(t, "2 of the 3 parts")
	wantText(t, outputOf(t, &AuditListCmd{AuditFlags: AuditFlags{AdminFlags: s.adminFlags(), Server: true}, Limit: 9}), "encryption.rewrap", "2 of a, b, c")
	servertest.Eventually(t, "the data key that older backups contain is dropped", func() bool {
		return !slices.Contains(s.DB.Keys().IDs(), exposed)
	})
	s.Close(t)
	_, err = keyring.Open(t.Context(), s.Dir, original)
	servertest.WantError(t, "the previous key", err, "cannot unlock")
	_, err = servertest.Start(t, cfg)
	must(t, err)
}

func TestEncryptionStatus_ReportsLostHolders(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	dir := t.TempDir()
	text := "encryption.threshold = 2\n"
	for _, name := range []string{"a", "b", "safe"} {
		keygen := &EncryptionKeygenCmd{Path: filepath.Join(dir, name)}
		must(t, keygen.Execute(io.Discard))
		servertest.WantError(t, "a second keygen", keygen.Execute(io.Discard), "already exists")
		text += fmt.Sprintf("[encryption.holders.%s]\nfile = %q\n", name, keygen.Path)
	}
	s.configureHolders(t, text+"offline = true")
	wantText(t, outputOf(t, &EncryptionRewrapCmd{s.encryptionFlags()}), "the key is on the data disk")
	status := &EncryptionStatusCmd{s.encryptionFlags()}

	must(t, os.Remove(filepath.Join(dir, "safe")))
	wantText(t, outputOf(t, status), "2 available", "offline")
	if notices := fmt.Sprint(s.Notices()); strings.Contains(notices, "available") {
		t.Errorf("notices about an offline holder: %s", notices)
	}
	must(t, os.Remove(filepath.Join(dir, "b")))
	servertest.WantError(t, "status with one holder", status.Execute(io.Discard), "do not restart")
	wantText(t, fmt.Sprint(s.Notices()), "Too few key holders", "“b” is unavailable")
	resp, err := adminapi.OperatorClient("").Get("http://" + status.Addr + "/metrics")
	must(t, err)
	wantText(t, servertest.ReadResponse(t, resp).Text, `holder_up{holder="a"} 1`, `holder_up{holder="b"} 0`, "spare_holders -1")
}

func TestEncryptionCommands_ExplainUnencryptedStore(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "encryption.enabled=false")
	s.wantPrivacyText(t, "encrypt the data that it stores. Anyone")
	s.Upload(t, "ann", "a.txt", "hello")
	s.AwaitSettled()
	wantText(t, outputOf(t, &EncryptionStatusCmd{EncryptionFlags{s.adminFlags(), true}}), `"protection":"none"`, `"plaintext_files":1`)
	servertest.WantError(t, "rotate", (&EncryptionRotateCmd{s.encryptionFlags()}).Execute(io.Discard), "kith restore --encrypt")
	servertest.WantError(t, "rewrap", (&EncryptionRewrapCmd{s.encryptionFlags()}).Execute(io.Discard), "kith restore --encrypt")
}

func TestEncryption_DisclosesUnconvertedFiles(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.Files.EncryptAtRest = false
	s.Upload(t, "ann", "a.txt", "hello")
	s.AwaitSettled()
	s.Close(t)
	s = startServer(t, s.Dir)
	warns := func() bool { return strings.Contains(fmt.Sprint(s.Notices()), "files are not encrypted") }
	servertest.Eventually(t, "the console warns", warns)
	s.wantPrivacyText(t, "some older files")
	wantText(t, outputOf(t, &BackupCmd{AdminFlags: s.adminFlags()}), "kith files check --encrypt")
	outputOf(t, &FilesCheckCmd{AdminFlags: s.adminFlags(), Encrypt: true})
	if warns() {
		t.Error("the console still warns after the conversion")
	}
}

func TestEncryptionRotate_KeepsOldKeyAfterFailure(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "search=false")
	rotate := &EncryptionRotateCmd{s.encryptionFlags()}
	secret := filepath.Join(s.Dir, datadir.Keys, "demo.key")
	must(t, os.Chmod(secret, 0o666)) // The server rejects a world-writable key file.
	servertest.WantError(t, "rotate", rotate.Execute(io.Discard), "demo.key")
	wantText(t, fmt.Sprint(s.Notices()), "rotation has not finished")
	during := s.DB.Keys().IDs()
	must(t, os.Chmod(secret, 0o600))
	must(t, rotate.Execute(io.Discard))
	if after := s.DB.Keys().IDs(); len(during) != 2 || len(after) != 1 || after[0] != during[1] {
		t.Errorf("keys = %v and then %v, want two and then only the second", during, after)
	}
	wantText(t, outputOf(t, &AuditListCmd{AuditFlags: AuditFlags{AdminFlags: s.adminFlags(), Server: true}, Limit: 9}), "encryption.rotate")
}

// A killableServer is `kith serve` in its own process.
type killableServer struct {
	EncryptionFlags
	url  string
	kill func()
}

func startKillable(t *testing.T, dir, configFile string) *killableServer {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "serve", "--json", "--data-dir", dir, "--config", configFile)
	for _, setting := range servertest.Flags(dir, "tenants.demo.profile=bench").Set {
		cmd.Args = append(cmd.Args, "--set", setting)
	}
	cmd.Env = append(os.Environ(), "RUN_AS_KITH=1")
	cmd.Stderr = t.Output()
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	p := &killableServer{kill: func() {
		_ = cmd.Process.Kill() // It may have exited already.
		_ = cmd.Wait()
	}}
	t.Cleanup(p.kill)
	var ready struct{ HTTP, Internal string }
	must(t, json.NewDecoder(out).Decode(&ready))
	p.url, p.Addr = ready.HTTP, ready.Internal
	return p
}

func TestEncryptionRotate_ResumesAfterKill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	chat := s.OpenDirect(t)
	original := s.DB.Keys().Active().ID
	token, err := s.UserToken("ann")
	must(t, err)
	want := s.History(t, chat)
	s.Close(t)
	secret := filepath.Join(s.Dir, datadir.Keys, "demo.key")
	for _, halfway := range []bool{false, true} { // Kill the server at the start, or after one of the two stores.
		p := startKillable(t, s.Dir, servertest.ConfigFile(t, ""))
		must(t, os.Chmod(secret, 0o666)) // The rotation cannot finish before the kill.
		_, err := p.request("/rotate", struct{}{})
		must(t, err)
		servertest.Eventually(t, "the rotation progresses", func() bool {
			text := fmt.Sprint("message ", len(want))
			reply, err := client.Post(
				t.Context(),
				p.url,
				token,
				"Messages.Send",
				fmt.Appendf(nil, `{"conversation_id":%s,"content":{"text":{"text":%q}}}`, chat, text),
			)
			must(t, err)
			var sent struct{ Seq uint64 }
			must(t, json.Unmarshal(reply, &sent))
			want[sent.Seq] = text
			status, err := p.request("", adminapi.EncryptionRequest{})
			must(t, err)
			old := status.Keys[1]
			return !halfway || old.Store == 0 || old.Index == 0
		})
		p.kill()
		must(t, os.Chmod(secret, 0o600))
	}
	p := startKillable(t, s.Dir, servertest.ConfigFile(t, ""))
	servertest.Eventually(t, "the rotation finishes by itself", func() bool {
		status, err := p.request("", adminapi.EncryptionRequest{})
		must(t, err)
		return len(status.Keys) == 1 && status.Keys[0].ID != original.String()
	})
	p.kill()
	if got := startServer(t, s.Dir).History(t, chat); !maps.Equal(got, want) {
		t.Errorf("history = %v, want %v", got, want)
	}
}

func TestEncryptionRewrap_SurvivesKill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	// The key holder kills the server during one of its calls. Call 2 verifies the new key share, and call 3 comes
	// after the keyring is replaced.
	for call, holdersAfter := range map[int]string{2: "", 3: scriptHolder("new", ":")} {
		s := startServer(t, t.TempDir())
		chat := s.OpenDirect(t)
		seq := s.SendText(t, "ann", chat, "hello")
		s.Close(t)
		file := servertest.ConfigFile(t, "")
		p := startKillable(t, s.Dir, file)
		script := fmt.Sprintf("echo >>%s.calls; [ $(wc -l <%[1]s.calls) -ne %d ] || kill -9 $PPID", file, call)
		must(t, os.WriteFile(file, []byte(scriptHolder("new", script)), 0o600))
		servertest.WantError(t, "rewrap", (&EncryptionRewrapCmd{p.EncryptionFlags}).Execute(io.Discard), "connect to the server")
		p.kill()
		restarted, err := servertest.Start(t, s.configureHolders(t, holdersAfter))
		must(t, err)
		wantText(t, restarted.History(t, chat)[seq], "hello")
	}
}

func TestEncryptionStatus_RepairsKeyring(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	must(t, os.Remove(filepath.Join(s.Dir, keyring.FileName)))
	must(t, os.Remove(filepath.Join(s.Dir, keyring.CopyName)))
	outputOf(t, &EncryptionStatusCmd{s.encryptionFlags()})
	_, err := keyring.Open(t.Context(), s.Dir, s.Config.KeyHolders())
	must(t, err)
}
