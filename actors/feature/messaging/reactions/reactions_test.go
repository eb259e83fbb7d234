package reactions

import (
	"os"
	"strings"
	"testing"
)

func TestReaction_IsOneEmoji(t *testing.T) {
	for _, e := range []string{
		"👍", "👍🏽", "❤️", "🇩🇪", "1️⃣", "Ⓜ️", "‼️", "〰️", "🈁", "🀄", "©️", "⭐", "👨\u200d👩\u200d👧\u200d👦",
		"🏴\U000E0067\U000E0062\U000E0073\U000E0063\U000E0074\U000E007F",
	} {
		if containsText(e) {
			t.Errorf("%+q is refused", e)
		}
	}
	for _, e := range []string{"a", "ⓔⓥⓘⓛ", "ⓔ\u200dⓥ\u200dⓘ\u200dⓛ", "🇪🇻🇮🇱", "🅴🆅", "👍👍", "\u202e", "\ufe0f", "\ufdfd"} {
		if !containsText(e) {
			t.Errorf("%+q is accepted", e)
		}
	}
}

func TestEmoji_FullyQualified(t *testing.T) {
	for input, want := range map[string]string{
		"👍\ufe0f": "👍", "👍\ufe0f🏽": "👍🏽", "☝\ufe0f🏽": "☝🏽", "🤷\u200d♀": "🤷\u200d♀\ufe0f", "⛹🏽\u200d♀": "⛹🏽\u200d♀\ufe0f",
		"❤\ufe0e": "❤\ufe0f", "❤\ufe0f\ufe0f": "❤\ufe0f", "1\u20e3": "1\ufe0f\u20e3", "emoji_1#*": "emoji_1#*",
	} {
		if got := normalizeEmoji(input); got != want {
			t.Errorf("normalizeEmoji(%+q) = %+q, want %+q", input, got, want)
		}
	}
}

// The web client compares the emoji of its picker with the server's, byte for byte.
func TestEmoji_PickerMatchesServer(t *testing.T) {
	for _, language := range []string{"en", "ru", "zh"} {
		list, err := os.ReadFile("../../../../web/src/components/emoji/" + language + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(list)) {
			want, _, _ := strings.Cut(strings.TrimSpace(line), " ")
			if got := normalizeEmoji(strings.ReplaceAll(want, "\ufe0f", "")); got != want || got != "" && containsText(got) {
				t.Errorf("%s: %+q becomes %+q, or is refused", language, want, got)
			}
		}
	}
}
