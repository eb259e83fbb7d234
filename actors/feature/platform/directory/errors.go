package directory

import "kith.example/actors/entity"

var (
	errUserQuotaExceeded = entity.DefineError(entity.TooLarge, "tenant_user_quota_exceeded",
		"this app has reached its limit of {max} users; delete a user or change the app's plan")
	errMemberDirectoryDisabled = entity.DefineError(entity.Denied, "member_directory_disabled",
		"this server has no member directory; find people by their exact username or invite link")
	errGroupQuotaExceeded = entity.DefineError(entity.TooLarge, "tenant_group_quota_exceeded",
		"this app has reached its limit of {max} groups and rooms; delete one or change the app's plan")
)
