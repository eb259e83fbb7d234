package servicemessages

import "kith.example/actors/entity"

var (
	errNotFound = entity.DefineError(entity.NotFound, "service_message_not_found",
		"the service message does not exist or has expired")
	errTooManyActive = entity.DefineError(entity.TooLarge, "too_many_service_messages",
		"too many service messages are being sent; wait for one to finish, or cancel one")
	errMarketingDisabled = entity.DefineError(entity.Denied, "marketing_disabled",
		"this server does not send marketing messages")
	errIncidentNotCancelable = entity.DefineError(entity.Denied, "incident_notice_not_cancelable",
		"an approved incident notice cannot be canceled")
)
