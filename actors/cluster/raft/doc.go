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

// A Bug is a deliberate mistake, which the simulation must find.
type Bug uint8

// Each is one line, at the place where somebody could make the mistake.
const (
	NoBug           Bug = iota
	LogNotSynced        // the log is written without an fsync
	NoQuorum            // a proposal counts as done when the leader's own log has it
	StaleTerm           // a proposal that was made for an earlier term is accepted
	LeadsEarly          // a new leader begins before it has applied the entries of earlier terms
	UnsyncedTrim        // the log forgets entries that the machine has not made durable
	VoteNotKept         // a restarted member has forgotten its term and its vote
	UnconfirmedRead     // a read does not ask the others
	FollowerAhead       // followers learn that an entry is committed before the leader has applied it
)
