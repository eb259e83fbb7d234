package files

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	// ErrLost means that the object store is reachable, but the object is missing or corrupt.
	ErrLost = entity.DefineError(entity.Damaged, "file_lost",
		"this file is missing or damaged on the server; ask the sender to send it again")
	errMediaProcessingBusy = entity.DefineError(entity.Overloaded, "media_processing_busy",
		"the server is busy processing other files; try again in a moment")
	// The web client converts the image and retries after errInvalidImage or errTooManyPixels.
	errInvalidImage = entity.DefineError(entity.Invalid, "invalid_image",
		"this image is not a valid JPEG, PNG, GIF or WebP file; convert it, or send it in original quality")
	errTooManyPixels = entity.DefineError(entity.TooLarge, "too_many_pixels",
		"this image has too many pixels; resize it, or send it in original quality")
	errInvalidVideo = entity.DefineError(entity.Invalid, "unsupported_media_format",
		"this audio or video format is not supported; convert the file, or send it in original quality")
	errUncleanable = entity.DefineError(entity.Invalid, "metadata_not_removable",
		"this file may contain location data that cannot be removed; convert it, or send it in original quality")
	// ErrLocked, ErrChecksum, ErrStalled and ErrDiskFull each map to a dedicated HTTP status.
	ErrLocked = entity.DefineError(entity.Conflict, "upload_locked",
		"the server is still processing this upload; try again in a moment")
	ErrChecksum = entity.DefineError(entity.Invalid, "upload_checksum_mismatch",
		"the uploaded data does not match its checksum; send it again")
	ErrStalled = entity.DefineError(entity.Expired, "upload_stalled",
		"the upload timed out because the data arrived too slowly; get the current offset and resume from there")
	ErrDiskFull = entity.DefineError(entity.Overloaded, "file_disk_full",
		"the server is out of disk space for files; try again later")
	errFileTransfersOverloaded = entity.DefineError(entity.Overloaded, "file_transfers_overloaded",
		"the server is handling too many uploads and downloads; try again in a moment")
	errTooManyTransfers = entity.DefineError(entity.Exhausted, "too_many_transfers",
		"you are uploading or downloading too many files at once; wait for some to finish")
	errTooManyLinkDownloads = entity.DefineError(entity.Exhausted, "too_many_link_downloads",
		"too many people are downloading this file; try again in a moment")
	errTakenOver = entity.DefineError(entity.Conflict, "upload_taken_over",
		"another request has taken over this upload")
	errFileStorageUnavailable = entity.DefineError(entity.Overloaded, "file_storage_unavailable",
		"file storage is temporarily unavailable; try again later")
	errUploadOffsetMismatch = entity.DefineError(entity.Conflict, "upload_offset_mismatch",
		"the upload offset is wrong; resume at offset {offset}")
	errUploadLengthExceeded = entity.DefineError(entity.TooLarge, "upload_length_exceeded",
		"the upload is longer than its declared size of {size_bytes} bytes")
	errUploadInterrupted = entity.DefineError(entity.Invalid, "upload_interrupted",
		"the request body ended early; get the current offset and resume from there")
	errFileLinkExpired = entity.DefineError(entity.Unauthorized, "file_link_expired",
		"this link has expired; get a new one with Files.Link")
	errUnsupportedTusVersion = entity.DefineError(entity.Unsupported, "unsupported_tus_version",
		"the Tus-Resumable header must be {version}")
	errInvalidHeader = entity.DefineError(entity.Invalid, "invalid_header",
		"the {header} header {requirement}")
	errRangeNotSatisfiable = entity.DefineError(entity.Invalid, "range_not_satisfiable",
		"the requested byte range is outside the file")
)
