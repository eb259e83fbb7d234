package ages

import (
	"golang.org/x/text/language"

	"kith/actors/entity"
	"kith/actors/policy"
	"kith/actors/user"
)

var byCountry = policy.NewBool("min_age_by_country", false, policy.Setting[bool]{
	Profiles: map[string]bool{"baba": true},
	About: "also asks people where they live, and raises min_age to the age from which that country lets them agree to the use of their data: " +
		"up to 16 in the European Economic Area, 14 in China and South Korea. The country is not stored. It has no effect on the claim birthdate."})

// leastAgeIn returns from which age somebody who lives in a country can use the server. The country
// may be empty.
func leastAgeIn(v entity.Viewer, country string) (int, error) {
	if country == "" || !byCountry.Of(v) {
		return user.MinAge.Of(v), nil
	}
	region, err := language.ParseRegion(country)
	if err != nil || !region.IsCountry() {
		return 0, errCountry()
	}
	return max(user.MinAge.Of(v), consentAge(region.Canonicalize().String())), nil
}

// consentAge returns from which age people can agree to the use of their data, for countries in which
// that is more than 13: by article 8 of the GDPR and the laws under it, China's PIPL and South Korea's PIPA.
func consentAge(country string) int {
	switch country {
	case "AT", "BG", "CN", "CY", "ES", "IT", "KR", "LT":
		return 14
	case "CZ", "DK", "FR", "GR", "SI", "GF", "GP", "MF", "MQ", "RE", "YT": // The last six are parts of France.
		return 15
	case "DE", "HR", "HU", "IE", "LI", "LU", "NL", "PL", "RO", "SK":
		return 16
	}
	return 0
}

func errCountry() error {
	return entity.Errorf(entity.Invalid, "country must be the code of a country, such as DE")
}
