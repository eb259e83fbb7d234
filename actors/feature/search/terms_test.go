package search

import (
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"kith/actors/text"
)

func TestWhatAWordFinds(t *testing.T) {
	for _, c := range []struct {
		typed, text string
		forgive     bool
		want        string // the parts of the text that are marked; empty: it is not found
	}{
		{typed: "happy", text: "Such happiness!", want: "happiness"},
		{typed: "studies", text: "I study", want: "study"},
		{typed: "installing", text: "it installed", want: "installed"},
		{typed: "книгами", text: "Эта КНИГА", want: "КНИГА"},
		{typed: "мои", text: "мой", want: "мой"},
		{typed: `"мои"`, text: "мой"},
		{typed: "strasse", text: "Straße", want: "Straße"},
		{typed: "cafe", text: "cafe\u0301 ＣＡＦＥ", want: "cafe\u0301|ＣＡＦＥ"},
		{typed: "οδος", text: "ΟΔΌΣ", want: "ΟΔΌΣ"},
		{typed: "istanbul", text: "İstanbul", want: "İstanbul"},
		{typed: "كتب", text: "كَتَبَ", want: "كَتَبَ"},
		{typed: "किताब", text: "एक किताब है", want: "किताब"},
		{typed: "wi-fi", text: "the Wi Fi, not fi wi", want: "Wi Fi"},
		{typed: "email wifi", text: "an e-mail about Wi‑Fi", want: "e-mail|Wi‑Fi"},
		{typed: "well", text: "well-known", want: "well"},
		{typed: "email", text: "e - mail, e mail"},
		{typed: "1020", text: "10-20"},
		{typed: "go", text: "going goes gone good goat", want: "going|goes|gone"},
		{typed: "does", text: "do doing dog", want: "do|doing"},
		{typed: "don't", text: "I don’t", want: "don’t"},
		{typed: "ラーメン", text: "今日はラーメンを食べた", want: "ラーメン"},
		{typed: "ラーメン", text: "ﾗｰﾒﾝ", want: "ﾗｰﾒﾝ"},
		{typed: "猫", text: "我的猫咪", want: "猫"},
		{typed: "iphone手机", text: "买iPhone手机壳", want: "iPhone手机"},
		{typed: "北京大学", text: "北京的大学"},
		{typed: "서울", text: "서울에서", want: "서울"},
		{typed: "ข้าว", text: "กินข้าวหรือยัง", want: "ข้าว"},
		{typed: "👍", text: "good👍🏽", want: "👍🏽"},
		{typed: "한국", text: "\u1112\u1161\u11ab\u1100\u116e\u11a8.pdf", want: "\u1112\u1161\u11ab\u1100\u116e\u11a8"},
		{typed: "ガイド", text: "ｶﾞｲﾄﾞ カ\u3099イト\u3099", want: "ｶﾞｲﾄﾞ|カ\u3099イト\u3099"},
		{typed: "lodz oeuvre duoc", text: "Łódź œuvre được", want: "Łódź|œuvre|được"},
		{typed: "كتب", text: "كتـــب", want: "كتـــب"},
		{typed: "possibility", text: "possibilities", want: "possibilities"},
		{typed: "die", text: "dying", want: "dying"},
		{typed: "€", text: "5€", want: "€"},
		{typed: "123456", text: "123457", forgive: true},
		{typed: "an", text: "another"},
		{typed: strings.Repeat("a", 70), text: strings.Repeat("a", 90), want: strings.Repeat("a", 90)},
		{typed: "recieve", text: "receive"},
		{typed: "recieve", text: "receive", forgive: true, want: "receive"},
		{typed: "малоко", text: "молоко", forgive: true, want: "молоко"},
		{typed: "harbor", text: "harbour harbo harbors", forgive: true, want: "harbour|harbo|harbors"},
		{typed: "пилот", text: "милот", forgive: true},
		{typed: "cat", text: "cut", forgive: true},
		{typed: "kingfisher", text: "kimgfishor", forgive: true},
	} {
		p, err := wording.Parse(c.typed, wording.Manner{Forgive: c.forgive})
		if err != nil {
			t.Fatal(err)
		}
		spans, _ := p.In(c.text)
		var got []string
		for _, s := range spans {
			got = append(got, c.text[s.From:s.To])
		}
		if strings.Join(got, "|") != c.want {
			t.Errorf("%q finds %q in %q, want %q", c.typed, got, c.text, c.want)
		}
	}
}

// The index looks for a word on one shelf only, and clients cut excerpts by their marks.
func FuzzTexts(f *testing.F) {
	f.Add("tide", "The tides 🎉 of 東京\n"+strings.Repeat("é", 200)+" tide")
	f.Add("\u0301a ﷺ", "\u00ad\u0301a\x00 ﷺ ㍿ ½")
	f.Add(`"a a" a`, "a a a")
	f.Fuzz(func(t *testing.T, typed, text string) {
		p, err := wording.Parse(typed, wording.Manner{Forgive: true})
		if err != nil || !utf8.ValidString(text) || !utf8.ValidString(typed) {
			return
		}
		var all wording.Terms
		all.Split(text)
		for i := range all.Len() {
			if term := all.At(i); len(term) == 0 || len(term) > 255 || shelfOf(term) == markShelf {
				t.Fatalf("%q has the term %q", text, term)
			}
			for _, word := range p.Words() {
				if word.Finds(all.At(i), nil) && shelfOf(word.Term) != shelfOf(all.At(i)) {
					t.Fatalf("%q finds %q on another shelf", word.Term, all.At(i))
				}
			}
		}
		spans, _ := p.In(text)
		shown, marks := excerpt(text, spans)
		end := uint32(0)
		for _, m := range marks {
			if m.Offset < end || m.Length == 0 || int(m.Offset+m.Length) > len(utf16.Encode([]rune(shown))) {
				t.Fatalf("%q has the marks %v", shown, marks)
			}
			end = m.Offset + m.Length
		}
		if !utf8.ValidString(shown) || utf8.RuneCountInString(shown) > maxExcerptChars+2 || len(spans) > 0 && len(marks) == 0 {
			t.Fatalf("the excerpt of %q is %q", text, shown)
		}
	})
}
