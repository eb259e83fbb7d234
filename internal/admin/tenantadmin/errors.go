package tenantadmin

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errTenantIsConfigured = entity.DefineError(entity.Conflict, "tenant_is_configured",
		"the tenant {tenant} already exists in the configuration file, and can only be changed there")
	errCallbacksAreConfigured = entity.DefineError(entity.Conflict, "callbacks_are_configured",
		"the tenant {tenant} is in the configuration file; set kind, url and secret in its section {section}, and send SIGHUP")
	errTenantWasConfigured = entity.DefineError(entity.Conflict, "tenant_was_configured",
		"the name {tenant} belongs to a tenant from an earlier configuration or another node's configuration; choose another name")
	errTenantHasNoSecret = entity.DefineError(entity.Unknown, "tenant_has_no_secret",
		"the tenant was created, but its client secret was not ({cause}); run kith tenant secret {tenant}")
	errInvalidCallback = entity.DefineError(entity.Invalid, "invalid_callback",
		"invalid callback: {detail}")
	errTooManyCallbacks = entity.DefineError(entity.TooLarge, "too_many_callbacks",
		"an app can have at most {limit} callbacks; remove one first")
	errCallbackNotFound = entity.DefineError(entity.NotFound, "app_callback_not_found",
		"the app has no callback with this ID")
)
