// Package cluster replicates a store across nodes. All nodes form one Raft group. Each has the
// whole store, its own client connections and its own search index. The leader runs the entities.
//
//	socket ─▶ router ─▶ leader's host.Core ─▶ one log entry: rows, replies, events
//	socket ◀─ publisher ◀─ state machine ◀─ the entry, once it is durable on a majority
//
// Queries read the local store. Each command gets a host.CallID, and its reply comes back through
// the log. After a failover a node therefore knows which of its commands never ran, and resends
// exactly those, in order (router.go).
//
// A single server is a Node without a group, and commits directly to its store. Its first
// invitation bootstraps the group without downtime, with that store as the first snapshot
// (membership_join.go).
//
// Nodes use HTTP over TLS 1.3 with one shared key (transport.go). Each has two streams to every
// peer: one for Raft, and one for heartbeats, presence and signals (peers.go). A third stream
// carries commands to the leader (leader.go).
package cluster
