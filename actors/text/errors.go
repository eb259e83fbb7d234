package text

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errSearchQueryTooLong = entity.DefineError(entity.TooLarge, "search_query_too_long",
		"the search query is too long; use at most {max_words} words and {max_characters} characters")
)
