package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"kith.example/internal/server/servertest"
	"kith.example/loadtest/exit"
)

func TestHelp_EveryCommandHasExample(t *testing.T) {
	t.Parallel()
	for _, command := range kong.Must(new(commandLine), kong.Vars{"version": "x"}).Model.Leaves(true) {
		if !strings.Contains(command.Detail, "Example") || !strings.Contains(command.Detail, "kith ") {
			t.Errorf("kith %s --help has no examples", command.Path())
		}
	}
}

func TestLoad_RefusesServerWithOtherDataDir(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	other := startServer(t, t.TempDir())
	file := servertest.ConfigFile(t, fmt.Sprintf("data_dir = %q\nlisten.internal = %q", s.Dir, s.adminFlags().Addr))
	_, err := (&loadFlags{File: file, DataDir: other.Dir}).running()
	if exitCode(err) != exit.Refused || !strings.Contains(err.Error(), "the server at 127.0.0.1:") {
		t.Errorf("got %v, want a refusal with the server's address", err)
	}
}
