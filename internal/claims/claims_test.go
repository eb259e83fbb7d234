package claims_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"kith.example/actors/policy"
	"kith.example/internal/claims"
	_ "kith.example/internal/intrusion" // Declares a policy key that a claim requires.
	"kith.example/test/sim"
)

// missingClaims is the number of claims that lack a feature or a proof. Never raise it.
const missingClaims = 5

// policyFiles matches the policies' texts, in the order of profiles. They belong to their authors, so they are
// outside the repository.
const policyFiles = "../../../shared/seeds/*.txt"

// browserTests is the value of Claim.Test for claims about the web client.
const browserTests = "web/test/claims.test.mjs"

var profiles = []string{"kaliu", "baba", "easemob", "chatters"}

func TestClaims_MissingOnlyFalls(t *testing.T) {
	if got := len(inGroup(claims.All(), claims.Missing)); got != missingClaims {
		t.Errorf("%d claims are missing, want %d; if you proved a claim, lower missingClaims", got, missingClaims)
	}
}

func TestClaims_HaveEvidence(t *testing.T) {
	var tests []byte
	for _, file := range []string{"test/features/claims_test.go", "test/server/claims_test.go", "internal/service/signin/claims_test.go", browserTests} {
		text, err := os.ReadFile("../../" + file)
		must(t, err)
		tests = append(tests, text...)
	}
	seen := map[string]bool{}
	for _, c := range claims.All() {
		switch {
		case seen[c.ID] || c.Text == "" || len(c.Sources) == 0 || !slices.Contains(claims.Statuses, c.Status):
			t.Errorf("%s needs a unique ID, a text, sources and a known status", c.ID)
		case len(c.Settings) > 0 && c.Status != claims.Config:
			t.Errorf("%s needs settings, so its status must be config", c.ID)
		case (c.Status == claims.Test || len(c.Settings) > 0) != (len(c.Faults) > 0):
			t.Errorf("%s must have faults if and only if it is tested", c.ID)
		case c.Status == claims.Missing && c.Note == "":
			t.Errorf("%s needs a note that says what is missing", c.ID)
		case c.Test == browserTests:
			if !strings.Contains(string(tests), "claimTest('"+c.ID+"'") {
				t.Errorf("%s has no claimTest in %s", c.ID, c.Test)
			}
		case c.Test != "" && !regexp.MustCompile(`func `+c.Test+`\(.*\n(\t.*\n)*\tclaimstest.Prove\(`).Match(tests):
			t.Errorf("%s: %s does not exist, or does not call claimstest.Prove", c.ID, c.Test)
		}
		seen[c.ID] = true
	}
}

// If a setting breaks a script, either the server must reject it or kith policy check must report it.
func TestClaims_RequireSettingsThatBreakThem(t *testing.T) {
	for _, profile := range profiles {
		defaults, _ := policy.Profile(profile)
		for _, c := range claims.Of(profile) {
			if unmet := c.Unmet(&defaults); len(unmet) > 0 {
				t.Errorf("%s: the profile %s does not have %s", c.ID, profile, unmet)
			}
			for _, fault := range c.Faults {
				if p := defaults; c.Test == "" && sim.Override(&p, fault) == nil && p.Validate() == nil && len(c.Unmet(&p)) == 0 {
					t.Errorf("%s: nothing reports %s under %s; add the key to requires", c.ID, fault, profile)
				}
			}
		}
	}
}

func TestClaims_CoverEverySentence(t *testing.T) {
	files, err := filepath.Glob(policyFiles)
	must(t, err)
	if len(files) == 0 {
		t.Skip("needs the policies' texts in " + policyFiles)
	}
	for i, profile := range profiles {
		text, err := os.ReadFile(files[i])
		must(t, err)
		claimed := sentenceStatuses(profile)
		for source, sentence := range splitSentences(string(text)) {
			if claimed[source] == "" {
				t.Errorf("%s %s has no claim: %s", profile, source, sentence)
			}
			delete(claimed, source)
		}
		for source := range claimed {
			t.Errorf("%s %s is not a sentence of the policy", profile, source)
		}
	}
}

var (
	// A section number starts a line, or directly follows the previous heading.
	sectionNumber = regexp.MustCompile(`(?:^[-. ]*|[a-zа-я])(\d+\.[\d.]*) `)
	// A period after a number or a single letter is a list marker.
	sentenceEnd = regexp.MustCompile(`(\S[^\d\s][.!?]) `)
)

// splitSentences returns a policy's sentences, list items and headings, keyed as in Claim.Sources.
func splitSentences(text string) map[string]string {
	all := map[string]string{}
	section := "0"
	for line := range strings.Lines(text) {
		for _, match := range sectionNumber.FindAllStringSubmatch(line, -1) {
			section = strings.TrimRight(match[1], ".")
		}
		for sentence := range strings.Lines(sentenceEnd.ReplaceAllString(line, "$1\n")) {
			sentence = strings.TrimSpace(sentence)
			if strings.ContainsFunc(sentence, unicode.IsLetter) {
				hash := sha256.Sum256([]byte(sentence))
				all[fmt.Sprintf("%s:%x", section, hash[:3])] = sentence
			}
		}
	}
	return all
}
