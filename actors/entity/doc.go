// Package entity is the server's deterministic kernel.
//
// An entity, such as a user or a conversation, is a single-writer state machine with its own rows
// and event log. Features add methods to entities. A Step runs one command:
//
//	Call ──▶ Before hooks ──▶ handler ──▶ After hooks ──▶ Outcome
//	              (reads and writes through one Tx)
//
// A Step starts no goroutine, reads no clock and does no I/O of its own. Its caller, package host,
// makes Outcome.Writes durable before it releases the reply, the events and the tells.
//
// # Guarantees
//
//   - The same rows, call and [Env] give the same outcome, byte for byte.
//   - A Tx accesses the rows of one entity only.
//   - A Step that fails or panics changes nothing.
//   - A retried request gets the first result. Reusing its id with another body is a conflict.
//   - A tell takes effect exactly once, in order for each pair of entities.
//   - Seqs start at 1, have no gaps, and are never reused.
//   - A message body is stored in one row. Other rows refer to it by seq, and it is joined after
//     the reader's access is checked.
//   - Stored rows are immutable in memory; edit a copy.
//   - The tenant's policy (package policy) limits the reads and writes of a Step.
//
// # Files
//
// Used by features:
//
//	feature*                declaring handlers, hooks and kinds of entity
//	tx, view*, table*       reading and writing rows
//	log*                    events, read scopes, replay and positions
//	ask*, each              querying other entities, in batches if they are on other stores
//	tell, timer             commanding other entities, and scheduling
//	ref, ids, secret        addresses, id validation and keyed hashes
//	error, limits, paging   client errors, shared policy keys and cursors
//	rooms, timezone         room presence and quotas; time zones
//
// Used by the host and the gateway:
//
//	registry*               the table of methods, checked against the .proto files
//	call, step, memory      running a call on a loaded entity
//	dedup*                  idempotent retries by request id
//	journal*                consumers of events, and the search index
//	sweep, privacy*         expiry, erasure and data export
//	store, key, marshal     the storage interface, key layout, and encoding between nodes
//	admin, verify*          browsing and checking a store
package entity
