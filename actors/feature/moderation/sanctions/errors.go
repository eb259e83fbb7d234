package sanctions

import "kith.example/actors/entity"

var (
	errSanctionNotFound = entity.DefineError(entity.NotFound, "sanction_not_found",
		"the sanction does not exist")
	errAlreadyLifted = entity.DefineError(entity.Conflict, "sanction_already_lifted",
		"this sanction has already been lifted")
	errAlreadyAppealed = entity.DefineError(entity.Conflict, "sanction_already_appealed",
		"you have already appealed this sanction, and the decision on an appeal is final")
	errAppealPeriodEnded = entity.DefineError(entity.Expired, "appeal_period_ended",
		"this sanction has ended, and is too old to appeal")
	errDailyAppealLimit = entity.DefineError(entity.TooLarge, "daily_appeal_limit_reached",
		"you have sent too many appeals today; try again tomorrow")
	errModerationCaseRequired = entity.DefineError(entity.Denied, "moderation_case_required",
		"only staff can see or lift a user's sanctions, through a case in the moderation queue")
)
