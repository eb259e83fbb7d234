package cases

import "kith.example/actors/entity"

var (
	errDailyCaseLimit = entity.DefineError(entity.TooLarge, "daily_case_limit_reached",
		"you have opened too many requests today; reply to an open one, or try again tomorrow")
	errTooManyCaseAttachments = entity.DefineError(entity.TooLarge, "too_many_case_attachments",
		"a case can have at most {max} attachments")
	errOnlyRequesterAttaches = entity.DefineError(entity.Invalid, "case_attachments_not_allowed",
		"only the requester can attach files to a case")
	errCaseFull = entity.DefineError(entity.TooLarge, "case_full",
		"this case has too many messages; open a new one to continue")
	errCaseClosed = entity.DefineError(entity.Conflict, "case_closed",
		"this case is closed")
	errAlreadyDecided = entity.DefineError(entity.Conflict, "case_already_decided",
		"another decision was made first; reload the case")
	errClaimedByOther = entity.DefineError(entity.Conflict, "case_claimed",
		"another reviewer is working on this case")
	errAlreadyExtended = entity.DefineError(entity.Conflict, "case_already_extended",
		"the deadline can be extended only once")
	errAwaitsApproval = entity.DefineError(entity.Conflict, "case_awaits_approval",
		"a decision is waiting for approval; approve or reject it first")
	errNoProposal = entity.DefineError(entity.Conflict, "case_has_no_proposal",
		"no decision is waiting for approval")
	errSecondReviewerRequired = entity.DefineError(entity.Denied, "second_reviewer_required",
		"another reviewer must review your decision")
	errActionUnavailable = entity.DefineError(entity.Invalid, "case_action_unavailable",
		"this action is not available to you in this case")
)
