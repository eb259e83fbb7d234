// Package ratelimit tracks request rates, memory use and connections per user and IP address, in bounded
// memory. WebSocket, raw TCP and HTTP share one budget per user. Callers enforce the limits by rejecting
// requests or closing connections.
package ratelimit
