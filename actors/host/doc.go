// Package host runs Steps, makes their outcomes durable, and then releases them.
//
// A Core does everything that a node does with its entities, but has no goroutine and
// no clock: it runs the Steps of each entity one at a time, queues their outcomes,
// commits many of them at once, releases them in the order of the Steps, delivers
// tells, and unloads idle entities. Store, clock and scheduler are passed in. A Host is
// a Core for production, which protoactor-go schedules; package sim schedules one with a
// seed.
//
// A Core stands on a Replica, which only reads: queries, positions, the index. In a cluster every node has a Replica,
// and the leader also has a Core, whose commits go through a ReplicatedLog. A Reader is a Replica for production.
//
// The life of a command:
//
//	Submit ─▶ mailbox ─▶ turn (Step) ─▶ its shard's queue ─▶ Take ─▶ Sync ─▶ Release
//	                                                     a group, one fsync    replies, events, tells
//
// Steps continue during an fsync; their outcomes are the next group. Nothing is delayed
// to fill a group.
package host
