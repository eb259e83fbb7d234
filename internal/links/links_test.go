package links

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
)

// readCases returns texts with their links in ⟦brackets⟧. The web client's tests read the same files.
func readCases(t *testing.T, path string) (cases []string) {
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &cases)
	}
	if err != nil {
		t.Fatal(err)
	}
	return cases
}

func checkCases(t *testing.T, cases []string) {
	for _, want := range cases {
		got := strings.NewReplacer("⟦", "", "⟧", "").Replace(want)
		for _, l := range slices.Backward(FindAll(got)) {
			got = got[:l.From] + "⟦" + got[l.From:l.To] + "⟧" + got[l.To:]
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFindAll_MatchesWebClient(t *testing.T) {
	checkCases(t, readCases(t, "testdata/links.json"))
	// The web client knows fewer top-level domains, so only the texts in which it finds links apply.
	bare := readCases(t, "../../actors/conversation/testdata/bare_links.json")
	checkCases(t, slices.DeleteFunc(bare, func(text string) bool { return !strings.Contains(text, "⟦") }))
}

func TestFindAll_AddressesWithoutHTTP(t *testing.T) {
	checkCases(t, []string{
		"⟦192.168.1.10:8080/x⟧, [⟦10.0.0.1⟧] (⟦10.0.0.1:22⟧).",
		"1.5 1.2.3 1.2.3.4.5 256.1.1.1 v1.2.3.4 notes.txt react@18.2",
		"⟦ftp://ann:pw@example.org/a⟧ ssh://example.org /etc/example.org",
		"[⟦example.org/a⟧] “⟦example.org/b⟧” ⟦example.org/c⟧… ⟦example.org⟧- ⟦例子.中国⟧",
		"⟦example.org/?to=https://example.com/⟧ see.⟦https://example.org⟧",
	})
}
