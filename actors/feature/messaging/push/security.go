package push

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

type alertText struct{ tag, phrase string }

// alertTextOf gives each kind of alert its own tag, so that one kind cannot replace another.
func alertTextOf(alert pb.PushNotice_SecurityAlert) alertText {
	return map[pb.PushNotice_SecurityAlert]alertText{
		pb.PushNotice_STAFF:       {tag: "s:staff", phrase: "A case needs your attention"},
		pb.PushNotice_SIGN_IN:     {tag: "s:sign-in", phrase: "New sign-in to your account"},
		pb.PushNotice_CREDENTIALS: {tag: "s:credentials", phrase: "Your sign-in methods were changed"},
		pb.PushNotice_RECOVERY:    {tag: "s:recovery", phrase: "Someone started recovering your account"},
		pb.PushNotice_TOKEN_REUSE: {tag: "s:token-reuse", phrase: "A device was signed out because its session may have been stolen"},
		pb.PushNotice_EXPORT:      {tag: "s:export", phrase: "A copy of your data was requested"},
		pb.PushNotice_DOWNLOAD:    {tag: "s:download", phrase: "A copy of your data was downloaded"},
		pb.PushNotice_DELETION:    {tag: "s:deletion", phrase: "Your account is scheduled for deletion"},
		pb.PushNotice_PUSH_OFF:    {tag: "s:push-off", phrase: "Notifications and security alerts were turned off on all your devices"},
		pb.PushNotice_NOTICE:      {tag: "s:notice", phrase: "Important security notice"},
		pb.PushNotice_INACTIVITY:  {tag: "s:inactivity", phrase: "Your account will be deleted soon. Open the app to keep it."},

		pb.PushNotice_ACCOUNT_STATUS: {tag: "s:status", phrase: "There is a moderation decision about your account or content"},
		pb.PushNotice_CASE_UPDATE:    {tag: "s:case", phrase: "There is an update on your report or request"},
	}[alert]
}

// alertOtherDevices pushes an alert to all of the user's devices except the caller's. It ignores
// the notification settings and the foreground state, because an intruder can change them.
func alertOtherDevices(tx *entity.Tx, alert pb.PushNotice_SecurityAlert) {
	change(tx, devices(tx), func(d device) bool {
		if d.id == tx.Caller().Device {
			return false
		}
		d.queueAlert(tx, alert)
		return true
	})
}

func (d device) queueAlert(tx *entity.Tx, alert pb.PushNotice_SecurityAlert) {
	tag := &pb.PushNotice{Post: accountPost, Alert: alert}
	previous := d.find(tag).GetThrough()
	d.markPending(tx, d.with(tag, previous, previous+1), false)
}

func alertOnCredentialsChanged(tx *entity.Tx, e *pb.CredentialsChanged) error {
	switch e.What {
	case pb.SecurityEntry_CREDENTIAL_ADDED, pb.SecurityEntry_CREDENTIAL_REPLACED, pb.SecurityEntry_CREDENTIAL_REMOVED:
		alertOtherDevices(tx, pb.PushNotice_CREDENTIALS)
	case pb.SecurityEntry_RESET_ASKED, pb.SecurityEntry_RECLAIM_STARTED:
		alertOtherDevices(tx, pb.PushNotice_RECOVERY)
	}
	return nil
}

func alertOnSecurityNotice(tx *entity.Tx, req *pb.StoreSecurityNoticeRequest) error {
	alert := pb.PushNotice_NOTICE
	if req.Kind == pb.AccountNoticeRequest_INACTIVITY {
		alert = pb.PushNotice_INACTIVITY
	}
	alertOtherDevices(tx, alert)
	return nil
}

func alertOnExportRequested(tx *entity.Tx, _ *pb.ExportRequested) error {
	alertOtherDevices(tx, pb.PushNotice_EXPORT)
	return nil
}

func alertOnExportDownloaded(tx *entity.Tx, _ *pb.ExportDownloaded) error {
	alertOtherDevices(tx, pb.PushNotice_DOWNLOAD)
	return nil
}

func alertOnDeletionScheduled(tx *entity.Tx, _ *pb.UserRestricted) error {
	if account, _ := user.Accounts.Get(tx); account.GetLeavesAt() != 0 {
		alertOtherDevices(tx, pb.PushNotice_DELETION)
	}
	return nil
}
