package publicpages

import "kith/actors/entity"

// Errors that clients can receive.
var (
	errPublicPageNotFound = entity.DefineError(entity.NotFound, "public_page_not_found",
		"the page or image was not found")
)
