package cli

import (
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func TestHelp_EveryCommandHasExample(t *testing.T) {
	t.Parallel()
	for _, command := range kong.Must(new(commandLine), kong.Vars{"version": "x"}).Model.Leaves(true) {
		if !strings.Contains(command.Detail, "Example") || !strings.Contains(command.Detail, "kith ") {
			t.Errorf("kith %s --help has no examples", command.Path())
		}
	}
}
