package web

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// classRulePattern matches a rule whose selector is one class, including inside a media query.
var classRulePattern = regexp.MustCompile(`(?m)(?:^|[{}])\s*\.([\w-]+)(?::\S+)? \{`)

// A stylesheet is loaded with its screen, and is never unloaded. A class in two stylesheets would therefore break a
// screen only after the user has opened the other screen.
func TestStyles_ClassNamesAreUnique(t *testing.T) {
	sheets, err := filepath.Glob("src/*/*/*.css")
	if len(sheets) == 0 {
		t.Fatalf("there are no stylesheets (%v)", err)
	}
	shared, _ := filepath.Glob("src/components/*.css")
	sheets = append(sheets, shared...)
	owners := map[string]string{}
	for _, sheet := range sheets {
		if filepath.Dir(sheet) == "src/platform/console" { // The console is a separate page.
			continue
		}
		text, err := os.ReadFile(sheet)
		if err != nil {
			t.Fatal(err)
		}
		for _, rule := range classRulePattern.FindAllStringSubmatch(string(text), -1) {
			if other := owners[rule[1]]; other != "" && other != sheet {
				t.Errorf(".%s is in %s and in %s", rule[1], other, sheet)
			}
			owners[rule[1]] = sheet
		}
	}
}
