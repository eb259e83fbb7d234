package imports

import "kith.example/actors/entity"

var (
	errImportInProgress = entity.DefineError(entity.Conflict, "import_in_progress",
		"the chat's history is being imported; send the message when the import has finished")
	errImportRequiresOwner = entity.DefineError(entity.Denied, "import_requires_owner",
		"only the owner of a group can manage its imported history")
	errDailyImportLimitReached = entity.DefineError(entity.TooLarge, "daily_import_limit_reached",
		"you can import {max} messages per day; continue the import tomorrow")
	errImportedMessageExpired = entity.DefineError(entity.Invalid, "imported_message_expired",
		"the message is older than the retention period of {duration}")
	errTooManyImportedAuthors = entity.DefineError(entity.TooLarge, "too_many_imported_authors",
		"a chat can have at most {max} imported authors who are not members")
	errImportedAuthorNotFound = entity.DefineError(entity.NotFound, "imported_author_not_found",
		"the imported author or the claim does not exist")
	errImportedAuthorClaimed = entity.DefineError(entity.Conflict, "imported_author_claimed",
		"this name already belongs to a member")
	errTooManyClaimedAuthors = entity.DefineError(entity.TooLarge, "too_many_claimed_authors",
		"a member can claim at most {max} imported names")
	errTooManyPendingClaims = entity.DefineError(entity.TooLarge, "too_many_pending_claims",
		"the group has {max} pending claims; ask the owner to decide them first")
	errImportedHistoryHidden = entity.DefineError(entity.Denied, "imported_history_hidden",
		"only members who can read the imported history can see or claim its authors")
)
