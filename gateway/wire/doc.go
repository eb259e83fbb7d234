// Package wire encodes and decodes the client protocol. It does no I/O, starts no goroutines, and depends
// on neither the clock nor sessions.
//
// It has three independent layers:
//   - Framing: server-side WebSocket (RFC 6455) with [ParseUpgrade], [Decoder] and [AppendFrame], or
//     length-prefixed frames for raw TCP with [NextDelimited].
//   - The Centrifuge client protocol, version 2, in JSON or protobuf. A [Protocol] decodes commands and
//     encodes replies and pushes.
//   - Payloads: the kith.v1 messages inside commands and publications, in JSON or protobuf. See
//     [AppendJSON], [UnmarshalJSON] and [AppendEvent].
//
// A [Dialect] is the Protocol and [Payload] that a session uses. A [Frame] encodes an event once per
// dialect for fan-out to many sessions.
//
// Large results can be compressed with [Dialect.AppendResultFrame] or [Payload.Gzip], and an [Inflater]
// decompresses a client's messages.
//
// Append functions append to the caller's buffer. On the hot path, they allocate only to grow that buffer.
// Decoding functions do not retain their input, except that a [Message] and an RPC's data may alias it.
//
// All client input is subject to limits. An *UpgradeError rejects the WebSocket handshake, an *Error
// requires closing the connection, and an *entity.Error fails only one request.
package wire
