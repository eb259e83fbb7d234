package docsite

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kith.example/docs"
)

var repository = os.DirFS("../..")

// written returns the repository's files with the given extension, excluding dependencies and data.
func written(extension string) (names []string) {
	check(fs.WalkDir(repository, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && slices.Contains([]string{".git", "node_modules", "testdata", "data", "bin"}, d.Name()) && d.IsDir() {
			return fs.SkipDir
		}
		if path.Ext(name) == extension {
			names = append(names, name)
		}
		return err
	}))
	return names
}

var (
	markdownLink = regexp.MustCompile(`\]\(([^):/][^): ]*)\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation  = regexp.MustCompile(`[^a-z0-9 -]`)

	tableRow        = regexp.MustCompile(`(?m)^\|.*`)
	testName        = regexp.MustCompile(`\bTest[A-Z]\w+`)
	testDeclaration = regexp.MustCompile(`(?m)^func (Test\w+)`)
)

func TestLinks_ResolveInRepository(t *testing.T) {
	for _, from := range written(".md") {
		for _, link := range markdownLink.FindAllStringSubmatch(string(must(fs.ReadFile(repository, from))), -1) {
			to, place, _ := strings.Cut(link[1], "#")
			to = path.Join(path.Dir(from), to)
			if link[1][0] == '#' {
				to = from
			}
			if _, err := fs.Stat(repository, to); err != nil {
				t.Errorf("%s links to %s, which does not exist", from, to)
			} else if place != "" && !slices.Contains(placesIn(to), place) {
				t.Errorf("%s links to #%s, but %s has no such heading", from, place, to)
			}
		}
	}
}

func placesIn(file string) (places []string) {
	for _, h := range heading.FindAllStringSubmatch(string(must(fs.ReadFile(repository, file))), -1) {
		places = append(places, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-"))
	}
	return places
}

func TestThreatModel_EveryRowNamesExistingTests(t *testing.T) {
	declared := map[string]bool{}
	for _, file := range written(".go") {
		if !strings.HasSuffix(file, "_test.go") {
			continue
		}
		for _, match := range testDeclaration.FindAllSubmatch(must(fs.ReadFile(repository, file)), -1) {
			declared[string(match[1])] = true
		}
	}
	rows := tableRow.FindAllString(string(must(fs.ReadFile(repository, "SECURITY.md"))), -1)
	const headerRows = 2
	for _, row := range rows[headerRows:] {
		names := testName.FindAllString(row, -1)
		if len(names) == 0 {
			t.Errorf("this row names no test: %s", row)
		}
		for _, name := range names {
			if !declared[name] {
				t.Errorf("SECURITY.md names %s, which does not exist", name)
			}
		}
	}
}

func TestGuides_AreAllServed(t *testing.T) {
	files := Files(example("dev"))
	for _, name := range must(fs.Glob(docs.Files, "*.md")) {
		if _, body := files(home + "/" + name); body == nil && name != repositoryIndex {
			t.Errorf("%s is in no chapter", name)
		}
	}
}

// Only packages two levels deep are checked. Deeper packages are documented by their parent.
func TestArchitecture_MapListsEveryPackage(t *testing.T) {
	_, text, _ := strings.Cut(string(must(fs.ReadFile(repository, "ARCHITECTURE.md"))), "\n## Map\n")
	var mapped []string
	for _, line := range regexp.MustCompile(`(?m)^    (\S+)`).FindAllStringSubmatch(text, -1) {
		if _, err := fs.Stat(repository, line[1]); err != nil {
			t.Errorf("the map has %s, which does not exist", line[1])
		}
		mapped = append(mapped, line[1])
	}
	for _, file := range written(".go") {
		dir := path.Dir(file)
		if strings.Count(dir, "/") == 1 && !slices.Contains(mapped, dir) && !slices.Contains(mapped, path.Dir(dir)) {
			t.Errorf("the map in ARCHITECTURE.md lacks %s", dir)
			mapped = append(mapped, dir)
		}
	}
}
