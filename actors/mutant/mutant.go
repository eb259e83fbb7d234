// Package mutant lists the deliberate bugs that the simulations must detect (mutation testing).
//
// A mutant is one condition in the real code, at the place where the mistake could be made:
//
//	if !tx.Mutant(mutant.FileKept) {
//
// Mutants exist only in builds with -tags mutants. In all other builds each such condition is
// constant, so the compiler removes the mutant's code and name.
//
// To add one, declare it here, list it in [Server] or [Raft], and store the seed that detects it:
//
//	make seeds
package mutant

// ID is the name of a mutant.
type ID string

// None selects the correct code.
const None ID = ""

// Mutants of the kernel, the host and the features.
const (
	ReplyBeforeSync   ID = "reply-before-sync"    // a reply is released before its commit is durable
	RefusalBeforeSync ID = "refusal-before-sync"  // an error is released before earlier commits are durable
	RepeatBeforeSync  ID = "repeat-before-sync"   // a retry is answered before the first result is durable
	UndurableQuery    ID = "undurable-query"      // queries read rows that are not durable
	UndurablePosition ID = "undurable-position"   // positions are read from rows that are not durable
	PassivatePending  ID = "passivate-pending"    // an entity is unloaded although some of its writes are pending
	OutboxNotResumed  ID = "outbox-not-resumed"   // a restarted node does not deliver older tells
	SeqReused         ID = "seq-reused"           // a restarted entity starts one seq too low
	RequestsForgotten ID = "requests-forgotten"   // a restarted entity knows no request ids
	RevokedBodyStays  ID = "revoked-body-stays"   // Rewrite does not replace the body
	EventToRemoved    ID = "event-to-removed"     // an event is sent to a member who was removed
	TimerDropped      ID = "timer-dropped"        // a running node ignores new timers until it is restarted
	MemberDropped     ID = "member-dropped"       // joins and leaves of a large conversation are ignored when it becomes small
	RevisionLost      ID = "revision-lost"        // rows are written without the revision of their commit
	DriftingUnread    ID = "drifting-unread"      // a revoked message still counts as unread
	ClockTrusted      ID = "clock-trusted"        // the machine's clock is always used
	StaleHead         ID = "stale-head"           // cached heads of logs are not updated
	UndurableAnswer   ID = "undurable-answer"     // a Step gets answers from rows that are not durable
	DraftKept         ID = "draft-kept"           // a Step that asks keeps the writes of its first run
	CallOvertakes     ID = "call-overtakes"       // a call does not wait for an earlier one that waits for answers
	EventToClosedSide ID = "event-to-closed-side" // events of a direct conversation are sent to a user who has closed their side
	ConsumerAhead     ID = "consumer-ahead"       // a consumer's position is stored before it has handled the events
	TableForgotten    ID = "table-forgotten"      // erasure skips tables keyed by member number
	ErasedReturns     ID = "erased-returns"       // a late tell recreates an erased user
	FileKept          ID = "file-kept"            // a file's owner is not notified when its message is deleted
	CellShown         ID = "cell-shown"           // other users see the reported cell instead of its area
	MoveShownAtOnce   ID = "move-shown-at-once"   // other users see a move immediately instead of at the next tick
	RestrictionLost   ID = "restriction-lost"     // a member who leaves loses their restriction
	BanStopsAtThread  ID = "ban-stops-at-thread"  // a user who was banned from a tribe still reads its comments
	PostForMore       ID = "post-for-more"        // a post for selected users is shown to all members
	PostForFewer      ID = "post-for-fewer"       // a post for followers is not shown to them
	CiphertextLost    ID = "ciphertext-lost"      // ciphertext is erased as soon as one member has stored it
	PrivatePastShown  ID = "private-past-shown"   // visitors of a public chat read messages from before it became public
	SeatTwice         ID = "seat-twice"           // the last seat of a meetup is given twice
	AddressForAll     ID = "address-for-all"      // a user without a seat sees a meetup's address
	AnswerEndsTwice   ID = "answer-ends-twice"    // an assistant's answer stays open after it has ended
)

// Mutants of package raft.
const (
	LogNotSynced    ID = "log-not-synced"   // the log is written without an fsync
	NoQuorum        ID = "no-quorum"        // a proposal commits once it is in the leader's own log
	StaleTerm       ID = "stale-term"       // a proposal that was made for an earlier term is accepted
	LeadsEarly      ID = "leads-early"      // a new leader begins before it has applied the entries of earlier terms
	UnsyncedTrim    ID = "unsynced-trim"    // the log is trimmed before the state machine is durable
	VoteNotKept     ID = "vote-not-kept"    // a restarted member has forgotten its term and its vote
	UnconfirmedRead ID = "unconfirmed-read" // a read skips the quorum check
	FollowerAhead   ID = "follower-ahead"   // followers learn that an entry is committed before the leader has applied it
)

// Server returns the mutants that the crash simulation must detect.
func Server() []ID {
	return []ID{
		ReplyBeforeSync, RefusalBeforeSync, RepeatBeforeSync, UndurableQuery, UndurablePosition, PassivatePending,
		OutboxNotResumed, SeqReused, RequestsForgotten, RevokedBodyStays, EventToRemoved, TimerDropped,
		MemberDropped, RevisionLost, DriftingUnread, ClockTrusted, StaleHead, UndurableAnswer,
		DraftKept, CallOvertakes, EventToClosedSide, ConsumerAhead, TableForgotten, ErasedReturns,
		FileKept, CellShown, MoveShownAtOnce, RestrictionLost, BanStopsAtThread, PostForMore,
		PostForFewer, CiphertextLost, PrivatePastShown, SeatTwice, AddressForAll, AnswerEndsTwice,
	}
}

// Raft returns the mutants that the Raft simulation must detect.
func Raft() []ID {
	return []ID{
		LogNotSynced, NoQuorum, StaleTerm, LeadsEarly, UnsyncedTrim, VoteNotKept,
		UnconfirmedRead, FollowerAhead,
	}
}

// InModel returns id if it is a bug in the logic of a Step, and None otherwise. The simulation's
// reference model runs the same logic and would share such a bug, so another check must detect it.
func InModel(id ID) ID {
	switch id {
	case RevisionLost, DriftingUnread, EventToClosedSide, TableForgotten, ErasedReturns, FileKept, RestrictionLost,
		CellShown, MoveShownAtOnce, SeatTwice, AnswerEndsTwice:
		return id
	}
	return None
}
