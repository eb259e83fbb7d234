package claims_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"kith.example/internal/claims"
)

const (
	pageFile = "../../docs/claims.md"
	// countsHeading starts the generated part of the page.
	countsHeading = "## Counts\n"
)

// testedWithSettings groups the config claims that list settings. Unlike other config claims, they have a test.
const testedWithSettings claims.Status = "config, tested"

// groups lists the page's groups of claims, in order. Each has a row in the counts table, and a section.
var groups = []claims.Status{claims.Missing, claims.Operator, claims.Config, testedWithSettings, claims.Test, claims.None}

func groupOf(c claims.Claim) claims.Status {
	if len(c.Settings) > 0 {
		return testedWithSettings
	}
	return c.Status
}

// sections has the heading and the introduction for each group.
var sections = map[claims.Status]string{
	claims.Missing:  "Missing\n\nDo not publish these promises without reading what is missing.",
	claims.Operator: "Duties of the operator\n\nSoftware cannot keep these promises for you.",
	claims.Config:   "Checked on your server\n\n`kith policy check` evaluates these claims.",
	testedWithSettings: "Tested with settings\n\nEach of these claims is tested as in the next section, with the settings that it needs added to the\n" +
		"profile. `kith policy check` warns you if they are not configured.",
	claims.Test: "Tested\n\nUnless a claim names a test, its test is the script with its name in `internal/claims/testdata`. The fault `drop`\n" +
		"discards a method's changes, `keep` prevents the deletion of a table's rows, `freeze` prevents sweeps from changing them, and `bug`\n" +
		"adds a hook that misuses data.",
	claims.None: "No promise\n\nThese sentences require nothing of the server or its operator.",
}

func TestPage_MatchesClaims(t *testing.T) {
	got, err := os.ReadFile(pageFile)
	must(t, err)
	introduction, _, _ := strings.Cut(string(got), countsHeading)
	want := introduction + countsHeading + countsTable()
	for _, status := range groups {
		if len(inGroup(claims.All(), status)) == 0 {
			continue
		}
		want += "\n## " + sections[status] + "\n\n| Claim | Description | Sections |\n| --- | --- | --- |\n"
		for _, c := range inGroup(claims.All(), status) {
			want += claimRow(c)
		}
	}
	if flag.Lookup("rewrite").Value.String() == "true" { // Package datadriven declares the flag.
		must(t, os.WriteFile(pageFile, []byte(want), 0o644))
	} else if string(got) != want {
		t.Error("docs/claims.md is out of date: run go test ./internal/claims -run TestPage -rewrite")
	}
}

func countsTable() string {
	table := "\nEach cell has the number of claims, and then of sentences. A sentence with several claims counts once, in the highest of their rows.\n\n" +
		"| Status | " + strings.Join(profiles, " | ") + " | All |\n| --- |" + strings.Repeat(" ---: |", len(profiles)+1) + "\n"
	for _, status := range groups {
		label := fmt.Sprintf("`%s`", status)
		if status == testedWithSettings {
			label = "`config`, [tested with its settings](#tested-with-settings)"
		}
		table += "| " + label + " |"
		total := 0
		for _, profile := range profiles {
			sentences := 0
			for _, s := range sentenceStatuses(profile) {
				if s == status {
					sentences++
				}
			}
			table += fmt.Sprintf(" %d (%d) |", len(inGroup(claims.Of(profile), status)), sentences)
			total += sentences
		}
		table += fmt.Sprintf(" **%d** (%d) |\n", len(inGroup(claims.All(), status)), total)
	}
	return table
}

func claimRow(c claims.Claim) string {
	text := strings.TrimSpace(c.Text + " " + c.Note)
	if len(c.Settings) > 0 {
		text += fmt.Sprintf(" **Needs `%s`.**", strings.Join(c.Settings, "`, `"))
	}
	if len(c.Choices) > 0 {
		text += fmt.Sprintf(" Users call `%s`.", strings.Join(c.Choices, "`, `"))
	}
	if len(c.Faults) > 0 {
		text += fmt.Sprintf(" %s detects `%s`.", cmp.Or(c.Test, "The script"), strings.Join(c.Faults, "`, `"))
	}
	var sources []string
	for _, profile := range c.Profiles() {
		var numbers []string
		for source := range strings.FieldsSeq(c.Sources[profile]) {
			number, _, _ := strings.Cut(source, ":")
			numbers = append(numbers, number)
		}
		sources = append(sources, profile+" "+strings.Join(slices.Compact(numbers), ", "))
	}
	return fmt.Sprintf("| `%s` | %s | %s |\n", c.ID, text, strings.Join(sources, "; "))
}

func inGroup(all []claims.Claim, status claims.Status) []claims.Claim {
	return slices.DeleteFunc(slices.Clone(all), func(c claims.Claim) bool { return groupOf(c) != status })
}

// sentenceStatuses returns the weakest status of each sentence that a profile's claims cite.
func sentenceStatuses(profile string) map[string]claims.Status {
	all := map[string]claims.Status{}
	for _, status := range groups {
		for _, c := range inGroup(claims.Of(profile), status) {
			for source := range strings.FieldsSeq(c.Sources[profile]) {
				all[source] = cmp.Or(all[source], status)
			}
		}
	}
	return all
}
