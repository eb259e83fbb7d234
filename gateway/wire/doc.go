// Package wire encodes and decodes the data that clients and the server send each other. It
// does not read sockets, start goroutines, read the clock or depend on sessions.
//
// There are three layers, which can be used separately:
//
//   - WebSocket (RFC 6455), server side: ParseUpgrade, Decoder, AppendFrame. Raw TCP
//     uses length-prefixed frames instead: NextDelimited.
//   - Centrifuge's client protocol, version 2, as JSON or protobuf: Protocol
//     decodes commands and appends replies and pushes.
//   - Payloads: the messages of kith.v1 that commands and publications carry, as
//     JSON or protobuf. AppendJSON, UnmarshalJSON and AppendEvent.
//
// A Dialect is the pair (Protocol, Payload) that one session uses. A Frame is an event
// that is sent to many sessions; it is encoded once for each dialect.
//
// Functions named Append… append to the caller's buffer. The functions that every message
// needs allocate nothing unless that buffer has to grow. Functions that read bytes do not
// keep them. Only a Message and the data of an RPC may alias the bytes that were passed to the Decoder.
//
// Everything that a client sends has a limit. There are three types of error, each with a
// sentence that describes the problem: *UpgradeError (the WebSocket is refused), *Error
// (the connection must be closed) and *entity.Error (only this request fails).
package wire
