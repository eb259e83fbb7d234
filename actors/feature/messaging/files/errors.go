package files

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errViewOnceInEdit = entity.DefineError(entity.Invalid, "view_once_in_edit",
		"you cannot add a view-once photo by editing a message; send a new message")
	errFileStorageFull = entity.DefineError(entity.TooLarge, "file_storage_full",
		"this server has run out of space for files; contact its administrator")
	// ErrShareExceeded means that storage is short, and the rest is reserved for accounts or tenants that use less.
	ErrShareExceeded = entity.DefineError(entity.TooLarge, "file_share_exceeded",
		"the server is low on space, and this file would exceed your share of it; try a smaller file, or try again later")
	// errFileNotFound is the same for missing and inaccessible files, so that callers cannot probe
	// which files exist.
	errFileNotFound = entity.DefineError(entity.NotFound, "file_not_found",
		"the file does not exist, or you cannot view it")
	errFileDeleted = entity.DefineError(entity.Expired, "file_deleted",
		"this file was deleted")
	errUploadIncomplete = entity.DefineError(entity.Conflict, "upload_incomplete",
		"this file has not finished uploading")
	errFileScanPending = entity.DefineError(entity.Conflict, "file_scan_pending",
		"this file is being scanned; try again in a moment")
	errFileUsedByOthers = entity.DefineError(entity.Conflict, "file_used_by_others",
		"the file is part of another user's message; it is deleted with the last such message")
	errFileInVault = entity.DefineError(entity.Conflict, "file_in_vault",
		"this file is part of your encrypted backup or Passport; delete it there")
	errFileIsProfilePhoto = entity.DefineError(entity.Conflict, "file_is_profile_photo",
		"this file is your profile photo; change the photo before deleting it")
	errUploadNotFound = entity.DefineError(entity.NotFound, "upload_not_found",
		"the uploaded file was not found; upload it again")
	errQuestionFileNotImage = entity.DefineError(entity.Invalid, "question_file_not_image",
		"only an image can be added to a question")
	errProfilePhotoNotImage = entity.DefineError(entity.Invalid, "profile_photo_not_image",
		"a profile photo must be an image")
	errUploadsDisabled = entity.DefineError(entity.Denied, "uploads_disabled",
		"file uploads are turned off on this server")
	errFileEmpty = entity.DefineError(entity.Invalid, "file_empty",
		"the file is empty")
	errFileTooLarge = entity.DefineError(entity.TooLarge, "file_too_large",
		"the file is too large; the limit is {limit_mib} MB")
	errFileQuotaExceeded = entity.DefineError(entity.TooLarge, "file_quota_exceeded",
		"this file would exceed your {limit_mib} MB of storage; delete some files first")
	errTooManyUploads = entity.DefineError(entity.TooLarge, "too_many_uploads",
		"you can have at most {limit} unfinished uploads; finish or cancel some first")
	errUploadContentMismatch = entity.DefineError(entity.Invalid, "upload_content_mismatch",
		"the file changed during the upload; upload it again")
	errUploadAlreadyComplete = entity.DefineError(entity.Conflict, "upload_already_complete",
		"this upload is already complete")
	errFileRejected = entity.DefineError(entity.Denied, "file_rejected",
		"this file was blocked by the server's file scanner")
	errViewOnceNotAllowed = entity.DefineError(entity.Denied, "view_once_not_allowed",
		"view-once photos can be sent only in direct chats and small groups")
	errNotViewOnce = entity.DefineError(entity.Invalid, "not_view_once",
		"message {seq} is not a view-once photo")
	errNotViewOnceRecipient = entity.DefineError(entity.Expired, "not_view_once_recipient",
		"only the original recipients can open this view-once photo")
	errViewOnceNotOpened = entity.DefineError(entity.Denied, "view_once_not_opened",
		"call Files.Open before downloading a view-once photo")
	errViewOnceExpired = entity.DefineError(entity.Expired, "view_once_expired",
		"this view-once photo was already opened or has expired")
)
