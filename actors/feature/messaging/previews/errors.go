package previews

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errLinkPreviewNotChangeable = entity.DefineError(entity.Denied, "link_preview_not_changeable",
		"you can change the preview only of a text message that you wrote")
	errLinkPreviewTooLate = entity.DefineError(entity.Expired, "link_preview_too_late",
		"it is too late to add a preview; edit the message instead")
)
