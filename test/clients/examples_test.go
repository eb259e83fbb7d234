package clients

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// `kith examples` prints lines for copying into a shell. This test runs every
// printed curl line and every client, in the order of the page.
func TestExamples_RunAsPrinted(t *testing.T) {
	t.Parallel()
	requirePrograms(t, "curl")
	requireNode(t)
	curls := 0
	var clients []*commandOutput
	for _, command := range examples(t) {
		if strings.HasPrefix(command, "node ") {
			// Wait until the client has connected, as a reader of the examples would.
			c := runShell(t, command)
			c.awaitText("connected")
			clients = append(clients, c)
			continue
		}
		curls++
		out, err := shell(command).CombinedOutput()
		if err != nil || !bytes.HasPrefix(out, []byte(`{"`)) || bytes.Contains(out, []byte(`"status":`)) {
			t.Errorf("%s\nprinted %s (%v), want a reply", command, out, err)
		}
	}
	if curls < 2 || len(clients) != 1 {
		t.Fatalf("the page has %d curl lines and %d clients, want two at least and one", curls, len(clients))
	}
	clients[0].awaitText("MessageSent")
	clients[0].awaitText("seq:") // The client is connected and shows the reply.
}

// examples returns the commands that `kith examples` prints.
func examples(t *testing.T) []string {
	t.Helper()
	server := defaultServer.node(t)
	_, addr, _ := strings.Cut(server.ready.HTTP, "://")
	cmd := exec.CommandContext(timeoutContext(t), program, "examples", "--config", filepath.Join(server.dir, "kith.toml"), "--tenant", plain, "--addr", addr)
	cmd.Env = environment()
	page, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("kith examples: %v\n%s", err, page)
	}
	return commandsOf(page)
}

// commandsOf returns the commands on a page: curl lines, and node scripts from `node …<<'EOF'` to EOF.
func commandsOf(page []byte) (commands []string) {
	var block []string
	for line := range strings.Lines(string(page)) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, "node "), len(block) > 0:
			block = append(block, line)
			if line == "EOF" {
				commands = append(commands, strings.Join(block, "\n"))
				block = nil
			}
		case strings.HasPrefix(line, "curl "):
			commands = append(commands, line)
		}
	}
	return commands
}

// shell returns a command that runs in this folder, where the npm packages are.
func shell(command string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", command)
	cmd.Env = environment()
	return cmd
}

// commandOutput collects the output of a running command.
type commandOutput struct {
	t testing.TB
	condition
	text []byte
}

// runShell runs a command until the test ends.
func runShell(t testing.TB, command string) *commandOutput {
	t.Helper()
	p := &commandOutput{t: t}
	cmd := shell(command)
	cmd.Stdout, cmd.Stderr = p, p
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Lets the cleanup kill child processes too.
	must(t, cmd.Start())
	t.Cleanup(func() {
		must(t, syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL))
		_ = cmd.Wait() // It was killed, so there is always an error.
	})
	return p
}

func (o *commandOutput) Write(b []byte) (int, error) {
	o.change(func() { o.text = append(o.text, b...) })
	return len(b), nil
}

// awaitText waits until the command has printed words.
func (o *commandOutput) awaitText(words string) {
	o.t.Helper()
	if !o.await(func() bool { return bytes.Contains(o.text, []byte(words)) }) {
		o.t.Fatalf("%q was not printed within %v, but this:\n%s", words, waitTimeout, o.text)
	}
}
