package ages

import (
	"golang.org/x/text/language"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var byCountry = policy.NewBool("min_age_by_country", false, policy.Setting[bool]{
	Profiles: map[string]bool{"baba": true},
	About: "asks users for their country and raises min_age to that country's age of digital consent: up to 16 in the European Economic " +
		"Area, and 14 in China and South Korea. The country is not stored. This does not apply to a token's birthdate claim."})

// minAgeIn returns the minimum age for residents of country, or min_age if country is empty.
func minAgeIn(v entity.Viewer, country string) (int, error) {
	if country == "" || !byCountry.Of(v) {
		return user.MinAge.Of(v), nil
	}
	region, err := language.ParseRegion(country)
	if err != nil || !region.IsCountry() {
		return 0, errInvalidCountry
	}
	return max(user.MinAge.Of(v), consentAge(region.Canonicalize().String())), nil
}

// consentAge returns a country's age of digital consent if it is above 13, and 0 otherwise. See Article 8
// of the GDPR and its national implementations, China's PIPL and South Korea's PIPA.
func consentAge(country string) int {
	switch country {
	case "AT", "BG", "CN", "CY", "ES", "IT", "KR", "LT":
		return 14
	case "CZ", "DK", "FR", "GR", "SI", "GF", "GP", "MF", "MQ", "RE", "YT": // The last six are French overseas territories.
		return 15
	case "DE", "HR", "HU", "IE", "LI", "LU", "NL", "PL", "RO", "SK":
		return 16
	}
	return 0
}
