package kith

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/sdk/go/api"

	"kith.example/sdk/go/internal/testserver"
)

// modulePath stays correct if the repository is renamed.
var modulePath = reflect.TypeFor[Client]().PkgPath()

func TestModule_ImportsNoServerPackageAndNoCgo(t *testing.T) {
	server := output(t, command(t, "../..", "go", "list", "-m"))
	format := "{{with .Module}}{{.Path}} {{len $.CgoFiles}} {{$.ImportPath}}{{end}}"
	for line := range strings.Lines(output(t, command(t, ".", "env", "CGO_ENABLED=1", "go", "list", "-deps", "-f", format, "./..."))) {
		if fields := strings.Fields(line); fields[0] == server || fields[1] != "0" {
			t.Errorf("%s belongs to the server, or needs cgo", fields[2])
		}
	}
	if slices.Contains(strings.Fields(output(t, command(t, ".", "go", "list", "-deps", "./transport"))), modulePath+"/api") {
		t.Error("package transport imports package api, which would link it into the server")
	}
	if strings.Contains(output(t, command(t, ".", "go", "list", "-deps", ".", "./server")), "mautrix") {
		t.Error("a program without package e2ee links the encryption engine")
	}
}

// The test runs the README's commands and program, and then the example app.
func TestModule_WorksInEmptyProject(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the module again")
	}
	url, token := startServer(t)
	openOnline(t, url, token("bob"))
	readme, err := os.ReadFile("README.md")
	must(t, err)
	block := func(language string) string {
		_, rest, _ := strings.Cut(string(readme), "```"+language+"\n")
		code, _, _ := strings.Cut(rest, "```")
		return code
	}
	release := os.Getenv("TEST_RELEASE_DIR")
	if release == "" {
		release = t.TempDir()
		output(t, command(t, ".", "./pack", "0.0.0-dev", release))
	}
	t.Setenv("RELEASE", release)
	// The shared module cache would keep an earlier package with the same version, so it only supplies the dependencies.
	goEnv := func(name string) string { return output(t, command(t, ".", "go", "env", name)) }
	t.Setenv("PATH", filepath.Join(goEnv("GOROOT"), "bin")+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("GOPROXY", "file://"+goEnv("GOMODCACHE")+"/cache/download,"+goEnv("GOPROXY"))
	t.Setenv("GOFLAGS", goEnv("GOFLAGS")+" -modcacherw")
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "main.go"), []byte(block("go")), 0o600))
	output(t, command(t, dir, "sh", "-ec", block("sh")+"go build -mod=mod "+modulePath+"/example"))

	hello := start(t, command(t, dir, "env", "SERVER_URL="+url, "KITH_TOKEN="+token("ann"), "./hello"))
	lines := bufio.NewScanner(hello)
	expect := func(want string) {
		for lines.Scan() {
			if lines.Text() == want {
				return
			}
		}
		t.Fatalf("the program never printed %q", want)
	}
	expect("ann: Hello (sent)")
	example := command(t, dir, "env", "SERVER_URL="+url, "KITH_TOKEN="+token("bob"), "./example", "ann")
	example.Stdin = strings.NewReader("Hi, Ann\n")
	output(t, example)
	expect("1 chats, 1 unread")
	expect("bob: Hi, Ann (sent)")
}

func TestSend_RefusesPlaintextToEncryptedChat(t *testing.T) {
	url, token := startServer(t)
	ctx := testContext(t)
	c := openOnline(t, url, token("ann"))
	group, err := Call(ctx, c, api.GroupsCreate, &api.CreateGroupRequest{Name: "Secret", Encrypted: true})
	must(t, err)
	check := func(what string, err error) {
		if err == nil || toError(err).Message != encryptionRequired().Message { // The server's message differs.
			t.Errorf("%s = %v, want the SDK's own refusal", what, err)
		}
	}
	await(t, c.Chats(), func(chats []Chat) bool { return len(chats) > 0 })
	_, err = c.Send(group.ConversationId, "secret")
	check("Send", err)
	_, err = c.SendFile(group.ConversationId, File{Path: "README.md"}, nil)
	check("SendFile", err)
	c.mu.Lock()
	c.dropChat(group.ConversationId)
	c.mu.Unlock()
	check("Edit in a chat that has not synced", c.Edit(ctx, group.ConversationId, 1, Text("secret")))
}

// startServer starts the binary in TEST_KITH_BIN.
func startServer(t *testing.T) (url string, token func(user string) string) {
	return testserver.Start(t)
}

func openOnline(t *testing.T, url, token string) *Client {
	c, err := Open(t.Context(), Options{URL: url, Token: token})
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	await(t, c.Status(), func(s Status) bool { return s == Online })
	return c
}

func testContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func command(t *testing.T, dir, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(testContext(t), name, args...)
	cmd.Dir = dir
	cmd.Stderr = t.Output()
	return cmd
}

func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.Output()
	must(t, err)
	return strings.TrimSpace(string(out))
}

func start(t *testing.T, cmd *exec.Cmd) io.Reader {
	stdout, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // The process is killed when the test ends.
	return stdout
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
