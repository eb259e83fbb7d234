package server

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAuditNotVerified = entity.DefineError(entity.Conflict, "audit_not_verified",
		"verification failed: {problem}")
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
	errSplitNeedsS3 = entity.DefineError(entity.Conflict, "split_needs_s3",
		"replica sets share their uploaded files through S3; set files.s3 on all nodes first")
	errMoveNeedsS3 = entity.DefineError(entity.Conflict, "move_needs_s3",
		"files.s3 is not set on {nodes}; set it, and restart the server there")
	errFilesNotMoved = entity.DefineError(entity.Conflict, "files_not_moved",
		"uploaded files are still on the disk of {nodes}; run kith files move first")
	errConfigurationUnreadable = entity.DefineError(entity.Conflict, "configuration_unreadable",
		"the node cannot read its configuration; run kith config check there")
	errRehearsalCannotCluster = entity.DefineError(entity.Conflict, "rehearsal_cannot_cluster",
		"a rehearsal cannot be part of a cluster; restore without --rehearsal")
	errErasureStillRunning = entity.DefineError(entity.Unknown, "erasure_still_running",
		"the user is signed out, but their data is still being deleted; check the server log for errors")
	errFilesCheckInProgress = entity.DefineError(entity.Conflict, "files_check_in_progress",
		"another file check is in progress; try again when it finishes")
	errTenantNotConfigured = entity.DefineError(entity.NotFound, "tenant_not_configured",
		"the tenant {tenant} does not exist; see kith tenant list")
	errInvalidOperatorArgument = entity.DefineError(entity.Invalid, "invalid_operator_argument",
		"invalid argument: {detail}")
	errTenantIsConfigured = entity.DefineError(entity.Conflict, "tenant_is_configured",
		"the tenant {tenant} already exists in the configuration file, and can only be changed there")
	errTenantWasConfigured = entity.DefineError(entity.Conflict, "tenant_was_configured",
		"the name {tenant} belongs to a tenant from an earlier configuration or another node's configuration; choose another name")
	errTenantHasNoSecret = entity.DefineError(entity.Unknown, "tenant_has_no_secret",
		"the tenant was created, but its client secret was not ({cause}); run kith tenant secret {tenant}")
	errInvalidCallback = entity.DefineError(entity.Invalid, "invalid_callback",
		"invalid callback: {detail}")
	errTooManyCallbacks = entity.DefineError(entity.TooLarge, "too_many_callbacks",
		"an app can have at most {limit} callbacks; remove one first")
	errCallbackNotFound = entity.DefineError(entity.NotFound, "app_callback_not_found",
		"the app has no callback with this ID")
	errUnknownMark = entity.DefineError(entity.Invalid, "unknown_mark",
		"unknown mark \"{mark}\"; choose verified, staff, scam, fake or none")
	errUnknownKeyScope = entity.DefineError(entity.Invalid, "unknown_key_scope",
		"unknown scope \"{scope}\"; choose read, write, users, sign_in, system or moderate")
	errRehearsalIsolated = entity.DefineError(entity.Unsupported, "rehearsal_isolated",
		"a rehearsal cannot contact external servers")
	errStoreNotEncrypted = entity.DefineError(entity.Conflict, "store_not_encrypted",
		"this server's data is not encrypted; to encrypt it, restore a backup with kith restore --encrypt")
	errRewrapFailed = entity.DefineError(entity.Conflict, "rewrap_failed",
		"the keyring could not be rewrapped: {problem}")
	errSearchIndexDisabled = entity.DefineError(entity.Conflict, "search_index_disabled",
		"this server has no search index, because search = false is set or the disk was full at startup")
	errTenantDeletionNotRecorded = entity.DefineError(entity.Overloaded, "tenant_deletion_not_recorded",
		"the tenant was deleted, but a restore could bring it back until the erasure list can be written; the server keeps trying: {error}")
	errErasureListWriteFailed = entity.DefineError(entity.Overloaded, "erasure_list_write_failed",
		"the erasure list could not be written; check the server log")
)
