package admin

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errRehearsalCannotCluster = entity.DefineError(entity.Conflict, "rehearsal_cannot_cluster",
		"a rehearsal cannot be part of a cluster; restore without --rehearsal")
	errErasureStillRunning = entity.DefineError(entity.Unknown, "erasure_still_running",
		"the user is signed out, but their data is still being deleted; check the server log for errors")
	errUnknownMark = entity.DefineError(entity.Invalid, "unknown_mark",
		"unknown mark \"{mark}\"; choose verified, staff, scam, fake or none")
	errUnknownKeyScope = entity.DefineError(entity.Invalid, "unknown_key_scope",
		"unknown scope \"{scope}\"; choose read, write, users, sign_in, system or moderate")
	errSearchIndexDisabled = entity.DefineError(entity.Conflict, "search_index_disabled",
		"this server has no search index, because search = false is set or the disk was full at startup")
)
