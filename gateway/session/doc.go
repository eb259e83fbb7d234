// Package session manages client sessions and delivers events to them.
//
// A [Session] is one connection that speaks the Centrifuge protocol. It runs the client's commands and
// encodes replies and events as frames. A [Hub] holds all sessions of a node and receives the events that
// the host publishes. Sessions do no network I/O. Each fills a send queue, which the connection's owner
// (package socket, or a test) writes to the client.
//
// # Channels
//
// A session is subscribed to a set of channels. A channel is one entity's log, filtered to what the user
// may read. For each channel, the session tracks the position, which is the last seq queued for the
// client, and the head, which is the last seq known to exist. Delivery follows three rules:
//   - An event is queued only if it directly follows the channel's position.
//   - A channel lags if position < head. The session catches up by reading lagging logs round-robin, one
//     page at a time, while the queue has room. This handles recovery, gaps and queue overflow alike.
//   - A session adds a channel before reading its position, so no event is lost in between. Events that
//     arrive during the read only advance the head.
//
// The connect reply subscribes the client to the user's most recent conversations, and gives it the
// positions to recover from after a disconnect. Most of these channels are up to date, and are stored in a
// compact 8-byte form (compact.go). A client that sets lazy_channels starts with only its user's channel.
//
// # Fan-out
//
// An event is delivered to the sessions of the users listed in its audience. If a session lacks the
// channel, it adds the channel and sends the client a subscribe push. Events of large conversations list
// no users. They are delivered to the channel's subscribers: all sessions that already hold the channel,
// whether the server or the client subscribed. Sessions keep their channels, so a conversation can switch
// between small and large at any time. When a user leaves, the leave event ends the channel, and the
// session then accepts only events addressed to that user.
//
// The hub only finds the sessions. Each event loop takes its deliveries from an [Inbox], and applies these rules.
//
// Signals are routed the same way, but have no position, and carry their channel's name in their data.
//
// A user is in a room while subscribed to its channel (rooms.go). A "p:" channel has no log, and publishes
// a user's profile card (cards.go).
//
// # Backpressure
//
// The send queue has a byte budget. Once it is half full, signals are dropped. If it fills up before the
// event loop can write, events are skipped and later read from their logs. If the socket is also full, the
// session is closed, and the client reconnects and recovers.
//
// An idle session holds no goroutine, timer, buffer or map. The hub reports to a user's entity when the
// user comes online and, after a delay, when they go offline.
package session
