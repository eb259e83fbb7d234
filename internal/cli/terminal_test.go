package cli

import (
	"bytes"
	"strings"
	"testing"
)

func TestTerminal_ColoursJSONWithoutChangingIt(t *testing.T) {
	t.Parallel()
	text := "{\n  \"a\": \"x \\\" y\\\\\",\n  \"b\": [\n    1,\n    true,\n    null\n  ],\n  \"c\": {}\n}\n"
	got := string(palette{true}.json([]byte(text)))
	for _, want := range []string{
		"\x1b[34m\"a\"\x1b[0m: ", "\x1b[32m\"x \\\" y\\\\\"\x1b[0m,", "\x1b[33m1\x1b[0m,", "\x1b[33mtrue\x1b[0m",
		"\x1b[33mnull\x1b[0m",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %q", want, got)
		}
	}
	plain := got
	for _, colour := range []string{"34", "32", "33"} {
		plain = strings.ReplaceAll(plain, "\x1b["+colour+"m", "")
	}
	plain = strings.ReplaceAll(plain, "\x1b[0m", "")
	if plain != text {
		t.Errorf("without colours it is %q, want %q", plain, text)
	}
	if paletteFor(&bytes.Buffer{}).on {
		t.Error("what is no terminal has colours")
	}
}
