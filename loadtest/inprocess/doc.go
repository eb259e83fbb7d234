// Package inprocess has the loads without sockets: people nearby, a tribe, search, and a million virtual users.
//
// They run the real host and store in their own process (server.go). So they need no file descriptors, and their
// clock can skip. CPU times are those of the whole process.
package inprocess
