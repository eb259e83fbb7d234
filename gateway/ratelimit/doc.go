// Package ratelimit accounts for the requests, memory and connections of users and addresses, in
// bounded memory. WebSocket, raw TCP and HTTP share one budget per user. The package only counts;
// its callers refuse requests and close connections.
package ratelimit
