// Package entitytest provides fixtures for the tests of packages entity and host: a feature whose
// requests are small programs, and an in-memory store. It is not linked into servers.
package entitytest
