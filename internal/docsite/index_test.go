package docsite

import (
	"flag"
	"io/fs"
	"os"
	"testing"

	"kith.example/docs"
)

var rewrite = flag.Bool("rewrite", false, "regenerate docs/README.md")

// repositoryIndex is the index for readers of the repository. A server generates its own index.
const repositoryIndex = "README.md"

const indexHeader = `<!-- Generated from chapters.go: go test ./internal/docsite -run TestIndex -rewrite -->

# Kith documentation

Every Kith server serves these pages at ` + "`/docs`" + `, with an interactive reference for each API method. To get one, [run Kith](../README.md#run-it).
To work on Kith itself, read the [architecture overview](../ARCHITECTURE.md).`

func TestIndex_MatchesChapters(t *testing.T) {
	var want markdown
	want.line("%s", indexHeader)
	for _, c := range newSite(example()).chapters() {
		want.line("\n## %s\n", c.Title)
		for _, p := range c.Pages {
			if _, err := fs.Stat(docs.Files, p.Name+".md"); err == nil {
				want.line("- [%s](%s.md): %s", p.Title, p.Name, p.About)
			} else {
				want.line("- %s, at `%s/%s` on a running server: %s", p.Title, home, p.Name, p.About)
			}
		}
	}
	const file = "../../docs/" + repositoryIndex
	if *rewrite {
		check(os.WriteFile(file, []byte(want.String()), 0o644))
	}
	if string(must(os.ReadFile(file))) != want.String() {
		t.Errorf("docs/%s is out of date; run go test ./internal/docsite -run TestIndex -rewrite", repositoryIndex)
	}
}
