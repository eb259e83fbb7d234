// Package push delivers notifications through Web Push, FCM, APNs or a tenant's webhook. Package
// actors/feature/messaging/push decides which devices to notify.
//
// A [Worker] consumes the journal. It batches a conversation's events for a few seconds, then runs a
// round, which makes one call to the entity of each member with a push token (rounds.go). That call usually
// returns the finished notification (handoff.go). The events are acknowledged once each notification has
// been accepted, or has a durable row and a retry timer. As a result, a slow provider cannot block the
// journal, and any notification that this package drops is retried.
//
// Each device with a notification gets a sender (sender.go), which waits for a slot at its provider
// (pools.go). For a queued notification, it then asks the user's entity to compose it, sends it and records
// the outcome.
//
// Tokens and message text are never logged. All requests, including those made by provider libraries, use
// the transports of package outbound, so its address checks cannot be bypassed.
package push
