package actors_test

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// maxAreaReadmeLines keeps an area's README on one screen.
const maxAreaReadmeLines = 25

func TestAreas_ListEveryFeature(t *testing.T) {
	for _, area := range subdirectories(t, "feature") {
		readme := areaReadme(t, area)
		for _, feature := range subdirectories(t, path.Join("feature", area)) {
			if !strings.Contains(readme, "\n| ["+feature+"]("+feature+")") {
				t.Errorf("actors/feature/%s/README.md has no row for %s", area, feature)
			}
		}
	}
}

func TestAreas_ListEveryService(t *testing.T) {
	var readmes []string
	for _, area := range subdirectories(t, "feature") {
		readmes = append(readmes, areaReadme(t, area))
	}
	for _, service := range subdirectories(t, "../internal/service") {
		row := regexp.MustCompile(`(?m)^\|.*/internal/service/` + service + `\)`)
		if !slices.ContainsFunc(readmes, row.MatchString) {
			t.Errorf("no row in actors/feature/*/README.md links to internal/service/%s", service)
		}
	}
}

func TestAreas_AreInArchitecturePage(t *testing.T) {
	page := readMarkdown(t, "../ARCHITECTURE.md")
	for _, area := range subdirectories(t, "feature") {
		_, rest, found := strings.Cut(page, "(actors/feature/"+area+"/README.md) | ")
		if !found {
			t.Errorf("ARCHITECTURE.md has no row for the area %s", area)
			continue
		}
		cell, _, _ := strings.Cut(rest, " |")
		got := strings.Split(cell, ", ")
		slices.Sort(got)
		want := subdirectories(t, path.Join("feature", area))
		if !slices.Equal(got, want) {
			t.Errorf("ARCHITECTURE.md lists %v for the area %s, want %v", got, area, want)
		}
	}
}

func TestAreas_AreInWebClient(t *testing.T) {
	webDirs := subdirectories(t, "../web/src")
	for _, area := range subdirectories(t, "feature") {
		if !slices.Contains(webDirs, area) {
			t.Errorf("web/src has no directory for the area %s", area)
		}
	}
}

func TestAreas_HaveShortReadmes(t *testing.T) {
	for _, area := range subdirectories(t, "feature") {
		if n := strings.Count(areaReadme(t, area), "\n"); n > maxAreaReadmeLines {
			t.Errorf("actors/feature/%s/README.md has %d lines, want at most %d", area, n, maxAreaReadmeLines)
		}
	}
}

// subdirectories returns the sorted names of the directories in dir.
func subdirectories(t *testing.T, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, entry := range entries {
		if entry.IsDir() {
			names = append(names, entry.Name())
		}
	}
	return names
}

func areaReadme(t *testing.T, area string) string {
	t.Helper()
	return readMarkdown(t, path.Join("feature", area, "README.md"))
}

func readMarkdown(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
