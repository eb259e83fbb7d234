// Package inprocess implements the loads without sockets: nearby, tribe, search and virtual.
//
// They run the real host and store in the load's own process (server.go), so they need no file
// descriptors and can advance the clock. CPU times cover the whole process.
package inprocess
