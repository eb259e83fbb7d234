package botapi

import (
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The numbers of methods and of kinds of updates in Bot API 10.1.
const telegramMethods, telegramUpdates = 180, 26

func TestGuide_ListsEveryMethod(t *testing.T) {
	var names []string
	for _, m := range listMethods() {
		names = append(names, m.name)
	}
	checkGuideTable(t, "Methods", names, telegramMethods)
}

func TestGuide_ListsEveryUpdate(t *testing.T) {
	var names []string
	for field := range reflect.TypeFor[Update]().Fields() {
		if name, optional := strings.CutSuffix(field.Tag.Get("json"), ",omitempty"); optional {
			names = append(names, name)
		}
	}
	checkGuideTable(t, "Updates", names, telegramUpdates)
}

// checkGuideTable checks the table under a heading. Its columns are an area, the supported names and the others.
func checkGuideTable(t *testing.T, heading string, supported []string, total int) {
	guide, err := os.ReadFile("../../../docs/bots.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(guide), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	const supportedColumn = 2
	columns := map[string]int{}
	for _, row := range regexp.MustCompile(`(?m)^\|.*`).FindAllString(section, -1) {
		for column, cell := range strings.Split(row, "|") {
			for _, match := range regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(cell, -1) {
				if name := match[1]; (column == supportedColumn) != slices.Contains(supported, name) {
					t.Errorf("%s is in the wrong column of the guide", name)
				}
				columns[match[1]] = column
			}
		}
	}
	for _, name := range supported {
		if columns[name] == 0 {
			t.Errorf("the guide omits %s", name)
		}
	}
	if len(columns) != total {
		t.Errorf("the guide lists %d names, want %d", len(columns), total)
	}
}
