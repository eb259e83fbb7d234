package search

import (
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"kith.example/actors/text"
)

func TestSearch_WordMatching(t *testing.T) {
	for _, c := range []struct {
		typed, input string
		fuzzy        bool
		want         string // the highlighted parts of the text; empty if the text does not match
	}{
		{typed: "happy", input: "Such happiness!", want: "happiness"},
		{typed: "studies", input: "I study", want: "study"},
		{typed: "installing", input: "it installed", want: "installed"},
		{typed: "книгами", input: "Эта КНИГА", want: "КНИГА"},
		{typed: "мои", input: "мой", want: "мой"},
		{typed: `"мои"`, input: "мой"},
		{typed: "strasse", input: "Straße", want: "Straße"},
		{typed: "cafe", input: "cafe\u0301 ＣＡＦＥ", want: "cafe\u0301|ＣＡＦＥ"},
		{typed: "οδος", input: "ΟΔΌΣ", want: "ΟΔΌΣ"},
		{typed: "istanbul", input: "İstanbul", want: "İstanbul"},
		{typed: "كتب", input: "كَتَبَ", want: "كَتَبَ"},
		{typed: "किताब", input: "एक किताब है", want: "किताब"},
		{typed: "wi-fi", input: "the Wi Fi, not fi wi", want: "Wi Fi"},
		{typed: "email wifi", input: "an e-mail about Wi‑Fi", want: "e-mail|Wi‑Fi"},
		{typed: "well", input: "well-known", want: "well"},
		{typed: "email", input: "e - mail, e mail"},
		{typed: "1020", input: "10-20"},
		{typed: "go", input: "going goes gone good goat", want: "going|goes|gone"},
		{typed: "does", input: "do doing dog", want: "do|doing"},
		{typed: "don't", input: "I don’t", want: "don’t"},
		{typed: "ラーメン", input: "今日はラーメンを食べた", want: "ラーメン"},
		{typed: "ラーメン", input: "ﾗｰﾒﾝ", want: "ﾗｰﾒﾝ"},
		{typed: "猫", input: "我的猫咪", want: "猫"},
		{typed: "iphone手机", input: "买iPhone手机壳", want: "iPhone手机"},
		{typed: "北京大学", input: "北京的大学"},
		{typed: "서울", input: "서울에서", want: "서울"},
		{typed: "ข้าว", input: "กินข้าวหรือยัง", want: "ข้าว"},
		{typed: "👍", input: "good👍🏽", want: "👍🏽"},
		{typed: "한국", input: "\u1112\u1161\u11ab\u1100\u116e\u11a8.pdf", want: "\u1112\u1161\u11ab\u1100\u116e\u11a8"},
		{typed: "ガイド", input: "ｶﾞｲﾄﾞ カ\u3099イト\u3099", want: "ｶﾞｲﾄﾞ|カ\u3099イト\u3099"},
		{typed: "lodz oeuvre duoc", input: "Łódź œuvre được", want: "Łódź|œuvre|được"},
		{typed: "كتب", input: "كتـــب", want: "كتـــب"},
		{typed: "possibility", input: "possibilities", want: "possibilities"},
		{typed: "die", input: "dying", want: "dying"},
		{typed: "كتاب", input: "قرأت الكتاب أمس", want: "الكتاب"},
		{typed: "كتاب", input: "والكتاب بالكتاب للكتاب وبالكتاب بكتاب وكتابه", want: "والكتاب|بالكتاب|للكتاب|وبالكتاب|بكتاب|وكتابه"},
		{typed: "الكتاب", input: "كتاب للكتاب الكتاب", want: "كتاب|للكتاب|الكتاب"},
		{typed: "كتاب", input: "مكتب"},
		{typed: "ألعاب", input: "الألعاب العاب", want: "الألعاب|العاب"},
		{typed: "والدين", input: "الوالدين", want: "الوالدين"},
		{typed: "حب", input: "الحب", want: "الحب"},
		{typed: "الله", input: "له"},
		{typed: "مدرسة", input: "المدرسه", want: "المدرسه"},
		{typed: "معلمون", input: "المعلمين", want: "المعلمين"},
		{typed: `"قرأت الكتاب"`, input: "قرأت الكتاب أمس", want: "قرأت الكتاب"},
		{typed: "احمد", input: "أحمد إحمد ٱحمد لأحمد", want: "أحمد|إحمد|ٱحمد|لأحمد"},
		{typed: "مصطفي", input: "مصطفى", want: "مصطفى"},
		{typed: "الرحمن", input: "ٱلرَّحْمَٰنِ", want: "ٱلرَّحْمَٰنِ"},
		{typed: "كيك", input: "این کیک خوب است", want: "کیک"},
		{typed: "کیک", input: "كيك ﻛﻴﻚ", want: "كيك|ﻛﻴﻚ"},
		{typed: "میخواهم", input: "می\u200cخواهم", want: "می\u200cخواهم"},
		{typed: "می خواهم", input: "می\u200cخواهم", want: "می\u200cخواهم"},
		{typed: "ספר", input: "הַסֵּפֶר ובספר", want: "הַסֵּפֶר|ובספר"},
		{typed: "שלום", input: "שָׁלוֹם שלומך", want: "שָׁלוֹם|שלומך"},
		{typed: "204", input: "اتاق ۲۰۴", want: "۲۰۴"},
		{typed: "٢٠٤", input: "204 २०४ ๒๐๔ ２０４ 𝟚𝟘𝟜", want: "204|२०४|๒๐๔|２０４|𝟚𝟘𝟜"},
		{typed: "204", input: "ห้อง๒๐๔", want: "๒๐๔"},
		{typed: "电脑", input: "臺灣的電腦", want: "電腦"},
		{typed: "臺灣", input: "台湾 台灣", want: "台湾|台灣"},
		{typed: "里面", input: "裡面 裏面", want: "裡面|裏面"},
		{typed: "看着", input: "看著", want: "看著"},
		{typed: "图书馆", input: "圖書館 図書館", want: "圖書館|図書館"},
		{typed: "𫚭", input: "鱲", want: "鱲"},
		{typed: "日文", input: "\u2f47\u2f42", want: "\u2f47\u2f42"},
		{typed: "りんご", input: "リンゴを買った", want: "リンゴ"},
		{typed: "ﾘﾝｺﾞ", input: "りんご", want: "りんご"},
		{typed: "キャノン", input: "キヤノン", want: "キヤノン"},
		{typed: "かき", input: "カギ"},
		{typed: "м'ята", input: "мʼята", want: "мʼята"},
		{typed: "€", input: "5€", want: "€"},
		{typed: "123456", input: "123457", fuzzy: true},
		{typed: "an", input: "another"},
		{typed: strings.Repeat("a", 70), input: strings.Repeat("a", 90), want: strings.Repeat("a", 90)},
		{typed: "recieve", input: "receive"},                               //nolint:misspell // A deliberate typo.
		{typed: "recieve", input: "receive", fuzzy: true, want: "receive"}, //nolint:misspell // A deliberate typo.
		{typed: "малоко", input: "молоко", fuzzy: true, want: "молоко"},
		{typed: "harbor", input: "harbour harbo harbors", fuzzy: true, want: "harbour|harbo|harbors"},
		{typed: "пилот", input: "милот", fuzzy: true},
		{typed: "cat", input: "cut", fuzzy: true},
		{typed: "kingfisher", input: "kimgfishor", fuzzy: true},
	} {
		p, err := text.ParseQuery(c.typed, text.MatchOptions{Fuzzy: c.fuzzy})
		if err != nil {
			t.Fatal(err)
		}
		spans, _ := p.Match(c.input)
		var got []string
		for _, s := range spans {
			got = append(got, c.input[s.From:s.To])
		}
		if strings.Join(got, "|") != c.want {
			t.Errorf("%q finds %q in %q, want %q", c.typed, got, c.input, c.want)
		}
	}
}

// The index looks for a word in one bucket only, and clients cut excerpts by their marks.
func FuzzTexts(f *testing.F) {
	f.Add("tide", "The tides 🎉 of 東京\n"+strings.Repeat("é", 200)+" tide")
	f.Add("\u0301a ﷺ", "\u00ad\u0301a\x00 ﷺ ㍿ ½")
	f.Add(`"a a" a`, "a a a")
	f.Add("بالكتاب سيكتب", "وبالكتاب يكتب می\u200c\u200cروم\u200c ال-كتاب")
	f.Fuzz(func(t *testing.T, typed, input string) {
		p, err := text.ParseQuery(typed, text.MatchOptions{Fuzzy: true})
		if err != nil || !utf8.ValidString(input) || !utf8.ValidString(typed) {
			return
		}
		var all text.Terms
		all.SplitAndJoin(input)
		for i := range all.Len() {
			if term := all.At(i); len(term) == 0 || len(term) > 255 || bucketOf(term) == metaBucket {
				t.Fatalf("%q has the term %q", input, term)
			}
			for _, word := range p.Words() {
				if word.Matches(all.At(i), nil) && bucketOf(word.Term) != bucketOf(all.At(i)) {
					t.Fatalf("%q finds %q in another bucket", word.Term, all.At(i))
				}
			}
		}
		spans, _ := p.Match(input)
		shown, marks := excerpt(input, spans)
		end := uint32(0)
		for _, m := range marks {
			if m.Offset < end || m.Length == 0 || int(m.Offset+m.Length) > len(utf16.Encode([]rune(shown))) {
				t.Fatalf("%q has the marks %v", shown, marks)
			}
			end = m.Offset + m.Length
		}
		if !utf8.ValidString(shown) || utf8.RuneCountInString(shown) > maxExcerptChars+2 || len(spans) > 0 && len(marks) == 0 {
			t.Fatalf("the excerpt of %q is %q", input, shown)
		}
	})
}
