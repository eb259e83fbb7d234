package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/willabides/kongplete"
)

func TestCompletion_OffersCommandsFlagsAndMethods(t *testing.T) {
	var out strings.Builder
	var c commandLine
	parser := kong.Must(&c, kong.Vars{"version": "x"}, kong.Writers(&out, &out), kong.Exit(func(int) {}))
	for _, k := range []struct {
		line string
		want []string // all completions, or a subset if the last element is "…"
	}{
		{"ca", []string{"call"}},
		{"call M", []string{"Messages.History", "Messages.Send", "…"}},
		{"call --as ann Mess", []string{"Messages.History", "Messages.Send", "…"}},
		{"call --as ", nil},
		{"call --json G", []string{"Groups.Create", "…"}},
		{"call Groups.Create ", nil},
		{"call --ti", []string{"--timeout"}},
		{"config ", []string{"check", "init", "show"}},
		{"deadletters r", []string{"replay"}},
		{"completion ", []string{"bash", "fish", "zsh"}},
		{"backup l", []string{"list"}},
		{"", []string{"backup", "verify", "serve", "…"}},
	} {
		out.Reset()
		t.Setenv("COMP_LINE", "kith "+k.line)
		kongplete.Complete(parser, methodPredictor)
		got := slices.Sorted(strings.FieldsSeq(out.String()))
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
