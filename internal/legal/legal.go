// Package legal loads the terms that users accept before using a server. The default terms are in
// the kith directory. An operator can supply a directory per tenant, with the same layout:
//
//	1/version.toml   from = 2027-01-01    the day from which the version applies
//	                 material = true      people who have accepted an earlier version accept it again
//	1/en.md          the text in English; at least one language is needed
//	1/ru.md          the same in Russian
//	2/…              the next version; earlier ones stay, so that people can see what has changed
//
// In a text, the line {{stored}} stands for the list of what the server stores about people. It is
// made from the declarations of the tables, so it is always complete.
package legal

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pelletier/go-toml/v2"

	"kith/actors/policy"
)

//go:embed kith words
var own embed.FS

const (
	// maxTextBytes bounds a text, so that a reply with it and its changes fits into a frame.
	maxTextBytes = 48 << 10
	// maxParagraphs bounds the paragraphs of a text, because comparing two versions takes time and
	// memory for each pair.
	maxParagraphs = 300
	// maxVersions bounds the versions of a folder. All texts are in memory.
	maxVersions = 100
)

// Load returns the terms in a folder, or Kith's own if folder is empty. Policy is that of the
// tenant: it says how long some data is stored.
func Load(folder string, pol *policy.Policy) (*policy.Terms, error) {
	files, err := fs.Sub(own, "kith")
	if folder != "" {
		files, err = os.DirFS(folder), nil
	}
	if err != nil {
		return nil, err
	}
	terms, err := read(files, pol)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", folder, err)
	}
	return terms, nil
}

func read(files fs.FS, pol *policy.Policy) (*policy.Terms, error) {
	var terms policy.Terms
	for n := 1; ; n++ {
		folder := strconv.Itoa(n)
		if _, err := fs.Stat(files, folder); errors.Is(err, fs.ErrNotExist) {
			break
		}
		version, err := readVersion(files, folder, pol)
		if err != nil {
			return nil, err
		}
		if version.Number = uint32(n); n > 1 && !version.From.After(terms[n-2].From) {
			return nil, fmt.Errorf("version %d must apply later than version %d", n, n-1)
		}
		terms = append(terms, version)
	}
	if len(terms) == 0 || len(terms) > maxVersions {
		return nil, fmt.Errorf("it has %d versions; it needs the folders 1, 2 and so on, at most %d", len(terms), maxVersions)
	}
	return &terms, nil
}

func readVersion(files fs.FS, folder string, pol *policy.Policy) (v policy.TermsVersion, err error) {
	about, err := fs.ReadFile(files, path.Join(folder, "version.toml"))
	if err != nil {
		return v, err
	}
	var says struct {
		From     toml.LocalDate `toml:"from"`
		Material bool           `toml:"material"`
	}
	if err := toml.NewDecoder(strings.NewReader(string(about))).DisallowUnknownFields().Decode(&says); err != nil || says.From == (toml.LocalDate{}) {
		return v, fmt.Errorf("%s/version.toml needs from = 2027-01-01, and can have material = true (%w)", folder, err)
	}
	v.From, v.Material = says.From.AsTime(time.UTC), says.Material
	names, err := fs.Glob(files, path.Join(folder, "*.md"))
	if err != nil {
		return v, err
	}
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return v, err
		}
		language := strings.TrimSuffix(path.Base(name), ".md")
		whole := strings.TrimSpace(strings.ReplaceAll(string(text), "{{stored}}", DataInventory(language, pol)))
		if len(whole) > maxTextBytes || strings.Count(whole, "\n\n") >= maxParagraphs {
			return v, fmt.Errorf("%s is too long: a text can have %d KiB and %d paragraphs", name, maxTextBytes>>10, maxParagraphs)
		}
		v.Texts = append(v.Texts, policy.TermsText{Language: language, Text: whole})
	}
	if len(v.Texts) == 0 {
		return v, fmt.Errorf("%s has no text, such as en.md", folder)
	}
	slices.SortStableFunc(v.Texts, func(a, b policy.TermsText) int { // English is for all others.
		return first(a.Language) - first(b.Language)
	})
	return v, nil
}

func first(language string) int {
	if language == "en" {
		return 0
	}
	return 1
}
