// Package socket accepts client connections with gnet and moves bytes between them and their sessions. It
// handles TLS, framing, buffering, deadlines and connection limits, but does not interpret messages. HTTP
// connections are handed off to an HTTP server (see http.go).
//
// WebSocket and raw TCP differ only in framing and in how they open and close. A WebSocket starts with an
// HTTP upgrade and ends with an exchange of close frames. Raw TCP, used by Kith's own clients, starts with
// the first command and ends with a disconnect push and EOF. The same limits apply to both.
//
// Each connection belongs to one event loop, which does all of its reading, writing and closing. Other
// goroutines only mark a connection as dirty, meaning that it has data to write. [Server.Flush] then wakes
// each loop once, and the loop writes each dirty connection's queue with one system call. Code on a loop
// must never block.
//
// The design works around three limitations of gnet:
//   - The engine stops silently if the process runs out of file descriptors, so connections are capped
//     well below that limit. Each loop accepts its own connections, and closes an excess connection before
//     accepting the next. Run returns an error if the engine stops unexpectedly.
//   - There are no deadlines, so each loop checks all of its connections once per second, in small
//     batches.
//   - There is no notification when a full socket becomes writable, so each loop retries full sockets 40
//     times per second.
package socket
