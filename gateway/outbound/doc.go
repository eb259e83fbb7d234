// Package outbound performs tasks: durable commands from entities to the outside of the
// server. The host stores each task, keeps the order of each entity's tasks, retries those
// that fail and finally gives up. A Worker makes one attempt whenever the host requests it.
//
// So far the only tasks are webhooks. What happens in a tenant's conversations and to its
// accounts is posted to a URL of the tenant, in the format of Standard Webhooks
// (www.standardwebhooks.com): signed, and with an id that is the same in each attempt.
// A task only refers to an event. The event is read when it is sent, so a message that
// was revoked in the meantime is sent as revoked.
//
// Three problems shape this package:
//
//   - A URL is chosen by somebody who may not be the operator. So addresses are checked when
//     they are dialled, after the name was resolved, and redirects and proxies are not used.
//   - An endpoint may be slow or down for days. So each tenant has its own queue, tenants take
//     turns, and an endpoint that fails gets fewer attempts at a time.
//   - URLs, responses and events are secrets of the tenant. So they are never logged.
package outbound
