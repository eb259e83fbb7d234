// Package legal loads the terms that users accept before using a server. The default terms are in the kith
// directory. An operator can supply a directory per tenant, with the same layout:
//
//	1/version.toml  from = 2027-01-01  the effective date
//	                material = true    users who accepted an earlier version must accept again
//	1/en.md         the English text; at least one language is required
//	1/ru.md         the Russian text
//	2/…             the next version; keep earlier ones so that users can see what changed
//
// The placeholder {{stored}} expands to the list of personal data that the server stores. The list is
// generated from the table declarations, so it is always complete.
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
	"sync"
	"time"

	"github.com/pelletier/go-toml/v2"

	"kith.example/actors/policy"
)

//go:embed developers kith words
var own embed.FS

const (
	// maxTextBytes ensures that a response containing a text and its diff fits in one frame.
	maxTextBytes = 48 << 10
	// maxParagraphs limits the paragraphs per text, because diffing two versions takes quadratic time and
	// memory.
	maxParagraphs = 300
	// maxVersions limits the number of versions, because all texts are held in memory.
	maxVersions = 100
)

// DeveloperTerms is the folder name with which Load returns the default terms of the developer portal.
const DeveloperTerms = "(developers)"

// Load reads the terms from the directory folder, or returns the default terms if folder is "". The
// tenant's policy, pol, supplies the retention periods for {{stored}}.
func Load(folder string, pol *policy.Policy) (*policy.Terms, error) {
	files, err := fs.Sub(own, "kith")
	if folder == DeveloperTerms {
		files, err = fs.Sub(own, "developers")
	} else if folder != "" {
		files = os.DirFS(folder)
		err = nil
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

// WithPolicy returns terms for another tenant. It shares the texts, and builds the tenant's data inventory
// when a user first reads it. If atRest is not nil, the inventory ends with the server's current encryption
// at rest, which can change while the server runs.
func WithPolicy(terms *policy.Terms, pol *policy.Policy, atRest func() AtRest) *policy.Terms {
	versions := slices.Clone(*terms)
	for i, v := range versions {
		versions[i].Texts = nil
		for _, t := range v.Texts {
			versions[i].Texts = append(versions[i].Texts, textFor(t, pol, atRest))
		}
	}
	return &versions
}

func textFor(t policy.TermsText, pol *policy.Policy, atRest func() AtRest) policy.TermsText {
	t.Inventory = sync.OnceValue(func() string { return DataInventory(t.Language, pol) })
	if inventory := t.Inventory; atRest != nil {
		t.Inventory = func() string { return inventory() + "\n\n" + atRest().notice(t.Language) }
	}
	return t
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
		version.Number = uint32(n)
		if n > 1 && !version.From.After(terms[n-2].From) {
			return nil, fmt.Errorf("version %d must take effect after version %d", n, n-1)
		}
		terms = append(terms, version)
	}
	if len(terms) == 0 || len(terms) > maxVersions {
		return nil, fmt.Errorf("found %d versions; expected 1 to %d directories named 1, 2 and so on", len(terms), maxVersions)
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
		return v, fmt.Errorf("%s/version.toml needs from = YYYY-MM-DD; the only other allowed key is material (%w)", folder, err)
	}
	v.From = says.From.AsTime(time.UTC)
	v.Material = says.Material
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
		t := textFor(policy.TermsText{Language: language, Text: strings.TrimSpace(string(text))}, pol, nil)
		if whole := t.Markdown(); len(whole) > maxTextBytes || strings.Count(whole, "\n\n") >= maxParagraphs {
			return v, fmt.Errorf("%s is too long: the limit is %d KiB and %d paragraphs", name, maxTextBytes>>10, maxParagraphs)
		}
		v.Texts = append(v.Texts, t)
	}
	if len(v.Texts) == 0 {
		return v, fmt.Errorf("%s has no text; add a file such as en.md", folder)
	}
	slices.SortStableFunc(v.Texts, func(a, b policy.TermsText) int { // English sorts first because it is the fallback.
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
