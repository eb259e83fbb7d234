package cli

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the list of commands in docs/cli.md")

const (
	referenceFile = "../../docs/cli.md"
	// commandsHeading starts the generated part of the page.
	commandsHeading = "## Commands\n"
)

func commandTable() string {
	var table strings.Builder
	table.WriteString("\n| Command | Description |\n| --- | --- |\n")
	for _, command := range kong.Must(new(commandLine), kong.Vars{"version": "x"}).Model.Leaves(true) {
		words := []string{"kith", command.Path()}
		for _, argument := range command.Positional {
			word := strings.ToUpper(argument.Name)
			if !argument.Required {
				word = "[" + word + "]"
			}
			words = append(words, word)
		}
		fmt.Fprintf(&table, "| `%s` | %s |\n", strings.Join(words, " "), command.Help)
	}
	return table.String()
}

func TestReference_ListsEveryCommand(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(referenceFile)
	must(t, err)
	introduction, _, _ := strings.Cut(string(page), commandsHeading)
	want := introduction + commandsHeading + commandTable()
	if *rewrite {
		must(t, os.WriteFile(referenceFile, []byte(want), 0o644))
	} else if string(page) != want {
		t.Error("docs/cli.md is out of date: run go test ./internal/cli -run TestReference -rewrite")
	}
}
