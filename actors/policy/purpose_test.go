package policy

import (
	"strings"
	"testing"
)

func TestDeclarations_RejectInvalidPurpose(t *testing.T) {
	good := Purpose{"contacts", 1, "to find people", nil}
	for _, c := range []struct {
		purpose Purpose
		want    string // part of the expected error; empty if there is none
	}{
		{Purpose{"location", 1, "to find places", nil}, ""},
		{good, "contacts is declared twice"},
		{Purpose{"myPlaces", 1, "to find places", nil}, `"myPlaces" must be in snake case`},
		{Purpose{"location", 0, "to find places", nil}, "location needs a version"},
		{Purpose{"location", 1, "places", nil}, `starts with "to "`},
	} {
		err := purposes{good, c.purpose}.check()
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v, want %q", c.purpose, err, c.want)
		}
	}
}
