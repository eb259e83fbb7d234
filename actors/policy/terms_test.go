package policy

import (
	"testing"
	"time"
)

func TestTerms_Required(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2027, 1, n, 0, 0, 0, 0, time.UTC) }
	terms := &Terms{{Number: 1, From: day(1)}, {Number: 2, From: day(2)}, {Number: 3, From: day(3), Material: true}, {Number: 4, From: day(4)}}
	for _, c := range []struct {
		terms    *Terms
		accepted uint32
		day      int
		want     bool
	}{
		{nil, 0, 9, false},
		{&Terms{}, 0, 9, false},
		{terms, 0, 0, false}, // No version applies yet.
		{terms, 0, 1, true},
		{terms, 1, 1, false},
		{terms, 1, 2, false}, // The change is not material.
		{terms, 1, 3, true},
		{terms, 2, 4, true}, // The material change came before the current version.
		{terms, 3, 4, false},
		{terms, 4, 4, false},
		{terms, 4, 2, false}, // The clock was set back.
	} {
		if got := c.terms.Required(c.accepted, day(c.day)); got != c.want {
			t.Errorf("accepted %d, day %d: %v, want %v", c.accepted, c.day, got, c.want)
		}
	}
}
