// Package push delivers notifications by Web Push, FCM, APNs or a tenant's webhook. Feature push
// decides which devices are notified.
//
// A [Worker] consumes the journal. It batches a conversation's events for a few seconds, and then
// has each member with a push token record the pending notifications (rounds.go). That completes
// the events: a row and a timer of the recipient now track each notification. So a slow provider
// cannot block the journal, and a notification that is dropped here is retried.
//
// Each device with pending notifications gets a sender (sender.go). The sender waits for a slot at
// its provider (pools.go), has the notification composed, sends it and reports the outcome.
//
// Tokens and texts are never logged. Provider SDKs are not used: each delivery is one signed
// request, and their HTTP clients would bypass the address checks of package outbound.
package push
