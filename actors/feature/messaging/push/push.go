// Package push selects the recipients, devices and text of push notifications.
// internal/service/push delivers them.
//
// Sending a message does no push work. Seconds later, the service asks the conversation for
// possible recipients (conversations.go) and for what each may read (peek.go). One command on each
// recipient then composes the notification (compose.go), records it as shown, and hands it to the
// service (enqueue.go).
//
// Every other notification, and a handoff that is not accepted promptly, waits in the device's queue
// (queue.go). Its text is composed when a provider has capacity, from what is visible at that moment.
// A timer retries until the service reports a result.
//
// tokens.go stores device tokens, settings.go preferences, and foreground.go whether the app is in
// use. security.go alerts the user to sign-ins and other security events, and calls.go to calls.
package push

import (
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature registers the Push service and its hooks.
var Feature = entity.Feature{Name: "push", Parts: []entity.Part{
	entity.Query(get),
	entity.Command(setSettings),
	entity.Command(setForeground),
	entity.Command(setNotifyAll),
	entity.Query(getNotifyAll),

	entity.Command(register),
	entity.Command(unregister),
	entity.Command(claimToken),
	entity.Command(tokenLost),
	entity.After(onSignedIn),
	entity.After(onDeviceAdded),
	entity.After(onDeviceSignedOut),
	entity.After(onDeviceForgotten),
	entity.After(onConsentWithdrawn),

	entity.After(alertOnCredentialsChanged),
	entity.Before(alertOnSecurityNotice),
	entity.After(alertOnExportRequested),
	entity.After(alertOnExportDownloaded),
	entity.After(alertOnDeletionScheduled),

	entity.Query(receivers),
	entity.Query(reachable),
	entity.Query(peek),
	entity.Before(beforeEdit),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.After(onBecameLarge),
	entity.Command(reviewPage),

	entity.Command(enqueue),
	entity.Query(due),
	entity.Query(compose),
	entity.Command(recordResult),
	entity.Command(remind),
	entity.After(onActivityChanged),
	entity.After(onPersonNoticesChanged),
	entity.After(onReminderDue),
	entity.After(onCallStarted),
	entity.After(onCallRingingStopped),
	entity.After(onStaffAlerted),
	entity.After(onSanctionChanged[*pb.SanctionImposed]),
	entity.After(onSanctionChanged[*pb.SanctionLifted]),
	entity.After(onCaseUpdated),
	entity.After(onInvitationReceived),
	entity.Before(beforeUninvited),
	entity.Before(beforeInvited),
	entity.After(onInvitationEnded),
	entity.Command(review),
	entity.After(onDialogLeft),
	entity.Before(beforeDialogSideChanged),
	entity.Before(beforeSetHidden),
	entity.After(onMessagesHidden),
	entity.Before(beforeSyncDiscreet),
	entity.Before(beforeConnectDevice),
	entity.Before(beforePresenceChanged),

	entity.ConsumedBy(entity.Consumer{
		Name: "push", StartEvent: &pb.PushRegistered{}, Concurrent: true,
		Events: []proto.Message{
			&pb.MessageSent{},
			&pb.MessageEdited{},
			&pb.MessageRevoked{},
			&pb.MessagesExpired{},
			&pb.PostChanged{},
			&pb.PushDue{},
			&pb.PushGivenUp{},
		},
	}),
}}

const day = 24 * time.Hour

var purpose = policy.NewPurpose("push", 1, "to send you notifications through your device’s or browser’s push service")

// The retention options of the PushToken and PushHolder tables refer to this key by name.
var _ = policy.NewDuration("push_token_ttl", 270*day, policy.Setting[time.Duration]{Min: 30 * day, Max: 270 * day,
	About: "is how long a device's push token is kept after it was last registered. The default matches FCM's token expiry."})
