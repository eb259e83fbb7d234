// Package features has the loads of files, notifications and assistants, on a server with sockets.
//
// These cost the server much more than a message does, so their people are ordinary clients with a goroutine each.
package features
