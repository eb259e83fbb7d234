// Package host runs Steps, makes their outcomes durable, and then releases them.
//
//	Submit ─▶ mailbox ─▶ Step ─▶ shard queue ─▶ Take ─▶ Sync ─▶ Release
//	                                            a group, one fsync   replies, events, tells
//
// Steps continue during an fsync, and their outcomes form the next group. A commit never waits
// for a group to fill.
//
// A [Replica] serves reads: queries, positions and the index. A [Core] adds writes: it runs each
// entity's Steps one at a time, commits them, and delivers tells and timers. Neither has its own
// goroutines or clock, so package sim can drive them from a seed. [Reader] and [Host] run them in
// production, the latter on protoactor-go.
//
// In a cluster every node has a Replica. The leader also has a Core, which commits through a
// [ReplicatedLog].
//
// # Files
//
//	core, replica, host*   the four types above
//	activation*            loaded entities, their jobs and asks; passivation
//	commit*                group commit and release
//	query*                 the query pool, with fair queueing and a watchdog
//	outbox*, timers        delivery of tells and timers, with retries and backpressure
//	consumer, indexer*     readers of the journal
//	limit*                 throttles, quotas and time budgets
//	clock, sweeper         the server's time; retention
//	admin*, metrics        dead letters, kith tail; Prometheus
package host
