package docsite

import (
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	maxPages       = 40
	maxManualLines = 9000
	maxPageLines   = 400
	// maxOpeningLines is how far down a page its first tested example can start.
	maxOpeningLines = 45
)

func lineCount(file string) int { return strings.Count(readText(file), "\n") }

func readText(file string) string { return string(must(fs.ReadFile(repository, file))) }

func TestManual_FitsItsBudget(t *testing.T) {
	budgets := map[string]int{"README.md": 80, "ARCHITECTURE.md": 250}
	pages := slices.DeleteFunc(written(".md"), func(file string) bool { return !strings.HasPrefix(file, "docs/") })
	total := 0
	for _, file := range pages {
		total += lineCount(file)
		budgets[file] = maxPageLines
	}
	budgets["docs/limitations.md"] = 80
	if len(pages) > maxPages || total > maxManualLines {
		t.Errorf("docs has %d pages and %d lines, want at most %d and %d", len(pages), total, maxPages, maxManualLines)
	}
	for file, budget := range budgets {
		if got := lineCount(file); got > budget {
			t.Errorf("%s has %d lines, want at most %d", file, got, budget)
		}
	}
}

func TestManual_GuidesOpenWithTestedExample(t *testing.T) {
	namedBlock := regexp.MustCompile("^```\\w+ \\S")
	for _, c := range newSite(example()).chapters() {
		for _, p := range c.Pages {
			if c.Title == "Look up" {
				continue
			}
			if i := slices.IndexFunc(strings.Split(p.text(), "\n"), namedBlock.MatchString); i < 0 || i >= maxOpeningLines {
				t.Errorf("%s.md has no named block of code in its first %d lines", p.Name, maxOpeningLines)
			}
		}
	}
}

func TestManual_KeepsNoDiary(t *testing.T) {
	citation := regexp.MustCompile(`(?i)\bdecisions? \d+\b`)
	history := regexp.MustCompile(`\| Goal \||\b[Cc]ommit [0-9a-f]{7,40}\b`)
	for _, file := range slices.Concat(written(".md"), written(".go"), written(".proto"), written(".ts"), written(".tsx")) {
		text := readText(file)
		found := citation.FindString(text)
		if strings.HasPrefix(file, "docs/") && strings.HasSuffix(file, ".md") || file == "README.md" {
			found += history.FindString(text)
		}
		if found != "" {
			t.Errorf("%s has %q; state the fact in place, and leave the history to commits", file, found)
		}
	}
}

func TestLinks_ServeRepositoryFilesAsPaths(t *testing.T) {
	s := example("dev")
	says(t, s, "/docs/upgrade.md", "changelog (`CHANGELOG.md` in the repository)", "!](../")
	says(t, s, "/docs/api", `<a href="/docs/errors"><code>/docs/errors</code></a>`)
}
