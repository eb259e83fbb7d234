package push

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errInvitationAlreadyPending = entity.DefineError(entity.Conflict, "invitation_already_pending",
		"this user has already been invited")
	errPushConsentRequired = entity.DefineError(entity.Denied, "push_consent_required",
		"agree to receive push notifications first")
	errPushRequiresDevice = entity.DefineError(entity.Denied, "push_requires_device",
		"a push token belongs to a device; call Push.Register with that device's access token, not with a server key")
	errPushProviderUnsupported = entity.DefineError(entity.Unsupported, "push_provider_unsupported",
		"this server does not support this push provider; Push.Get lists the supported providers")
)
