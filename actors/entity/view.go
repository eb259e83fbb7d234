package entity

import (
	"math"
	"time"

	"kith/actors/policy"
)

// rowSource supplies the rows of a View: the entity's Memory in a Step, the durable view in a
// query.
type rowSource interface {
	get(key []byte) *slot // nil, or with a nil val, if the row does not exist
	scan(lower, upper []byte, reverse bool, yield func(key []byte, s *slot) bool)
}

// A View reads one entity. Queries can only read.
type View struct {
	ref    Ref
	caller Caller
	now    time.Time
	policy *policy.Policy
	reg    *Registry
	rows   rowSource
	tx     *Tx // nil in a query

	scratch []byte      // for the current key
	budget  int         // rows that may still be read
	query   *queryState // nil in a command that has asked nothing
	names   map[uint32]string

	lastTable uint32 // the table with one row that was read last; 0: none, or it was written since
	lastRow   any
}

// A Viewer is a *View or a *Tx. Both can read rows.
type Viewer interface {
	view() *View
	Self() Ref
	Caller() Caller
	Person(userID string) Caller
	Now() time.Time
	MaxNow() time.Time
	Policy() *policy.Policy
	Event(seq uint64) *Event
	ReadScope(viewer Caller) ReadScope
	KeyedHash(purpose string, parts ...string) []byte
}

func (v *View) view() *View { return v }

// Self returns the address of the entity.
func (v *View) Self() Ref { return v.ref }

// Caller returns the user for whom the call is made. For a tell it is the caller of the
// command that sent it.
func (v *View) Caller() Caller { return v.caller }

// Person returns the user with an id in the tenant of this entity, who need not exist.
func (v *View) Person(userID string) Caller {
	if c := v.caller; userID != "" && c.User == userID && c.Tenant == v.ref.Tenant { // It saves the hash.
		return Caller{Tenant: c.Tenant, User: userID, Number: c.Number}
	}
	return Caller{Tenant: v.ref.Tenant, User: userID, Number: UserNumber(v.ref.Tenant, userID)}
}

// Policy returns the policy of the tenant.
func (v *View) Policy() *policy.Policy { return v.policy }

// Now returns the server's time at the beginning of the Step. Use it for people and policies,
// but seqs and revisions for the order of events: after a clock was ahead, events may have times
// in the future.
func (v *View) Now() time.Time { return v.now }

// queryState is shared by a query and its asks. In a command, its Env is zero.
type queryState struct {
	Env
	asks int                 // queries that may still be made
	rows int                 // that were read since the Watchdog was asked
	read map[Ref]*queryCache // cached rows of other entities
	once map[any]any         // what Once has computed
}

// Online reports whether the user of this entity is connected now.
func (v *View) Online() bool {
	return v.query != nil && v.query.Online != nil && v.query.Online(v.ref)
}

// UnchangedSince reports whether no commit after a revision has written to another entity, so that a
// query can skip it. It returns false if that is not known.
func (v *View) UnchangedSince(ref Ref, since uint64) bool {
	return v.query != nil && v.query.LastWrite != nil && v.query.LastWrite(ref) <= since
}

// DirectNumber returns the number of the direct conversation of two users.
func (v *View) DirectNumber(a, b string) uint64 { return v.reg.secret.DirectNumber(v.ref.Tenant, a, b) }

// PageNumber returns the number of a user's page.
func (v *View) PageNumber(user string) uint64 { return v.reg.secret.PageNumber(v.ref.Tenant, user) }

// ThreadNumber returns the number of the thread of a post.
func (v *View) ThreadNumber(above, post uint64) uint64 {
	return v.reg.secret.ThreadNumber(v.ref.Tenant, above, post)
}

// KeyedHash returns 32 bytes that can only be computed from parts with the secret of the store. Use it
// to recognise data that must not be stored as it is, such as phone numbers. Whoever has the whole
// disk also has the secret, and can try all values that are possible.
func (v *View) KeyedHash(purpose string, parts ...string) []byte {
	return v.reg.secret.mac(purpose, v.ref.Tenant, parts...)
}

// HashPhone returns the keyed hash that stands for a phone number.
func (v *View) HashPhone(digits uint64) string {
	return v.reg.secret.HashPhone(v.ref.Tenant, digits)
}

// Revision returns the number of the last commit in the durable view, of any entity. Rows and
// events with larger revisions are newer than this view.
func (v *View) Revision() uint64 {
	revision, _, err := ReadRevision(v.reader())
	if err != nil {
		panic(storageFault{err})
	}
	return revision
}

// Incarnation returns the random number of the store. Revisions of different incarnations cannot
// be compared.
func (v *View) Incarnation() uint64 { return v.query.Incarnation }

// key builds a full key in the view's scratch space. It is valid until the
// next call.
func (v *View) key(table uint32, k Key) []byte {
	v.scratch = rowKey(v.scratch[:0], v.ref, table, k)
	return v.scratch
}

// limitExceeded is the panic of a Step that exceeds a limit of its policy.
type limitExceeded struct{ what string }

// Unlimited runs a part of a query whose rows and questions count against no limit of the policy. It must bound them itself. Use it
// where it would betray something to run into such a limit. The caller is still charged for the rows.
func (v *View) Unlimited(read func()) {
	rows, asks := v.budget, v.query.asks
	v.budget, v.query.asks = math.MaxInt, math.MaxInt
	read()
	v.budget, v.query.asks = rows, asks
}

// charge counts rows read against the policy.
func (v *View) charge(n int) {
	if v.budget -= n; v.budget < 0 {
		panic(limitExceeded{"rows read"})
	}
	if q := v.query; q != nil && q.Watchdog != nil {
		q.countRows(n)
	}
}

// watchdogIntervalRows is how many rows a query reads between two questions to its Watchdog. Most queries read fewer.
const watchdogIntervalRows = 512

// queryAbort is the panic value of a query that the watchdog stops.
type queryAbort struct{ *Error }

func (q *queryState) countRows(rows int) {
	if q.rows += rows; q.rows < watchdogIntervalRows {
		return
	}
	q.rows = 0
	if why := q.Watchdog.Check(); why != nil {
		panic(queryAbort{why})
	}
}

// MaxNow returns the latest time that it may really be. That is after Now while the machine's clock is
// ahead and not confirmed, and Now may then jump there. A wait that protects somebody begins at MaxNow.
func (v *View) MaxNow() time.Time {
	if v.tx != nil {
		return v.now.Add(max(0, v.tx.ahead))
	}
	return v.now.Add(max(0, v.query.SystemTime.Sub(v.now)))
}
