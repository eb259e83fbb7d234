package search

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errSearchNameRequired = entity.DefineError(entity.Invalid, "search_name_required",
		"enter a name to search for")
	errSearchQueryRequired = entity.DefineError(entity.Invalid, "search_query_required",
		"enter a search term, or choose a sender or a message type")
)
