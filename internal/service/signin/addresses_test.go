package signin

import (
	"strings"
	"testing"

	"kith.example/actors/pb"
)

func TestAddress_SpellingsShareOneAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "codes_per_address", 0)
	for want, spellings := range map[string][]string{
		"+442079460123":             {"+44 020 7946 0123", "\u202a＋４４ 20/7946\u20110123\u202c"},
		"ann@xn--bcher-kva.example": {"ann@bücher.example", "Ann@BU\u0308CHER.example"},
		"ann@xn--strae-oqa.example": {"ann@straße.example"},
		"ann@xn--e1afmkfd.xn--p1ai": {"ann@Пример.РФ"},
		"ann@example.org":           {"ann@example.org\u00a0", "\ufeff\tann@example.org\u200e\n", "ａｎｎ＠ｅｘａｍｐｌｅ。ｏｒｇ"},
		"r&d@example.org":           {"R&D@example.org"},
		"ann@ab--c.example":         nil,
	} {
		owner := fx.app().signIn(want)
		owner.do(&pb.SetPasswordRequest{Password: password})
		for _, typed := range spellings {
			fx.app().signIn(typed).inside(owner, true)
			if got := fx.Mailbox.Codes()[0].To; got != want {
				t.Errorf("the code for %q went to %q, want %q", typed, got, want)
			}
			laptop := fx.app()
			laptop.finish(with(&pb.Proof{Name: typed, Answer: password}))
			laptop.inside(owner, true)
		}
	}
}

func TestAddress_CodeInDigitsOfAnyScript(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "codes_per_day", 2) // The last two codes are long.
	for _, zero := range "０०۰๐" {
		ann := fx.app()
		proof := ann.code(annMail)
		proof.Answer = "\u200f" + strings.Map(func(r rune) rune {
			if r == ' ' {
				return '\u3000'
			}
			return zero + r - '0'
		}, proof.Answer)
		ann.finish(with(proof))
	}
}
