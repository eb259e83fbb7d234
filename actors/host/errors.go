package host

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	// ErrShardMoved means that a request reached a replica set that no longer owns its entity.
	ErrShardMoved = entity.DefineError(entity.Overloaded, "shard_moved",
		"the data has just moved to other servers; try again")
	errExternalServiceNotConfigured = entity.DefineError(entity.Overloaded, "external_service_not_configured",
		"this request needs an external service that is not configured")
	errDiskNearlyFull = entity.DefineError(entity.Overloaded, "disk_nearly_full",
		"the server's disk is nearly full; you can only read and delete until space is freed")
	errEntityBusy = entity.DefineError(entity.Overloaded, "entity_busy",
		"this chat or account is receiving too many requests; try again in a moment")
	errProcessingTimeExceeded = entity.DefineError(entity.Exhausted, "processing_time_exceeded",
		"your recent requests used too much processing time; try again later")
	errDailyStorageLimit = entity.DefineError(entity.TooLarge, "daily_storage_limit",
		"you have reached your daily storage limit; try again tomorrow")
	errTenantDailyStorageLimit = entity.DefineError(entity.TooLarge, "tenant_daily_storage_limit",
		"this server has reached its daily storage limit; try again tomorrow")
	errDailyUploadLimit = entity.DefineError(entity.TooLarge, "daily_upload_limit",
		"this file would exceed your daily upload limit; send a smaller file, or try again tomorrow")
	errTenantDailyUploadLimit = entity.DefineError(entity.TooLarge, "tenant_daily_upload_limit",
		"this file would exceed this server's daily upload limit; send a smaller file, or try again tomorrow")
	errDailyMessageLimit = entity.DefineError(entity.TooLarge, "daily_message_limit",
		"you have reached your daily message limit; try again tomorrow")
	errTenantMessageQuota = entity.DefineError(entity.TooLarge, "tenant_message_quota",
		"this app has reached its daily message quota; try again after midnight UTC")
	errQueryCanceled = entity.DefineError(entity.Expired, "query_canceled",
		"the query was canceled because the client disconnected")
	errTooManyPendingQueries = entity.DefineError(entity.Exhausted, "too_many_pending_queries",
		"you already have {limit} pending requests; wait for them to finish")
	errQueriesUnavailable = entity.DefineError(entity.Overloaded, "queries_unavailable",
		"the server is temporarily unable to read data; try again in a moment")
	errTenantNotServed = entity.DefineError(entity.NotFound, "tenant_not_served",
		"this server does not serve the tenant")
	errTooManyInternalQueries = entity.DefineError(entity.Overloaded, "too_many_internal_queries",
		"this request needed too many internal queries; try again")
	errInternalQueryTimeout = entity.DefineError(entity.Overloaded, "internal_query_timeout",
		"an internal query timed out; try again")
)
