package reactions

import "testing"

func TestReaction_IsOneEmoji(t *testing.T) {
	for _, e := range []string{"👍", "👍🏽", "❤️", "🇩🇪", "1️⃣", "Ⓜ️", "‼️", "〰️", "🈁", "🀄", "©️", "⭐", "👨\u200d👩\u200d👧\u200d👦", "🏴\U000E0067\U000E0062\U000E0073\U000E0063\U000E0074\U000E007F"} {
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
