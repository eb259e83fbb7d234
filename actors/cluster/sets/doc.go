// Package sets routes a process's calls, reads and tells to the replica sets that own their entities.
//
// A Router has one client for each set that the process is not in. The client sends commands to the set's leader, and
// receives results, events and reads from one node's feed. If that node fails, it resumes at the same log index on
// another one. Package feed implements the node's side.
package sets
