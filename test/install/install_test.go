// Package install_test publishes the repository under another address, and installs it as a user would.
package install_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// address is never contacted. Git maps it to a local directory, and may use no other protocol.
const address = "github.com/kith-example/kith"

const customServer = `package main

import kith "` + address + `"

func main() { kith.Main() }
`

const goClient = `package main

import (
	"context"
	"log"
	"os"

	kith "` + address + `/sdk/go"
	"` + address + `/sdk/go/api"
)

func main() {
	ctx := context.Background()
	client, err := kith.Open(ctx, kith.Options{URL: os.Getenv("SERVER_URL"), Token: os.Getenv("KITH_TOKEN")})
	if err != nil {
		log.Fatal(err)
	}
	chat, err := kith.Call(ctx, client, api.DirectsOpen, &api.OpenDirectRequest{UserId: "bob"})
	if err != nil {
		log.Fatal(err)
	}
	request := &api.SendRequest{ConversationId: chat.ConversationId, Content: kith.Text("from Go")}
	if _, err := kith.Call(ctx, client, api.MessagesSend, request); err != nil {
		log.Fatal(err)
	}
}
`

const typeScriptClient = `import { KithClient } from '@kith/sdk';

const kith = await KithClient.open({ url: process.env.SERVER_URL, token: process.env.KITH_TOKEN });
const conversation_id = await kith.openDirect('bob');
await kith.call('Messages.Send', { conversation_id, content: { text: { text: 'from TypeScript' } } });
await kith.close();
`

const settings = `log.level = "error"
listen = { ws = "127.0.0.1:0", internal = "127.0.0.1:0" }
storage.min_free_bytes = 0
tenants.main.profile = "dev"
`

// A shell runs commands in one directory.
type shell struct {
	t   *testing.T
	dir string
	env []string
}

func TestInstall_FromGitURL(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the server again")
	}
	if _, err := exec.LookPath("npm"); err != nil {
		t.Skip("missing program: npm")
	}
	user := newUser(t, publish(t))
	user.write("server/main.go", customServer)
	user.write("client/main.go", goClient)
	user.write("client.mjs", typeScriptClient)
	user.run(`
		go install ` + address + `/cmd/kith@v1.0.0
		(cd server && go mod init server && go get ` + address + `@v1.0.0 && go build -o ../custom)
		(cd client && go mod init client && go get ` + address + `/sdk/go@v1.0.0 && go build -o ../go-client)
		echo {} > package.json
		git clone -q --depth 1 --branch v1.0.0 https://` + address + ` source
		make -C source sdk-typescript
		npm install --prefer-offline --no-audit ./source/bin/kith-sdk.tgz`)
	if got := user.run("./kith version"); !strings.HasPrefix(got, "kith 1.0.0 ") {
		t.Errorf("kith version = %q, want 1.0.0", got)
	}
	if got := user.run("cat client/go.mod"); strings.Contains(got, "pebble") {
		t.Errorf("the Go SDK requires the server's dependencies:\n%s", got)
	}
	for _, program := range []string{"kith", "custom"} {
		url := user.serve(program)
		history := user.run(`
			export SERVER_URL=` + url + ` KITH_DATA_DIR=data-` + program + `
			call() { ./` + program + ` call "$@" --addr $SERVER_URL --json; }
			KITH_TOKEN=$(./kith token bob) call Dialogs.List
			export KITH_TOKEN=$(./kith token ann)
			chat=$(call Directs.Open '{"user_id": "bob"}' | grep -oE '"conversation_id":[0-9]+')
			call Messages.Send "{$chat,"'"content": {"text": {"text": "from the command"}}}'
			./go-client
			node client.mjs
			KITH_TOKEN=$(./kith token bob) call Messages.History "{$chat}"`)
		for _, text := range []string{"from the command", "from Go", "from TypeScript"} {
			if !strings.Contains(history, text) {
				t.Errorf("on %s, Bob's history lacks %q:\n%s", program, text, history)
			}
		}
	}
}

// publish commits a renamed copy of the repository with the tags of a release, and returns its directory.
func publish(t *testing.T) string {
	dir := t.TempDir()
	maintainer := &shell{t: t, dir: "../..", env: []string{"PUBLISHED=" + dir}}
	maintainer.run(`
		git ls-files -z --cached --others --exclude-standard | tar --null -T - --ignore-failed-read -c | tar -C "$PUBLISHED" -x
		cd "$PUBLISHED"
		git init -q
		git add -A
		make rename MODULE=` + address + `
		git -c user.name=Kith -c user.email=kith@example.org commit -qam "Set the address"
		git tag v1.0.0
		git tag sdk/go/v1.0.0`)
	return dir
}

// newUser returns a shell outside the checkout, in which address leads to the published directory.
func newUser(t *testing.T, published string) *shell {
	user := &shell{t: t, dir: t.TempDir()}
	goEnv := func(name string) string { return strings.TrimSpace(user.run("go env " + name)) }
	user.write("kith.toml", settings)
	user.env = []string{
		"PUBLISHED=" + published,
		"KITH_CONFIG=kith.toml",
		"GIT_ALLOW_PROTOCOL=file",
		"GIT_CONFIG_COUNT=1",
		"GIT_CONFIG_KEY_0=url.file://" + published + ".insteadOf",
		"GIT_CONFIG_VALUE_0=https://" + address,
		"GOBIN=" + user.dir,
		"GOPRIVATE=" + address,
		"GOSUMDB=off",
		// The shared module cache would keep an earlier copy with the same version, so it only supplies the dependencies.
		"GOPROXY=file://" + goEnv("GOMODCACHE") + "/cache/download," + goEnv("GOPROXY"),
		"GOMODCACHE=" + t.TempDir(),
		"GOFLAGS=" + goEnv("GOFLAGS") + " -modcacherw",
	}
	return user
}

func (s *shell) command(script string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "bash", "-eo", "pipefail", "-c", script)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), s.env...)
	return cmd
}

// run runs a script, and returns its standard output.
func (s *shell) run(script string) string {
	s.t.Helper()
	var stderr bytes.Buffer
	cmd := s.command(script)
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s%s", script, err, stdout, &stderr)
	}
	return string(stdout)
}

// serve runs a server until the test ends, and returns its URL.
func (s *shell) serve(program string) string {
	cmd := s.command("exec ./" + program + " serve --json --data-dir data-" + program)
	cmd.Stderr = s.t.Output()
	stdout, err := cmd.StdoutPipe()
	s.must(err)
	s.must(cmd.Start())
	s.t.Cleanup(func() { _ = cmd.Wait() }) // The test's context has killed it.
	var ready struct{ HTTP string }
	s.must(json.NewDecoder(stdout).Decode(&ready))
	return ready.HTTP
}

func (s *shell) write(name, text string) {
	path := filepath.Join(s.dir, name)
	s.must(os.MkdirAll(filepath.Dir(path), 0o700))
	s.must(os.WriteFile(path, []byte(text), 0o600))
}

func (s *shell) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
