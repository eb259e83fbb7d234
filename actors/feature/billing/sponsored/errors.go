package sponsored

import "kith.example/actors/entity"

// Errors that operators and advertisers can receive.
var (
	errCampaignNotAllowed = entity.DefineError(entity.Unsupported, "campaign_not_allowed",
		"this campaign requires the policy setting {setting}")
	errCampaignNotFound = entity.DefineError(entity.NotFound, "campaign_not_found",
		"the campaign does not exist")
	errTooManyCampaigns = entity.DefineError(entity.TooLarge, "too_many_campaigns",
		"a tenant can have at most {limit} campaigns; delete one first")
	errAdvertisingUnavailable = entity.DefineError(entity.Unsupported, "advertising_unavailable",
		"you cannot buy ads on this server")
	errTooManyAds = entity.DefineError(entity.TooLarge, "too_many_ads",
		"you can have at most {limit} ads; delete one first")
	errDailyAdLimit = entity.DefineError(entity.TooLarge, "daily_ad_limit",
		"you can create at most {limit} ads per day; try again tomorrow")
	errAdStatusConflict = entity.DefineError(entity.Conflict, "ad_status_conflict",
		"the ad's current status does not allow this")
	errAdAudienceTooSmall = entity.DefineError(entity.Invalid, "ad_audience_too_small",
		"the audience must match well over {min} users; create a new ad with more phone numbers")
	errAdAudienceIncomplete = entity.DefineError(entity.Invalid, "ad_audience_incomplete",
		"upload at least {min} phone numbers before you pay")
	errAdAudienceTooLarge = entity.DefineError(entity.TooLarge, "ad_audience_too_large",
		"an audience can have at most {limit} phone numbers")
	errAdSlotsFull = entity.DefineError(entity.TooLarge, "ad_slots_full",
		"this server has no room for more ads; try again when a campaign has ended")
)
