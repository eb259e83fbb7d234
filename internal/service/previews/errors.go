package previews

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errLinkPreviewsDisabled = entity.DefineError(entity.Denied, "link_previews_disabled",
		"link previews are turned off")
	errTooManyLinkPreviews = entity.DefineError(entity.Exhausted, "too_many_link_previews",
		"too many link previews were requested; try again in a moment")
)
