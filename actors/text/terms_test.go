package text

import (
	"strings"
	"testing"
)

// U+FDFA expands to 18 characters. Checking whether it combines with an accent would cost ten times the estimate of
// Phrases.Cost.
func TestTerms_LooksUpOnlyComposableCharacters(t *testing.T) {
	var terms Terms
	text := strings.Repeat("\ufdfa\u0306각\u11a8ゟﾞ", 100)
	if n := testing.AllocsPerRun(1, func() { terms.Split(text) }); n > 0 {
		t.Errorf("it allocates %v times", n)
	}
	for parts, want := range map[string]rune{"и\u0306": 'й', "か\u3099": 'が', "ｶﾞ": 'ガ', "\u1112\u1161\u11ab": '한'} {
		if got, size := terms.compose(parts); got != want || size != len(parts) {
			t.Errorf("%+q is %c, want %c", parts, got, want)
		}
	}
}
