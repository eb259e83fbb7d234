package imports

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAmbiguousDateOrder = entity.DefineError(entity.Invalid, "ambiguous_date_order",
		"the file does not show whether its dates start with the day or the month; repeat the request with date_order")
	errDateOrderInvalid = entity.DefineError(entity.Invalid, "date_order_invalid",
		"date_order must be dmy, mdy or ymd, and must match the dates in the file")
	errImportFormatUnknown = entity.DefineError(entity.Invalid, "import_format_unknown",
		"the file is not a chat export; use the JSON export of Telegram Desktop or the text export of WhatsApp")
	errImportFileDamaged = entity.DefineError(entity.Invalid, "import_file_damaged",
		"thousands of the file's messages are unreadable; export the chat again")
	errImportHasMonthNames = entity.DefineError(entity.Invalid, "import_has_month_names",
		"the dates have month names, as in exports from old versions of WhatsApp; export the chat again")
	errImportHasSeveralChats = entity.DefineError(entity.Invalid, "import_has_several_chats",
		"the file is an export of a whole account; export one chat instead")
	errImportFileTooLarge = entity.DefineError(entity.TooLarge, "import_file_too_large",
		"the chat's text is larger than {max} bytes; export a shorter period")
	errImportUploadInterrupted = entity.DefineError(entity.Invalid, "import_upload_interrupted",
		"the file arrived too slowly or was incomplete; check your connection and try again")
	errTooManyConversions = entity.DefineError(entity.Overloaded, "too_many_import_conversions",
		"too many chat exports are being read; try again in a minute")
)
