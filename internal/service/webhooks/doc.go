// Package webhooks posts conversation and account events to a tenant's endpoint, and lets the
// endpoint check messages before they are accepted.
//
// A [Worker] consumes the journal and makes one attempt each time the host asks. The host orders
// each entity's events, retries failures and finally gives up. Deliveries follow Standard Webhooks
// (www.standardwebhooks.com): they are signed, and retries keep the same id. An event is read at
// delivery time, so a message that was revoked meanwhile is sent as revoked.
//
// An endpoint may be slow or down for days. So each tenant has its own queue, queues are served
// round robin, and a circuit breaker limits the attempts at a failing endpoint.
//
// Callbacks are further endpoints, which use Easemob's format (see docs/easemob.md). Each has its own
// queue and circuit breaker. A pre-send callback gets a translation of the same check as the webhook.
//
// URLs, responses and events may contain secrets, and are never logged.
package webhooks
