package publicpages

import (
	"os"
	"regexp"
	"testing"
)

func TestTranslations_AreComplete(t *testing.T) {
	for _, file := range []string{"page.html", "processors.html", "publicpages.go", "list.go", "posts.go", "meetups.go", "structured_data.go"} {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, said := range regexp.MustCompile(`\.(?:Say|Count)[ (]"([^"]+)"`).FindAllStringSubmatch(string(source), -1) {
			for _, l := range Languages[1:] {
				if l.Say(said[1]) == said[1] {
					t.Errorf("internal/legal/words/%s.txt needs a line: %s = …", l.Code, said[1])
				}
			}
		}
	}
}
