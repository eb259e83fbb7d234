package server

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errConfigurationUnreadable = entity.DefineError(entity.Conflict, "configuration_unreadable",
		"the node cannot read its configuration; run kith config check there")
	errRehearsalIsolated = entity.DefineError(entity.Unsupported, "rehearsal_isolated",
		"a rehearsal cannot contact external servers")
)
