package filestore

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errSplitNeedsS3 = entity.DefineError(entity.Conflict, "split_needs_s3",
		"replica sets share their uploaded files through S3; set files.s3 on all nodes first")
	errMoveNeedsS3 = entity.DefineError(entity.Conflict, "move_needs_s3",
		"files.s3 is not set on {nodes}; set it, and restart the server there")
	errFilesNotMoved = entity.DefineError(entity.Conflict, "files_not_moved",
		"uploaded files are still on the disk of {nodes}; run kith files move first")
	errFilesCheckInProgress = entity.DefineError(entity.Conflict, "files_check_in_progress",
		"another file check is in progress; try again when it finishes")
)
