package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func TestCompletion_OffersCommandsFlagsAndMethods(t *testing.T) {
	t.Parallel()
	var c commandLine
	parser := kong.Must(&c, kong.Vars{"version": "x"})
	methods := []string{"Messages.History", "Messages.Send", "Groups.Create"}
	for _, k := range []struct {
		line string
		want []string // all of them, or some if it ends in "…"
	}{
		{"ca", []string{"call"}},
		{"call m", []string{"Messages.History", "Messages.Send"}},
		{"call --as ann Mess", []string{"Messages.History", "Messages.Send"}},
		{"call --as ", nil},
		{"call --json G", []string{"Groups.Create"}},
		{"call Groups.Create ", nil},
		{"call --ti", []string{"--timeout"}},
		{"config ", []string{"check", "init", "show"}},
		{"deadletters r", []string{"replay"}},
		{"completion ", []string{"bash", "fish", "zsh"}},
		{"__", nil},
		{"", []string{"backup", "verify", "serve", "…"}},
	} {
		got := complete(parser.Model.Node, strings.Split(k.line, " "), methods)
		if n := len(k.want); n > 0 && k.want[n-1] == "…" {
			for _, want := range k.want[:n-1] {
				if !slices.Contains(got, want) {
					t.Errorf("%q: %q is not in %q", k.line, want, got)
				}
			}
			continue
		}
		if !slices.Equal(got, k.want) {
			t.Errorf("%q completes to %q, want %q", k.line, got, k.want)
		}
	}
}
