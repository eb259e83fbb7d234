package sponsored

import "kith/actors/entity"

// Errors that operators can receive.
var (
	errCampaignNotAllowed = entity.DefineError(entity.Unsupported, "campaign_not_allowed",
		"this campaign requires the policy setting {setting}")
	errCampaignNotFound = entity.DefineError(entity.NotFound, "campaign_not_found",
		"the campaign does not exist")
	errTooManyCampaigns = entity.DefineError(entity.TooLarge, "too_many_campaigns",
		"a tenant can have at most {limit} campaigns; delete one first")
)
