// Package push sends notifications to devices: by Web Push, FCM, APNs, or the tenant's own webhook. The feature of the
// same name decides who gets which.
//
// A Worker follows the journal. It collects the events of a conversation for some seconds, and then lets each member
// who has a token note what their devices are owed (rounds.go). With that the events are done: from then on a row and a timer
// of the receiver stand for the notification, so no provider can hold up the journal, and whatever is dropped here comes again.
//
// Each device that is owed something gets a courier (sender.go), which waits for room at its provider (pools.go),
// has the notification composed, sends it and reports the outcome.
//
// Tokens and texts are never logged. The providers are spoken to without libraries: each is one signed request, and
// the libraries bring HTTP clients of their own, which would dial any address.
package push
