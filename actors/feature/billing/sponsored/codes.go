package sponsored

import "golang.org/x/text/language"

// isLanguage reports whether code is a current ISO 639-1 code, such as "en".
func isLanguage(code string) bool {
	tag, err := language.Deprecated.Parse(code)
	return len(code) == 2 && err == nil && tag.String() == code
}

// isCountry reports whether code is the current ISO 3166-1 alpha-2 code of a country, such as "GB" but not "UK".
func isCountry(code string) bool {
	region, err := language.ParseRegion(code)
	if err != nil || !region.IsCountry() || region.Canonicalize().String() != code {
		return false
	}
	switch code {
	case "AN", "CS", "NT", "SU", "YU", "FQ", "PC": // These were split up, so they have no single replacement.
		return false
	case "CP", "CQ", "DG", "EA", "EZ", "IC", "UN": // These are reserved, and no address or phone number maps to them.
		return false
	}
	return true
}
