// Package webhooks posts what happens in a tenant's conversations and to its accounts to a URL of the tenant, and lets
// that URL check messages before they are accepted.
//
// A Worker follows the journal. The host keeps the order of each entity's events, retries those that fail and finally
// gives up; the Worker makes one attempt whenever the host requests it. A delivery has the format of Standard Webhooks
// (www.standardwebhooks.com): signed, and with an id that is the same in each attempt. The event is read when it is
// sent, so a message that was revoked in the meantime is sent as revoked.
//
// Two problems shape this package:
//
//   - An endpoint may be slow or down for days. So each tenant has its own queue, tenants take
//     turns, and an endpoint that fails gets fewer attempts at a time.
//   - URLs, responses and events are secrets of the tenant. So they are never logged.
package webhooks
