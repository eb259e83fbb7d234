package translations

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errPremiumRequired = entity.DefineError(entity.Denied, "premium_required",
		"this feature requires Premium")
	errTranslationConsentRequired = entity.DefineError(entity.Denied, "translation_consent_required",
		"translation requires your consent; turn it on first")
	errTranscriptionConsentRequired = entity.DefineError(entity.Denied, "transcription_consent_required",
		"voice transcription requires your consent; turn it on first")
	errDailyTranscriptionLimitReached = entity.DefineError(entity.TooLarge, "daily_transcription_limit_reached",
		"you can transcribe at most {seconds} seconds of audio per day; try again later")
	errDailyTranslationLimitReached = entity.DefineError(entity.TooLarge, "daily_translation_limit_reached",
		"you can translate at most {limit} characters per day; try again later")
)
