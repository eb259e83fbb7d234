package premium

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errPremiumNotForSale = entity.DefineError(entity.Unsupported, "premium_not_for_sale",
		"this server does not sell Premium")
	errPremiumAlreadyActive = entity.DefineError(entity.Conflict, "premium_already_active",
		"you already have Premium")
	errPremiumSubscriptionNotFound = entity.DefineError(entity.NotFound, "premium_subscription_not_found",
		"you have no Premium subscription")
	errAppAlreadySubscribed = entity.DefineError(entity.Conflict, "app_already_subscribed",
		"this app already has a subscription; you can choose another plan when it ends")
	errAppSubscriptionNotFound = entity.DefineError(entity.NotFound, "app_subscription_not_found",
		"this app has no subscription")
	errPremiumBillingUnavailable = entity.DefineError(entity.Overloaded, "premium_billing_unavailable",
		"the payment provider is unavailable; try again later")
	errTooManyPremiumRequests = entity.DefineError(entity.Exhausted, "too_many_premium_requests",
		"too many subscription requests; try again in a few seconds")
)
