// Package raft is one member of a Raft group: etcd's algorithm, its log on the disk, and the work between them. It knows
// neither rows nor actors nor the network.
//
// A Member has no goroutine and no clock. Its owner calls four methods, each from one goroutine at a time:
//
//	Tick   every TickEvery
//	Step   with each message of another member
//	Write  makes what the log has to keep durable, and only then lets out the messages that promise it
//	Apply  passes committed entries to the Machine
//
// Run does that in production, and a simulation in any order. Tick and Step wait for no disk, so a slow fsync holds up no heartbeat.
//
// The group sends no snapshots. A member that is too far behind fails with ErrBehind, its owner fetches a copy of the
// machine from another one, and starts it again. So a store is never exchanged under its readers.
package raft
