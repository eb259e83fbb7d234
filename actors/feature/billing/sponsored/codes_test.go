package sponsored

import (
	"strings"
	"testing"
)

func TestCodes_AcceptOnlyCurrentOnes(t *testing.T) {
	for _, test := range []struct {
		valid     func(string) bool
		good, bad string
	}{
		{isLanguage, "en ru zh he id no nb tl uk", "xx zz qq iw in EN eng e gb"},
		{isCountry, "GB NL US CN HK TW XK", "UK XX ZZ EU UN SU YU DD QO AA gb GBR 826"},
	} {
		for code := range strings.FieldsSeq(test.good) {
			if !test.valid(code) {
				t.Errorf("%q is rejected", code)
			}
		}
		for code := range strings.FieldsSeq(test.bad) {
			if test.valid(code) {
				t.Errorf("%q is accepted", code)
			}
		}
	}
}
