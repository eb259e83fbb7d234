// Package features implements the loads for files, push notifications, assistants, bots and calls, over
// real sockets.
//
// These operations cost the server far more than a message, so each user is an ordinary client with
// its own goroutine.
package features
