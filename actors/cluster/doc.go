// Package cluster assembles a Node or a Gateway. A cluster replicates and shards a store across nodes, and
// connects stateless gateways to them. The nodes of a replica set form one Raft group. Each has the set's whole
// store and its own search index. The leader runs the entities.
//
//	socket ─▶ router ─▶ leader's host.Core ─▶ one log entry: rows, replies, events
//	socket ◀─ publisher ◀─ state machine ◀─ the entry, once it is durable on a majority
//
// Queries read the local store. Each command gets a host.CallID, and its reply comes back through
// the log. After a failover a node therefore knows which of its commands never ran, and resends
// exactly those, in order.
//
// A Gateway has the same router and publisher, but no store. One node sends it its part of each log
// entry, and answers its reads.
//
// A split (split.go) gives half of a set's shards to a new set. Gateways and nodes then route every call
// by its entity's shard.
//
// A single server is a Node without a group, and commits directly to its store. Its first
// invitation bootstraps the group without downtime, with that store as the first snapshot
// (membership_join.go).
//
// Each package below imports only earlier ones:
//
//	clusterpb   the gRPC services and their messages
//	raft        the driver and the log of go.etcd.io/raft
//	transport   connections, authentication and send queues
//	membership  the stored members, invitations and settings
//	gossip      heartbeats and presence
//	health      the status that operators see
//	replica     log entries, the state machine, and the way of a command to the leader and back
//	nodedir     a node's data directory: identity, join, recovery and restore
//	sets        routing to replica sets, and the clients of their feeds
//	feed        a node's side of those feeds
//	peers       the streams to the other nodes of the own set
//	mirror      copies of uploaded files on those nodes
package cluster
