package payments

import "testing"

func TestHasCardNumber(t *testing.T) {
	for text, want := range map[string]bool{
		"4242424242424242":                true,
		"Ann 4242 4242 4242 4242 12/30":   true,
		"Flat 7 5555-5555-5555-4444":      true,
		"3782 822463 10005":               true,
		"卡号６２００００００００００００05":              true,
		"4242424242424241":                false,
		"Hauptstr. 12-14, 10115":          false,
		"Call +86 138 0013 8007 at noon":  false,
		"4242 4242 Main Street 4242 4242": false,
	} {
		if got := hasCardNumber(text); got != want {
			t.Errorf("hasCardNumber(%q) = %v, want %v", text, got, want)
		}
	}
}
