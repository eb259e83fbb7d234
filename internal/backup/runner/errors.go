package runner

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errBackupInProgress = entity.DefineError(entity.Conflict, "backup_in_progress",
		"another backup or a key change is in progress; try again when it finishes")
	errBackupPathNotAllowed = entity.DefineError(entity.Denied, "backup_path_not_allowed",
		"backups are only written to {destination}; use a name without a path, or change backup.dir or backup.s3")
	errInvalidBackupName = entity.DefineError(entity.Invalid, "invalid_backup_name",
		"a backup name must be at most {limit} bytes long and contain no control characters")
	errBackupNameReserved = entity.DefineError(entity.Invalid, "backup_name_reserved",
		"the name {name} is reserved; use another name")
	errBackupExists = entity.DefineError(entity.Conflict, "backup_exists",
		"the backup {name} already exists; use another name")
)
