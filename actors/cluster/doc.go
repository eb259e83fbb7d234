// Package cluster lets several nodes serve one store. All nodes form one Raft group, and each has the whole store, its own
// sockets and its own search index. The leader runs the entities.
//
//	any node   socket ─▶ router ─▶ leader: host.Core ─▶ one entry of the log: rows, answers, events
//	           socket ◀─ courier ◀─ machine ◀─ the entry, once most nodes have it on their disks
//
// Queries read the node's own copy. A command gets a ticket, and its answer comes back in the log. So after a change of the
// leader a node knows which of its commands were never run, and sends exactly those again, in order (router.go).
//
// A single server is a Node without a group: it commits straight to its store. Its first invitation founds the group, with
// that store as its first snapshot, while it goes on serving (membership_join.go).
//
// Nodes talk HTTP over TLS 1.3, with one key that all of them share (transport.go). From each node to each other one there is a
// stream for Raft and one for notes: pulses, presence and signals (peers.go). A third one takes commands to the leader (leader.go).
package cluster
