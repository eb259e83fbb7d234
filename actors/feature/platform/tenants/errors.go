package tenants

import "kith.example/actors/entity"

// Errors that operators can receive.
var (
	// ErrNumberTaken means that the caller should retry with another number.
	ErrNumberTaken = entity.DefineError(entity.Conflict, "tenant_number_taken",
		"the tenant number was already used; try again")
	// ErrChanged means that the caller should read the tenant again and retry.
	ErrChanged = entity.DefineError(entity.Conflict, "tenant_changed",
		"another command changed the tenant at the same time; try again")

	errNameTaken = entity.DefineError(entity.Conflict, "tenant_name_taken",
		"a tenant named {name} already exists; choose another name")
	errAppKeyTaken = entity.DefineError(entity.Conflict, "app_key_taken",
		"another tenant has the app key {org}#{app}; choose another org or app")
	errTooManyTenants = entity.DefineError(entity.TooLarge, "too_many_tenants",
		"a server can have at most {limit} tenants; delete one first")
	errTenantDeleted = entity.DefineError(entity.NotFound, "tenant_deleted",
		"the tenant was deleted")
)
