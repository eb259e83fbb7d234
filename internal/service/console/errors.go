package console

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errConsoleTenantNotFound = entity.DefineError(entity.NotFound, "console_tenant_not_found",
		"tenant must be one of: {tenants}")
	errConsoleConversationNotFound = entity.DefineError(entity.NotFound, "console_conversation_not_found",
		"no conversation with this ID exists in {tenant}")
	errConsoleUserNotFound = entity.DefineError(entity.NotFound, "console_user_not_found",
		"no such user exists in {tenant}")
	errConsoleFileNotFound = entity.DefineError(entity.NotFound, "console_file_not_found",
		"no encrypted file with this ID exists in {tenant}")
	errWebhookAttemptNotFound = entity.DefineError(entity.NotFound, "webhook_attempt_not_found",
		"only recent events can be redelivered; refresh the list")
)
