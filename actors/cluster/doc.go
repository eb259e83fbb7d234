// Package cluster replicates and shards a store across nodes, and connects stateless gateways to them. The
// nodes of a replica set form one Raft group. Each has the set's whole store and its own search index. The
// leader runs the entities.
//
//	socket ─▶ router ─▶ leader's host.Core ─▶ one log entry: rows, replies, events
//	socket ◀─ publisher ◀─ state machine ◀─ the entry, once it is durable on a majority
//
// Queries read the local store. Each command gets a host.CallID, and its reply comes back through
// the log. After a failover a node therefore knows which of its commands never ran, and resends
// exactly those, in order (router.go).
//
// A Gateway has the same router and publisher, but no store. One node sends it its part of each log
// entry, and answers its reads. If that node fails, the gateway resumes at the same log index on
// another one. The setclient files implement the gateway's side, and the feed files the node's.
//
// A split (split.go) gives half of a set's shards to a new set. Gateways and nodes then have one setClient
// for each set that they are not in, and route every call by its entity's shard (the sets files).
//
// A single server is a Node without a group, and commits directly to its store. Its first
// invitation bootstraps the group without downtime, with that store as the first snapshot
// (membership_join.go).
//
// All traffic is gRPC with mutual TLS, and is defined in clusterpb/cluster.proto.
package cluster
