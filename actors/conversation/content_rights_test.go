package conversation

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"kith.example/actors/pb"
)

// web/src/components/text/spans.test.ts checks that the web client links exactly the marked parts of these texts.
func TestHasLink_MatchesWebClient(t *testing.T) {
	data, err := os.ReadFile("testdata/bare_links.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []string
	if err := json.Unmarshal(data, &cases); err != nil {
		t.Fatal(err)
	}
	for _, marked := range cases {
		text := strings.NewReplacer("⟦", "", "⟧", "").Replace(marked)
		if got, want := hasLink(text), text != marked; got != want {
			t.Errorf("hasLink(%q) = %v, want %v", text, got, want)
		}
	}
}

func TestRequiredRights_ExternalFileIsLink(t *testing.T) {
	for ref, want := range map[string]Rights{
		"kith-00":          NewRights(pb.Right_SEND_FILES),
		"https://x.test/a": NewRights(pb.Right_SEND_FILES, pb.Right_SEND_LINKS),
	} {
		if got := RequiredRights(&pb.Content{Type: &pb.Content_File{File: &pb.File{Media: &pb.Media{Ref: ref}}}}); got != want {
			t.Errorf("%s requires %v, want %v", ref, got.List(), want.List())
		}
	}
}
