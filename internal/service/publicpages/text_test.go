package publicpages

import (
	"strings"
	"testing"

	"kith.example/actors/pb"
)

func TestSpans_LimitLinksAndKeepText(t *testing.T) {
	marked := &pb.Text{Text: strings.Repeat("a http://b ", 300)}
	for i := range uint32(300) {
		marked.Entities = append(marked.Entities, &pb.TextEntity{Type: "link", Offset: 11 * i, Length: 1, Value: "https://c"})
	}
	for _, text := range []*pb.Text{{Text: marked.Text}, marked} {
		links := 0
		words := ""
		for _, s := range spans(text) {
			words += s.Text
			if s.Link != "" {
				links++
			}
		}
		if links < 50 || links > 70 || words != text.Text {
			t.Errorf("%d links in %d bytes, want about 50 in %d", links, len(words), len(text.Text))
		}
	}
}
