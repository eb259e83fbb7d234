// Package testserver runs a Kith server for the SDK's tests.
package testserver

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const config = `
log.level = "error"
listen = { ws = "127.0.0.1:0", internal = "127.0.0.1:0" }
storage.min_free_bytes = 0
tenants.main.profile = "dev"
`

// Start runs the program in TEST_KITH_BIN until the test ends, with further lines of configuration. It returns the
// server's URL, and a function that signs a user's token.
func Start(t testing.TB, settings ...string) (url string, token func(user string) string) {
	binary := os.Getenv("TEST_KITH_BIN")
	if binary == "" {
		t.Skip("TEST_KITH_BIN is not set; run make test")
	}
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	must(os.WriteFile(filepath.Join(dir, "kith.toml"), []byte(config+strings.Join(settings, "\n")), 0o600))
	command := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), binary, append(args, "-c", "kith.toml")...)
		cmd.Dir = dir
		cmd.Stderr = t.Output()
		return cmd
	}
	server := command("serve", "--json")
	stdout, err := server.StdoutPipe()
	must(err)
	must(server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // The process is killed when the test ends.
	var urls struct{ HTTP string }
	must(json.NewDecoder(stdout).Decode(&urls))
	return urls.HTTP, func(user string) string {
		out, err := command("token", user).Output()
		must(err)
		return strings.TrimSpace(string(out))
	}
}
