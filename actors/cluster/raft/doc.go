// Package raft runs one member of a Raft group: etcd's implementation plus a durable log. It is
// independent of the state machine's content and of the network.
//
// A Member has no goroutines and no clock. Its owner calls four methods, each from one goroutine
// at a time:
//
//	Tick    once per TickEvery
//	Step    for each message from another member
//	Write   persists pending entries and votes, then sends the messages that depend on them
//	Apply   passes committed entries to the StateMachine
//
// Run drives a member in production; a simulation may use any order. Tick and Step never wait for
// the disk, so a slow fsync does not delay heartbeats.
//
// Raft sends no snapshots here. A member that is too far behind fails with ErrBehind, and its
// owner copies another member's state and restarts it. A store is thus never replaced while in use.
package raft
