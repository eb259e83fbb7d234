package tribes

import "testing"

func TestSkeleton_MatchesConfusableNames(t *testing.T) {
	seen := map[string]string{}
	for _, alike := range [][]string{
		{
			"Paddlers", "PADDLERS", "p a d d l e r s", "Padd1ers", "PaddIers", "\u0420\u0430ddl\u0435rs",
			"Padd\u200blers\u2800", "Pàddlers.", "Ｐａｄｄｌｅｒｓ", "𝐏𝐚𝐝𝐝𝐥𝐞𝐫𝐬",
		},
		{
			"Harbour", "Harbour\U0001d159", "Harbour\ufffc", "Harbour\ue000", "Harbour\u0483", "Ha\u1dc4rbour",
			"Harbour\u20dd", "Harbour®", "Harbour™", "Harbour ✓", "🛶 Harbour", "Harbourᵃ", "Harbour\u093f",
		},
		{"香港划艇会", "香港划艇會"},
		{"Modern", "modem", "MODERN", "M0dern", "\u041codern"},
		{"Boat", "boat", "\u0412\u043e\u0430t", "\u0392OA\u03a4"},
		{"Nova", "no\u03bda"},
		{"Гребцы", "гребцы", "ГРЕБЦЫ", "Гpeбцы", "Гребцы\u0483"},
		{"Байдарка", "байдарка", "БАЙДАРКА"},
		{"Клуб путешествий", "клуб путешествий", "КЛУБ ПУТЕШЕСТВИЙ"},
		{"Αθήνα", "ΑΘΗΝΑ"},
		{"Paddles"}, {"划船"}, {"划艇"}, {"🛶🛶", "🛶🛶\U0001d159", "🛶\u20dd🛶"}, {"🚣🚣"}, {"किला"}, {"केला"}, {"C"}, {"C++"}, {"はし"}, {"はじ"},
	} {
		want := skeleton(alike[0])
		for _, name := range alike[1:] {
			if got := skeleton(name); got != want {
				t.Errorf("skeleton(%q) = %q, want %q, like that of %q", name, got, want, alike[0])
			}
		}
		if other, taken := seen[want]; taken {
			t.Errorf("%q and %q have the same skeleton, but look different", other, alike[0])
		}
		seen[want] = alike[0]
	}
}
