package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	kith "kith.example"
	"kith.example/internal/server"
)

// asProgram is the environment variable that makes the test binary act as the server. Its value is the version.
const asProgram = "KITH_TEST_AS_PROGRAM"

// The earlier version has no to-do lists yet.
const earlier, current = "1.0", "1.1"

// refused is the exit code of `kith call` if the server has refused the request.
const refused = 4

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) == "" {
		os.Exit(m.Run())
	}
	server.Version = os.Getenv(asProgram)
	if err := os.Unsetenv(asProgram); err != nil {
		panic(err)
	}
	if server.Version == earlier {
		kith.Main()
	} else {
		main()
	}
}

// program returns a command that runs the example server's binary in dir.
func program(t *testing.T, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), asProgram+"="+current)
	cmd.Stderr = os.Stderr
	return cmd
}

// wantOutput runs the program to its end and checks that its output contains all the words.
func wantOutput(t *testing.T, dir string, words []string, args ...string) string {
	t.Helper()
	out, err := program(t, dir, args...).Output()
	if err != nil {
		t.Fatalf("%q: %v\n%s", args, err, out)
	}
	for _, word := range words {
		if !bytes.Contains(out, []byte(word)) {
			t.Errorf("%q lacks %q:\n%s", args, word, out)
		}
	}
	return string(out)
}

// A process is a running program.
type process struct {
	HTTP, WebSocket, TCP, Internal string
	stop                           func()
}

// serve starts a version of the server in a folder.
func serve(t *testing.T, dir, version string, set ...string) (s process) {
	t.Helper()
	args := []string{"serve", "--json"}
	for _, setting := range append(set, "listen.ws=127.0.0.1:0", "listen.tcp=127.0.0.1:0", "listen.internal=127.0.0.1:0") {
		args = append(args, "--set", setting)
	}
	cmd := program(t, dir, args...)
	cmd.Env = append(cmd.Env, asProgram+"="+version)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if err := json.NewDecoder(out).Decode(&s); err != nil {
		t.Fatal(err)
	}
	s.stop = func() {
		t.Helper()
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	}
	return s
}

// The options in todos.proto are all that the feature needs for webhooks.
func TestCustomFeature_ReachesWebhook(t *testing.T) {
	bodies := make(chan string, 100) // Large enough that the handler never blocks.
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A truncated body fails the test below.
		bodies <- string(body)
		fmt.Fprintf(w, `{"refused": %t}`, bytes.Contains(body, []byte("spam")))
	}))
	defer endpoint.Close()
	for key, value := range map[string]string{
		"URL": endpoint.URL, "SECRET": "whsec_" + strings.Repeat("abcd", 11), "CHECK": "refuse", "INSECURE_HTTP": "true", "INSECURE_PRIVATE_ADDRESSES": "true",
	} {
		t.Setenv("KITH_TENANTS__DEMO__WEBHOOK__"+key, value)
	}
	dir := t.TempDir()
	s := serve(t, dir, current)
	defer s.stop()
	deadline := time.Now().Add(time.Minute)
	call := func(method, request, want string) string {
		t.Helper()
		for {
			cmd := program(t, dir, "call", method, request, "--as", "ann", "--addr", s.HTTP, "--json")
			cmd.Stderr = nil
			out, err := cmd.CombinedOutput()
			if bytes.Contains(out, []byte(want)) {
				return string(out)
			}
			if !bytes.Contains(out, []byte("is not responding")) || time.Now().After(deadline) { // A check can time out on a slow machine.
				t.Fatalf("%s = %s (%v), want %s", method, out, err, want)
			}
		}
	}
	call("Profiles.Change", `{"first_name":"spam"}`, "rejected by moderation")
	here := regexp.MustCompile(`"conversation_id": ?\d+`).FindString(call("Groups.Create", `{"name":"Home"}`, "conversation_id"))
	call("Todos.Add", `{`+here+`,"text":"spam"}`, "rejected by moderation")
	call("Todos.Add", `{`+here+`,"text":"sweep"}`, `"seq"`)
	for _, want := range []string{
		`{"tenant":"demo","user_id":"ann","method":"Profiles.Change","content":{"text":{"text":"spam"}},"texts":[{"field":"first_name","text":"spam"}]}`,
		`"method":"Todos.Add","in":{"type":"GROUP"},"content":{"text":{"text":"sweep"}}`,
		`"type":"todo.added"`,
	} {
		for body := ""; !strings.Contains(body, want); {
			select {
			case body = <-bodies:
			case <-time.After(time.Minute):
				t.Fatalf("the webhook did not receive %s", want)
			}
		}
	}
}

// A custom feature is available through the same interfaces as the built-in features.
func TestCustomFeature_IsServed(t *testing.T) {
	dir := t.TempDir()
	wantOutput(t, dir, []string{"Todos.Add", "Todos.Finish"}, "call", "Todos.")
	wantOutput(t, dir, []string{"#max_todos = 50"}, "config", "init")

	s := serve(t, dir, current, "tenants.demo.policy.max_todos=1")
	addresses := []string{s.HTTP, s.WebSocket, s.TCP}
	opened := wantOutput(t, dir, nil, "call", "Directs.Open", `{"user_id":"bob"}`, "--as", "ann", "--addr", addresses[0], "--json")
	var direct struct {
		ID json.Number `json:"conversation_id"`
	}
	if err := json.Unmarshal([]byte(opened), &direct); err != nil {
		t.Fatal(err)
	}
	here := `{"conversation_id":` + direct.ID.String()
	for i, address := range addresses {
		text := fmt.Sprintf("sweep%d", i)
		added := wantOutput(t, dir, []string{`"seq"`}, "call", "Todos.Add", here+`,"text":"`+text+`"}`, "--as", "ann", "--addr", address, "--json")
		wantOutput(t, dir, []string{text}, "call", "Todos.List", here+"}", "--as", "bob", "--addr", address, "--json")
		second := program(t, dir, "call", "Todos.Add", here+`,"text":"cook"}`, "--as", "ann", "--addr", address, "--json")
		if out, err := second.Output(); second.ProcessState.ExitCode() != refused {
			t.Errorf("a second todo was added, although max_todos is 1: %v %s", err, out)
		}
		if i < len(addresses)-1 {
			wantOutput(t, dir, nil, "call", "Todos.Finish",
				here+","+strings.TrimPrefix(strings.TrimSpace(added), "{"), "--as", "bob", "--addr", address, "--json")
		}
	}
	s.stop()

	wantOutput(t, dir, []string{"problems: 0"}, "verify")
	wantOutput(t, dir, []string{"Todo ", "sweep2"}, "rows", "c:"+direct.ID.String(), "--table", "Todo")
}
