package discovery

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errDiscoveryAdultsOnly = entity.DefineError(entity.Denied, "discovery_adults_only",
		"only adults can search by area or search for events and pages")
	errDiscoveryDisabled = entity.DefineError(entity.Unsupported, "discovery_disabled",
		"public search and recommendations are turned off on this server")
	errListingNotFound = entity.DefineError(entity.NotFound, "listing_not_found",
		"this item is not publicly listed")
	errDiscoveryRateLimited = entity.DefineError(entity.Exhausted, "discovery_rate_limited",
		"too many searches; try again in a few seconds")
	errDiscoveryQueryEmpty = entity.DefineError(entity.Invalid, "discovery_query_empty",
		"a search term or tag must contain a letter, a digit or a symbol")
	errPageSearchFilterRequired = entity.DefineError(entity.Invalid, "page_search_filter_required",
		"to search for pages, enter a search term, a tag or an area")
	errPageNotListed = entity.DefineError(entity.Denied, "page_not_listed",
		"to add tags or an area, you must be an adult and allow your page to appear in search")
	errTooManyPageTags = entity.DefineError(entity.TooLarge, "too_many_page_tags",
		"a page can have at most {limit} tags")
	errDiscoveryConsentAdultsOnly = entity.DefineError(entity.Denied, "discovery_consent_adults_only",
		"only adults can turn on recommendations or list their page in search")
	errRecommendationsConsentRequired = entity.DefineError(entity.Denied, "recommendations_consent_required",
		"recommendations are available only to adults who have turned them on")
)
