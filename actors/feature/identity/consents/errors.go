package consents

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errConsentPurposeUnavailable = entity.DefineError(entity.Unsupported, "consent_purpose_unavailable",
		"this server does not offer the feature that needs the \"{purpose}\" consent")
	errConsentTextChanged = entity.DefineError(entity.Conflict, "consent_text_changed",
		"the consent text has changed; read the new version before you agree")
	errGuardianApprovalRequired = entity.DefineError(entity.Denied, "guardian_approval_required",
		"your guardian must approve this first")
	errCrossBorderConsentRequired = entity.DefineError(entity.Denied, "cross_border_consent_required",
		"this feature uses a service in another region; allow cross-border transfers first")
	errConsentPurposeNotFound = entity.DefineError(entity.NotFound, "consent_purpose_not_found",
		"there is no consent purpose named \"{purpose}\"; Consents.List returns the valid names")
)
