// Package adminapi serves the operator's API, and defines its requests, its responses and its client.
//
// [InternalServer] serves health checks over TCP, and operator endpoints such as profiles and backups on a Unix
// socket. The console is the only web page that may call them (console.go). An [Admin] and the [Console]'s handlers
// carry out the commands.
package adminapi
