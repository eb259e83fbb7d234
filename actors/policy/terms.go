package policy

import "time"

// Terms are the versions of the texts that the users of a tenant accept, the oldest first.
type Terms []TermsVersion

// A TermsVersion is one version of the terms.
type TermsVersion struct {
	Number uint32
	From   time.Time // it applies from then on, until the next version does
	// Material means that people who have accepted an earlier version have to accept this one.
	Material bool
	Texts    []TermsText // the first is for people whose language is missing
}

// A TermsText is the text of a version in one language, in Markdown.
type TermsText struct{ Language, Text string }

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

// Required reports whether somebody who has accepted a version (0: none) has to accept the
// current one.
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
