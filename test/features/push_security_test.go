package features_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/pb"
)

const signInAlert = "|New sign-in to your account"

func TestPush_SecurityAlertsIgnoreSettings(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "max_unanswered_pushes", 1, "export_delay", time.Duration(0), "account_delete_delay", time.Hour)
	p.run("bob", "Push.SetSettings", "settings {off: true preview: NOTHING quiet_from: 0 quiet_until: 1439}")
	p.run("bob", "Push.SetForeground", "foreground: true")

	p.register("bob/laptop", `provider: FCM token: "laptop"`)
	p.want("a new device", signInAlert)
	p.run("bob/laptop", "Devices.Connect", "")
	p.want("a reconnect")
	p.run("bob/tablet", "Devices.Connect", "")
	p.want("another new device", "bob/laptop "+signInAlert, signInAlert)

	p.run("bob/laptop", "Accounts.Export", "")
	p.runAsServer("bob/laptop", &pb.DownloadExportRequest{})
	p.run("bob/laptop", "Push.SetForeground", "foreground: true")
	p.want("an export", "|A copy of your data was downloaded", "|A copy of your data was requested")
	p.run("bob/laptop", "Push.SetSettings", "settings {preview: SENDER}")
	p.want("a change of settings")

	p.run("bob/laptop", "Accounts.Delete", `user_id: "bob"`)
	p.want("a deletion", "|Your account is scheduled for deletion")
}

func TestPush_SecurityAlertsForKithAccounts(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	signIn := func(who string, proof uint64) {
		email := &pb.Credential{Method: pb.Credential_MAIL, Name: "+mail"}
		p.runAsServer(who, &pb.SignInDeviceRequest{First: &pb.VerifiedProof{Id: proof, Credential: email}, Create: proof == 1})
	}
	signIn("dan", 1)
	p.register("dan", `provider: FCM token: "dan"`)
	signIn("dan/laptop", 2)
	p.want("a sign-in on a new device", "dan/phone "+signInAlert)
	signIn("dan/laptop", 3)
	p.want("a sign-in on a known device", "dan/phone "+signInAlert)

	p.run("dan/laptop", "Logins.StoreCredential", `proved {id: 4 credential {method: SECOND_PASSWORD name: "secret"}}`)
	p.want("a new password", "dan/phone |Your sign-in methods were changed")

	for request := range uint64(2) {
		p.runAsServer("dan/laptop", &pb.RotateRequest{Login: 3, Request: request + 1})
	}
	p.want("a reused refresh token", "dan/phone |A device was signed out because its session may have been stolen")
}

func TestPush_SecurityAlertIsRetried(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.outcome = pb.RecordPushResultRequest_FAILED
	for i := range 2 {
		p.run(fmt.Sprint("bob/laptop", i), "Devices.Connect", "")
	}
	p.want("the first attempt", signInAlert)
	p.outcome = 0
	p.WaitAndSettle(time.Minute)
	p.want("the retry", signInAlert)
	p.WaitAndSettle(time.Hour)
	p.want("later")
}

func TestPush_WithdrawnConsentSendsLastAlert(t *testing.T) {
	t.Parallel()
	for _, outcome := range []pb.RecordPushResultRequest_Outcome{pb.RecordPushResultRequest_SHOWN, pb.RecordPushResultRequest_FAILED} {
		p := newPushFixture(t)
		p.register("bob/laptop", `provider: FCM token: "laptop"`)
		p.deliverAll()
		p.outcome = outcome

		p.say("ann", p.direct, "before")
		p.dueDevices()
		p.run("bob/laptop", "Consents.Withdraw", `purpose: "push"`)
		p.say("ann", p.group, "after")
		p.want("after the withdrawal", "|Notifications and security alerts were turned off on all your devices")
		if rows := p.CountRows("PushToken") + p.CountRows("PushQueue"); rows != 0 {
			t.Errorf("%v: %d tokens and queues are left, want none", outcome, rows)
		}
	}
}

func TestPush_WarnsOfInactivity(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	p := newPushFixture(t)
	p.run("bob", "Push.SetSettings", "settings {off: true}")
	p.run("bob", "Accounts.SetIdleDays", "days: 91")
	for _, wait := range []time.Duration{61 * day, 23 * day, 6 * day} {
		p.moveTime(wait - day)
		p.want("a day before a warning")
		p.moveTime(day)
		p.want("a warning", "|Your account will be deleted soon. Open the app to keep it.")
	}
}
