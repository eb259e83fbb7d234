package publicpages

import (
	"slices"
	"strings"
	"testing"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

func TestLinks_Boundaries(t *testing.T) {
	cases := []string{
		"请打开⟦https://example.org⟧查看 (⟦www.example.org/a_(b)⟧).",
		"example.org ftp://example.org https://ann@example.org ⟦https://example.com⟧",
	}
	for _, want := range cases {
		got := ""
		for _, s := range spans(&pb.Text{Text: strings.NewReplacer("⟦", "", "⟧", "").Replace(want)}) {
			if s.Link != "" {
				s.Text = "⟦" + s.Text + "⟧"
			}
			got += s.Text
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLinks_NeedTheRightToSendLinks(t *testing.T) {
	for _, text := range []string{"看www.例子.测试", "www.пример.рф", "www.1.example", "WWW.x.example"} {
		found := slices.ContainsFunc(spans(&pb.Text{Text: text}), func(s span) bool { return s.Link != "" })
		if needed := conversation.RequiredRights(pb.TextContent(text)).Has(pb.Right_SEND_LINKS); !found || !needed {
			t.Errorf("%q: link = %v, right needed = %v, want both", text, found, needed)
		}
	}
}
