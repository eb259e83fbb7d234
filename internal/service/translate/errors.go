package translate

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTranslationReadScopeRequired = entity.DefineError(entity.Denied, "translation_read_scope_required",
		"the server key also needs the read scope, because the response contains message content")
	errTooManyConcurrentTranslations = entity.DefineError(entity.Exhausted, "too_many_concurrent_translations",
		"too many translations are running at once; try again in a moment")
	errMessageEditedDuringTranslation = entity.DefineError(entity.Conflict, "message_edited_during_translation",
		"the message was edited while it was being processed; try again")
	// errForbidden is Invalid rather than Denied, because it applies to one message, not to the user.
	errForbidden = entity.DefineError(entity.Invalid, "translation_blocked",
		"this server's content rules do not allow this message to be translated or transcribed")
	errTranslationServiceBusy = entity.DefineError(entity.Overloaded, "translation_service_busy",
		"the {service} service is busy; try again in a moment")
	errTranslationFailed = entity.DefineError(entity.Invalid, "translation_failed",
		"the {service} service could not process this message")
	errTranslationServiceUnavailable = entity.DefineError(entity.Overloaded, "translation_service_unavailable",
		"the {service} service is not responding; try again later")
	errTooLong = entity.DefineError(entity.TooLarge, "voice_too_long_to_transcribe",
		"recordings with more than 5 minutes or 10 MB of audio cannot be transcribed")
	errTranscriptionNotConfigured = entity.DefineError(entity.Unsupported, "transcription_not_configured",
		"transcription is not available on this server")
	errNotTranscribable = entity.DefineError(entity.Invalid, "not_transcribable",
		"only voice messages and videos stored on this server can be transcribed")
	errUnsupportedVoiceFormat = entity.DefineError(entity.Invalid, "unsupported_voice_format",
		"this message cannot be transcribed: {detail}")
	errTranslationNotConfigured = entity.DefineError(entity.Unsupported, "translation_not_configured",
		"translation is not available on this server")
	errTextTooLongToTranslate = entity.DefineError(entity.TooLarge, "text_too_long_to_translate",
		"messages longer than {limit} characters cannot be translated")
	errSourceLanguageUnsupported = entity.DefineError(entity.Invalid, "source_language_unsupported",
		"the translation service does not support the language of this message")
)
