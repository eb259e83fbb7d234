// Package ratelimit counts the requests, memory and connections that users and addresses use on
// a server. The counters need bounded memory. Requests over WebSocket, raw TCP and HTTP are
// counted together, so that a user does not get a second budget by switching between them.
// The package only counts; its callers refuse requests and connections.
package ratelimit
