package entity

import (
	"time"

	"kith.example/actors/policy"
)

// rowSource supplies the rows of a View: the entity's Memory in a Step, the durable view in a
// query.
type rowSource interface {
	get(key []byte) *slot // nil, or with a nil val, if the row does not exist
	scan(lower, upper []byte, reverse bool, yield func(key []byte, s *slot) bool)
}

// A View provides read-only access to one entity.
type View struct {
	ref    Ref
	caller Caller
	now    time.Time
	policy *policy.Policy
	reg    *Registry
	rows   rowSource
	tx     *Tx // nil in a query

	scratch []byte      // buffer for building keys
	budget  int         // rows that may still be read
	query   *queryState // nil in a command until its first Ask
	names   map[uint32]string

	lastTable uint32 // the single-row table cached in lastRow, or 0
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

// ViewAs returns a View of the same rows for another caller, with its own read budget, as if that caller had asked.
// Only queries may call it.
func (v *View) ViewAs(other Caller) *View {
	as := *v
	as.caller = other
	as.budget = StepReads.Of(v.policy)
	return &as
}

// Person returns the Caller for a user id in this entity's tenant. The user need not exist.
func (v *View) Person(userID string) Caller {
	if c := v.caller; userID != "" && c.User == userID && c.Tenant == v.ref.Tenant { // Avoid rehashing the caller's id.
		return Caller{Tenant: c.Tenant, User: userID, Number: c.Number}
	}
	return Caller{Tenant: v.ref.Tenant, User: userID, Number: UserNumber(v.ref.Tenant, userID)}
}

// Policy returns the policy of the tenant.
func (v *View) Policy() *policy.Policy { return v.policy }

// Now returns the server's time at the start of the Step. Use it for display and time limits. Order events
// by seq or revision instead, because a clock error can leave timestamps in the future.
func (v *View) Now() time.Time { return v.now }

// queryState is shared by a query and its asks. In a command, its Env is zero.
type queryState struct {
	Env
	asks int                 // queries that may still be made
	rows int                 // rows read since the last Watchdog check
	read map[Ref]*queryCache // cached rows of other entities
	once map[any]any         // results memoized by Once

	revision      uint64 // of the snapshot, or 0 until View.revision has read it
	volatileMarks int    // number of calls to MarkVolatile

	branch  branch          // the running branch
	queue   *askQueue       // asks that wait for the next round trip, or nil
	answers Answers         // asks sent to other stores; see enqueueOnce
	tracked map[string]bool // see trackAsk
}

// state returns v.query. It is allocated lazily, because most commands never ask.
func (v *View) state() *queryState {
	if v.query == nil {
		v.query = &queryState{asks: QueryAsks.Of(v.policy)}
	}
	return v.query
}

// Online reports whether the user of this entity is connected now.
func (v *View) Online() bool {
	return v.query != nil && v.query.Online != nil && v.query.Online(v.ref)
}

// Supports reports whether every node of the cluster has the methods of a contract. Only queries may call it.
func (v *View) Supports(contract uint32) bool {
	return v.query.Contract == 0 || v.query.Contract >= contract
}

// DirectNumber returns the number of the direct conversation of two users.
func (v *View) DirectNumber(a, b string) uint64 { return v.reg.secret.DirectNumber(v.ref.Tenant, a, b) }

// PageNumber returns the number of a user's page.
func (v *View) PageNumber(user string) uint64 { return v.reg.secret.PageNumber(v.ref.Tenant, user) }

// ThreadNumber returns the number of the thread of a post.
func (v *View) ThreadNumber(above, post uint64) uint64 {
	return v.reg.secret.ThreadNumber(v.ref.Tenant, above, post)
}

// KeyedHash returns the 32-byte HMAC-SHA256 of parts under the store's secret. Use it to match data that
// must not be stored in plaintext, such as phone numbers. An attacker with the whole disk also has the
// secret, and can brute-force the input.
func (v *View) KeyedHash(purpose string, parts ...string) []byte {
	return v.reg.secret.mac(purpose, v.ref.Tenant, parts...)
}

// HashPhone returns the keyed hash that is stored in place of a phone number.
func (v *View) HashPhone(digits uint64) string {
	return v.reg.secret.HashPhone(v.ref.Tenant, digits)
}

// Incarnation returns the random number of the store. Revisions of different incarnations cannot
// be compared.
func (v *View) Incarnation() uint64 {
	if v.tx != nil {
		return v.tx.storeID
	}
	return v.query.Incarnation
}

// key builds a full key in the view's scratch space. It is valid until the
// next call.
func (v *View) key(table uint32, k Key) []byte {
	v.scratch = rowKey(v.scratch[:0], v.ref, table, k)
	return v.scratch
}

// limitExceeded is the panic of a Step that exceeds a limit of its policy.
type limitExceeded struct{ what string }

// Unlimited runs part of a query without the policy's read and ask limits, so read must limit its own
// work. Use it where hitting a limit would leak information. The rows still count toward the caller's
// budget. Inside Each, it affects only the calling branch.
func (v *View) Unlimited(read func()) {
	b := &v.state().branch
	defer func(outer *View) { b.unlimited = outer }(b.unlimited)
	b.unlimited = v
	read()
}

// charge counts rows read against the policy.
func (v *View) charge(n int) {
	q := v.query
	if q == nil || q.branch.unlimited != v {
		v.budget -= n
		if v.budget < 0 {
			panic(limitExceeded{"rows read"})
		}
	}
	if q != nil && q.Watchdog != nil {
		q.countRows(n)
	}
}

// watchdogIntervalRows is the number of rows read between Watchdog checks. Most queries finish before the
// first check.
const watchdogIntervalRows = 512

// queryAbort is the panic value of a call that the watchdog or a temporary failure stops.
type queryAbort struct{ *Error }

func (q *queryState) countRows(rows int) {
	q.rows += rows
	if q.rows < watchdogIntervalRows {
		return
	}
	q.rows = 0
	if why := q.Watchdog.Check(); why != nil {
		panic(queryAbort{why})
	}
}

// MaxNow returns an upper bound on the real time. It is later than Now while the system clock has an
// unconfirmed forward jump, which Now may later follow. Start security delays at MaxNow, so that such a
// jump cannot shorten them.
func (v *View) MaxNow() time.Time {
	if v.tx != nil {
		return v.now.Add(max(0, v.tx.ahead))
	}
	return v.now.Add(max(0, v.query.SystemTime.Sub(v.now)))
}
