package apps

import "kith.example/actors/entity"

// Errors that clients can receive.
var (
	errAppNotFound = entity.DefineError(entity.NotFound, "app_not_found",
		"you have no app with this name")
	errAppSuspended = entity.DefineError(entity.Denied, "app_suspended",
		"this app is suspended; contact support")
	errDeviceUntrusted = entity.DefineError(entity.Denied, "app_device_not_trusted",
		"you cannot manage apps on a new device yet; confirm this sign-in on another device, or wait for a day")
	errSettingDenied = entity.DefineError(entity.Denied, "app_setting_denied",
		"developers cannot change the setting {key}")
	errPlanNotForSale = entity.DefineError(entity.NotFound, "plan_not_for_sale",
		"this plan is not for sale")
	errTooManyChanges = entity.DefineError(entity.Exhausted, "too_many_app_changes",
		"too many changes to your apps; try again in a few seconds")
	errExportBusy = entity.DefineError(entity.Exhausted, "app_export_busy",
		"another export is in progress; try again later")
)
