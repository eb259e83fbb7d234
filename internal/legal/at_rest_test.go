package legal

import (
	"strings"
	"testing"
)

func TestAtRest_EachProtectionHasItsOwnTextInEveryLanguage(t *testing.T) {
	terms, err := Load("", policyFor(t))
	if err != nil {
		t.Fatal(err)
	}
	current := AtRest{Threshold: 2, Holders: 3}
	seen := map[string]bool{}
	for _, text := range (*WithPolicy(terms, policyFor(t), func() AtRest { return current }))[0].Texts {
		for current.Protection = range atRestNotices {
			notice := current.notice(text.Language)
			if seen[notice] || strings.Contains(notice, "%") || !strings.Contains(text.Markdown(), notice) {
				t.Errorf("%s in %s: %q is untranslated, malformed or missing from the terms", current.Protection, text.Language, notice)
			}
			seen[notice] = true
		}
	}
}
