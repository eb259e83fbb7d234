package entity

import "slices"

// A Bug is a deliberate mistake in the real code. A test that activates one must fail. In
// production there is none.
type Bug uint8

// Each bug is one line, at the place where somebody could make the mistake.
const (
	NoBug             Bug = iota
	ReplyBeforeSync       // a reply is released before its commit is durable
	RefusalBeforeSync     // an error is released before earlier commits are durable
	RepeatBeforeSync      // a retry is answered before the first result is durable
	UndurableQuery        // queries read rows that are not durable
	UndurablePosition     // positions are read from rows that are not durable
	PassivatePending      // an entity is unloaded although some of its writes are pending
	OutboxNotResumed      // a restarted node does not deliver older tells
	SeqReused             // a restarted entity starts one seq too low
	ForgetRequests        // a restarted entity knows no request ids
	RevokedBodyStays      // Rewrite does not replace the body
	TellRemoved           // an event is sent to a member who was removed
	TimerDropped          // a running node ignores new timers until it is restarted
	MemberDropped         // joins and leaves of a large conversation are ignored when it becomes small
	LostStamp             // rows are written without the stamp of their commit
	DriftingUnread        // a revoked message still counts as unread
	ClockBelieved         // the machine's clock is always used
	HeadStands            // cached heads of logs are not updated
	UndurableAnswer       // a Step gets answers from rows that are not durable
	DraftKept             // a Step that asks keeps the writes of its first run
	CallOvertakes         // a call does not wait for an earlier one that waits for answers
	ClosedSideHears       // events of a direct conversation are sent to somebody who has closed their side
	FollowerAhead         // how far a follower has come is stored before it has handled the events
	TableForgotten        // the rows about an erased person in some tables stay
	ErasedReturns         // a late tell brings back an erased person
	FileKept              // the owner of a file does not hear that a message with it is gone
	CellShown             // others are told the cell that a phone has said, and not its area
	MoveShownAtOnce       // others see a move at once, and not at the next tick
	RestrictionShed       // a member who leaves loses their restriction
	BanStopsAtThread      // somebody who was banned from a tribe still reads its comments
	PostForMore           // a post for chosen people is shown to all members
	PostForFewer          // a post for followers is not shown to them
	SeatTwice             // the last seat of a gathering is given twice
	AddressForAll         // somebody without a seat is told the address of a gathering
	AnswerEndsTwice       // the answer of an assistant stays open after it has ended
	bugs
)

var bugNames = [bugs]string{
	"none", "reply-before-sync", "refusal-before-sync", "repeat-before-sync", "undurable-query",
	"undurable-position", "passivate-pending", "outbox-not-resumed", "seq-reused", "requests-forgotten",
	"revoked-body-stays", "tell-removed", "timer-dropped", "member-dropped", "lost-stamp", "drifting-unread", "clock-believed",
	"head-stands", "undurable-answer", "draft-kept", "call-overtakes", "closed-side-hears", "follower-ahead",
	"table-forgotten", "erased-returns", "file-kept", "cell-shown", "move-shown-at-once", "restriction-shed",
	"ban-stops-at-thread", "post-for-more", "post-for-fewer", "seat-twice", "address-for-all", "answer-ends-twice",
}

func (b Bug) String() string { return bugNames[b] }

// Planted reports whether a bug is active in this Step.
func (tx *Tx) Planted(b Bug) bool { return tx.memory.planted == b }

// Plant activates a bug of a query, before the registry is used. The simulation's model makes it, too.
func (r *Registry) Plant(b Bug) { r.planted = b }

// Planted is Tx.Planted for the bugs of queries.
func Planted(v Viewer, b Bug) bool { return v.view().reg.planted == b }

// Anywhere returns b if it is a mistake of the Step itself. Then the simulation's model makes
// it, too, and other checks must find it.
func (b Bug) Anywhere() Bug {
	switch b {
	case LostStamp, DriftingUnread, ClosedSideHears, TableForgotten, ErasedReturns, FileKept, RestrictionShed, CellShown, MoveShownAtOnce, SeatTwice,
		AnswerEndsTwice:
		return b
	}
	return NoBug
}

// Bugs returns all bugs.
func Bugs() []Bug {
	all := make([]Bug, 0, bugs-1)
	for b := NoBug + 1; b < bugs; b++ {
		all = append(all, b)
	}
	return all
}

// watched reports whether the conversation was large before or after this Step. Then
// MemberDropped keeps the values that were derived from its members.
func (tx *Tx) watched() bool {
	before := slices.ContainsFunc(tx.events, func(e *Event) bool { return e.Audience.Watchers })
	return before || tx.reg.kinds[tx.ref.Kind].Audience(tx).Watchers
}

// Undurable returns a view with everything that the entity has written, durable or not. Some
// of the bugs use it.
func (m *Memory) Undurable(view Snapshot) Snapshot {
	u := &undurable{Snapshot: view, over: map[string]*slot{}}
	for _, p := range m.pending {
		u.over[p.key] = m.rows[p.key]
	}
	for _, l := range m.events {
		u.over[string(logKey(nil, m.ref, l.seq))] = &slot{val: l.val}
	}
	return u
}

type undurable struct {
	Snapshot
	over map[string]*slot
}

func (u *undurable) Get(key []byte) ([]byte, bool, error) {
	if s := u.over[string(key)]; s != nil {
		return s.val, s.val != nil, nil
	}
	return u.Snapshot.Get(key)
}

func (u *undurable) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	over := map[string]*slot{}
	for k, s := range u.over {
		if inRange(k, lower, upper) {
			over[k] = s
		}
	}
	mergeRows(u.Snapshot, lower, upper, reverse, over, nil, func(key []byte, s *slot) bool { return yield(key, s.val) })
	return nil
}
