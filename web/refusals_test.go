package web

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const refusalsFile = "src/i18n/refusals.json"

var (
	// refusalPattern finds what a person can be told although their screen has sent a valid request.
	refusalPattern = regexp.MustCompile(`Errorf\(entity\.(?:Denied|TooLarge|Expired|Conflict),\s*("(?:[^"\\]|\\.)*")`)
	// developerErrorPattern fits sentences that name a method, a field or a header, or that are about the size of a request.
	developerErrorPattern = regexp.MustCompile(`[A-Z][a-z]+\.[A-Z]|[a-z]_[a-z]|Kith-User|clients cannot|at a time|\brequest (can|would)|one request|bytes|attribute|entities|number (is|belongs)`)
	// passThroughFormats are passed on from elsewhere, or put into words by their screen.
	passThroughFormats = []string{"%s", "this needs %s"}
	// featuresWithoutUI are features that only operators and back ends use.
	featuresWithoutUI = []string{"backend", "webhooks"}
)

func TestRefusals_AreTranslated(t *testing.T) {
	known := readTranslations(t)
	for path, source := range readGoSources(t, "../actors/conversation", "../actors/feature", "../actors/user") {
		if slices.Contains(featuresWithoutUI, filepath.Base(filepath.Dir(path))) {
			continue
		}
		for _, found := range refusalPattern.FindAllStringSubmatch(source, -1) {
			sentence, _ := strconv.Unquote(found[1]) // The compiler has accepted it.
			if _, ok := known[sentence]; !ok && !slices.Contains(passThroughFormats, sentence) && !developerErrorPattern.MatchString(sentence) {
				t.Errorf("web/%s lacks %q, of %s", refusalsFile, sentence, path[3:])
			}
		}
	}
}

func TestRefusals_TranslationsMatchServer(t *testing.T) {
	var all strings.Builder
	for _, source := range readGoSources(t, "../actors", "../gateway", "../internal/service", "../internal/llm", "../internal/media") {
		all.WriteString(source)
	}
	value := regexp.MustCompile(`\$\d`)
	for sentence, words := range readTranslations(t) {
		if !strings.Contains(all.String(), strconv.Quote(sentence)) {
			t.Errorf("the server does not say %q any more", sentence)
		}
		for _, language := range []string{"ru", "zh"} {
			beyond := func(v string) bool { return int(v[1]-'0') > strings.Count(sentence, "%") }
			if said := words[language]; said == "" || slices.ContainsFunc(value.FindAllString(said, -1), beyond) {
				t.Errorf("%q is %q in %s, want a sentence with no other values", sentence, said, language)
			}
		}
	}
}

// readTranslations returns the words for each sentence, by language.
func readTranslations(t *testing.T) (known map[string]map[string]string) {
	t.Helper()
	text, err := os.ReadFile(refusalsFile)
	if err == nil {
		err = json.Unmarshal(text, &known)
	}
	if err != nil {
		t.Fatal(err)
	}
	return known
}

// readGoSources returns the Go files of some folders by their paths, without tests and generated code.
func readGoSources(t *testing.T, folders ...string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, folder := range folders {
		err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "/pb/") {
				return err
			}
			text, err := os.ReadFile(path)
			all[path] = string(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}
