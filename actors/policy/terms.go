package policy

import (
	"strings"
	"time"
)

// Terms lists the versions of a tenant's terms of service, oldest first.
type Terms []TermsVersion

// A TermsVersion is one version of the terms.
type TermsVersion struct {
	Number uint32
	From   time.Time // when the version takes effect
	// Material means that users who accepted an earlier version must also accept this one.
	Material bool
	Texts    []TermsText // one per language; the first is the fallback
}

// A TermsText is the text of a version in one language, in Markdown.
type TermsText struct {
	Language string
	Text     string // may contain {{stored}}; shared between tenants
	// Inventory, if not nil, returns the tenant's replacement for {{stored}}.
	Inventory func() string
}

// Markdown returns the text that users see.
func (t TermsText) Markdown() string {
	if t.Inventory == nil {
		return t.Text
	}
	return strings.ReplaceAll(t.Text, "{{stored}}", t.Inventory())
}

// Current returns the version that applies at a time, or nil.
func (t *Terms) Current(now time.Time) (current *TermsVersion) {
	if t == nil {
		return nil
	}
	for i := range *t {
		if v := &(*t)[i]; !v.From.After(now) {
			current = v
		}
	}
	return current
}

// Version returns the version with a number, or nil.
func (t *Terms) Version(number uint32) *TermsVersion {
	if t == nil {
		return nil
	}
	for i := range *t {
		if (*t)[i].Number == number {
			return &(*t)[i]
		}
	}
	return nil
}

// Required reports whether a user must accept the current version. accepted is the last version that they
// accepted, or 0.
func (t *Terms) Required(accepted uint32, now time.Time) bool {
	current := t.Current(now)
	if current == nil || accepted >= current.Number {
		return false
	}
	material := accepted == 0
	for _, v := range *t {
		material = material || v.Material && v.Number > accepted && v.Number <= current.Number
	}
	return material
}
