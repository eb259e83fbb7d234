package gifs

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errGIFSearchDisabled = entity.DefineError(entity.Denied, "gif_search_disabled",
		"GIF search is turned off")
	errGIFProviderUnavailable = entity.DefineError(entity.Overloaded, "gif_provider_unavailable",
		"the GIF provider is not responding; try again later")
	errTooManyGIFRequests = entity.DefineError(entity.Exhausted, "too_many_gif_requests",
		"too many GIFs were requested; try again in a moment")
	errInvalidGIFRequest = entity.DefineError(entity.Invalid, "invalid_gif_request",
		"the GIF request is malformed or too long")
)
