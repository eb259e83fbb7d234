// Package session manages the sessions of connected clients, and decides which events
// each of them receives.
//
// A Session is one connection that uses Centrifuge's protocol. It handles decoded commands,
// answers them, and turns events into frames. A Hub has all sessions of a node, and is the
// Listener to which the host publishes. Sessions do no network I/O: a Session fills a
// queue, and the owner of the connection (package socket, or a test) writes it to the
// client.
//
// A session receives the events of a set of channels. Each channel is the log of one
// entity, as far as this user may read it. The session has two numbers for each channel:
// the position is the last seq that it has put into the queue, and the head is the last
// seq that it knows to exist. Three rules determine everything else:
//
//   - An event goes into the queue only if it is the next one of its channel.
//   - If position < head, the channel lags. A session reads the logs of its lagging
//     channels round robin, one page at a time, while there is room in the queue. This
//     one mechanism covers recovery after connecting or subscribing, gaps, and events
//     that arrived while the queue was full.
//   - A session first adds a channel and then reads its position. Events that arrive in
//     between only move the head.
//
// The reply to a connect command has the channels of the user's latest conversations, so
// that the client can tell its positions after a disconnect. Most of these channels are
// compact: the client has all of their events, and the session stores only 8 bytes for each
// (compact.go).
//
// An event goes to the sessions of the users whom it names. If a session does not have the
// channel yet, it adds the channel and tells the client with a `subscribe` push. An event
// of a large conversation names no users. It goes to the watchers, which are all sessions
// that have the channel for any reason. A client can add a channel with its own `subscribe`
// command. A conversation can become large and small again at any moment, because sessions
// keep the channels that they have. When the user leaves, there is an event about that, and
// the channel ends. After that the session receives only events that name the user.
//
// Signals have no position. A signal goes to all sessions of the users whom it names, and
// if it is for watchers, to those that have the channel. Its data contains the channel that
// it comes from.
//
// A user is in a room while subscribed to its channel (rooms.go).
//
// A person's channel has no log. It publishes the person's profile card (cards.go).
//
// The queue has a budget. If it is half full, new signals are dropped. If it is full only
// because the event loop has not written yet, new events are not queued, and are read from
// their logs later. If it is full because the socket is full too, the session is closed,
// and the client reconnects and recovers.
//
// An idle session has no goroutine, no timer, no buffer and no map. The hub reports to
// the kernel who is online, and who has been offline for a while.
package session
