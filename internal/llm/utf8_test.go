package llm

import (
	"encoding/json"
	"testing"
	"unicode/utf8"
)

// FuzzUTF8Joiner checks that a JSON string that is split at any point decodes to valid UTF-8, and to the same text that
// package json returns for the whole string.
func FuzzUTF8Joiner(f *testing.F) {
	f.Add(`a\ud83d`, `\ude00\n\"\/\u00e9`)
	f.Add("\xe4\xb8", "\x96")
	f.Add("\xe4", `\ud83d\ud83d`)
	f.Fuzz(func(t *testing.T, first, second string) {
		var m utf8Joiner
		var got, want string
		for _, piece := range []string{first, second} {
			var q rawString
			if json.Unmarshal([]byte(`"`+piece+`"`), &q) != nil {
				return
			}
			text := m.add(q)
			got += text
			if !utf8.ValidString(text) {
				t.Fatalf("piece = %q, want valid UTF-8", text)
			}
		}
		got += m.flush()
		if utf8.ValidString(first+second) && json.Unmarshal([]byte(`"`+first+second+`"`), &want) == nil && got != want {
			t.Errorf("text = %q, want %q", got, want)
		}
	})
}
