package entity

import (
	"reflect"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// A CachedQuery asks the same question of many entities of one kind, and keeps a value of type T for each answer. An answer
// must depend only on the caller, the policy and the entity's own rows, or its handler must call MarkVolatile.
type CachedQuery[Resp proto.Message, T any] struct {
	Name    string   // identifies the values in the ResultCache
	Version string   // encodes the other inputs of Request and Value; values of another version are discarded
	IDs     []uint64 // the conversations in ascending order; must never be modified
	OfUsers bool     // IDs has user numbers instead

	Wanted  func(i int) bool // whether the caller needs the value of IDs[i]
	Request func(id uint64) proto.Message
	Value   func(Answer[Resp]) T
	Bytes   func(T) int // the memory that a value points to; may be nil
}

// CachedAnswers holds the values of a CachedQuery, in the order of its IDs. Only the wanted ones are up to date.
type CachedAnswers[T any] struct {
	Values []T // must not be modified
	Asked  int // the number of conversations that have answered in this call

	ids     []uint64
	states  []answerState
	version string
}

type answerState uint8

const (
	answerMissing  answerState = iota // the value is zero or outdated
	answerVolatile                    // the value is valid only in the call that computed it
	answerReusable                    // the value is valid until the conversation is written
)

// Available reports whether the wanted value i is up to date. If not, its store is unavailable, and the value is the
// last known one, or zero.
func (a *CachedAnswers[T]) Available(i int) bool { return a.states[i] != answerMissing }

// AskCached returns the values of c. It asks only the conversations that have been written since the caller's last
// AskCached with that name on this node, or all wanted ones if the ResultCache has dropped their values. Each value
// includes all commits up to now.
//
// It runs inside View.Unlimited, so c.IDs must be limited. With several stores it takes one round trip, which lists
// all conversations of the other stores. Only queries may call it, and not inside Each.
func AskCached[Resp proto.Message, T any](v *View, c CachedQuery[Resp, T]) (a CachedAnswers[T]) {
	cached := v.cachedResult(c.Name)
	old, ok := cached.value.(CachedAnswers[T])
	if !ok || old.version != c.Version {
		old = CachedAnswers[T]{}
		cached = cachedResult{}
	}
	var now Revisions
	v.Unlimited(func() {
		a, now = c.refresh(v, old, cached.revisions)
		split := len(now.ranges) != len(cached.revisions.ranges)
		if cached.value != nil && (split || !now.Continues(cached.revisions)) {
			a, now = c.refresh(v, CachedAnswers[T]{}, Revisions{})
		}
	})
	v.cacheResult(c.Name, a, c.bytesOf(a), now)
	return a
}

// refresh returns the current values and their revisions. The reusable values in old are valid as of since.
func (c *CachedQuery[Resp, T]) refresh(v *View, old CachedAnswers[T], since Revisions) (CachedAnswers[T], Revisions) {
	a := old.withIDs(c.IDs)
	a.version = c.Version
	a.Asked = 0
	ask, outdated := c.findChanged(v, a.states, since)
	refOf := func(i int) Ref { return c.refOf(v, c.IDs[i]) }
	now, answer := v.askChanged(ChangeQuery{
		Refs: func(yield func(Ref) bool) {
			for _, i := range ask {
				if !yield(refOf(i)) {
					return
				}
			}
		},
		Since: func(ref Ref) uint64 {
			if i, _ := slices.BinarySearch(c.IDs, ref.ID); a.states[i] != answerReusable {
				return 0
			}
			return since.Of(ref)
		},
		Request: func(ref Ref) proto.Message { return c.Request(ref.ID) },
	})
	if len(ask)+len(outdated) > 0 { // Concurrent queries share old.
		a.Values = slices.Clone(a.Values)
		a.states = slices.Clone(a.states)
	}
	for _, i := range outdated {
		a.states[i] = answerMissing
	}
	for _, i := range ask {
		switch q := answer(refOf(i)); {
		case q.unavailable:
			a.states[i] = answerMissing
		case q.err == nil && (q.reply == nil || !q.reply.ProtoReflect().IsValid()): // The conversation is unchanged.
		default:
			a.Values[i] = c.Value(answerOf[Resp](q))
			a.states[i] = answerStateOf(q)
			a.Asked++
		}
	}
	return a, now
}

// findChanged returns the indexes of the conversations to ask, and of those whose values are outdated but not wanted.
// Only another store knows whether its conversations have changed, so they are always asked.
func (c *CachedQuery[Resp, T]) findChanged(v *View, states []answerState, since Revisions) (ask, outdated []int) {
	own := since.Of(v.ref)
	for i, id := range c.IDs {
		ref := c.refOf(v, id)
		reusable := states[i] == answerReusable
		switch {
		case reusable && !v.sharesStore(ref):
			ask = append(ask, i)
		case reusable && v.unchangedSince(ref, own):
		case c.Wanted(i):
			ask = append(ask, i)
		case reusable:
			outdated = append(outdated, i)
		}
	}
	return ask, outdated
}

func (c *CachedQuery[Resp, T]) refOf(v *View, id uint64) Ref {
	if c.OfUsers {
		return Ref{v.ref.Tenant, pb.Kind_USER, id}
	}
	return Conversation(v.ref.Tenant, id)
}

func answerStateOf(q *PendingAsk) answerState {
	if q.volatile || q.err != nil && q.err.Code != NotFound && q.err.Code != Denied {
		return answerVolatile
	}
	return answerReusable
}

// withIDs returns a with one value for each of ids.
func (a CachedAnswers[T]) withIDs(ids []uint64) CachedAnswers[T] {
	if len(ids) == len(a.ids) && (len(ids) == 0 || &ids[0] == &a.ids[0] || slices.Equal(ids, a.ids)) {
		a.ids = ids
		return a
	}
	moved := CachedAnswers[T]{Values: make([]T, len(ids)), ids: ids, states: make([]answerState, len(ids))}
	from := 0
	for i, id := range ids {
		for from < len(a.ids) && a.ids[from] < id {
			from++
		}
		if from < len(a.ids) && a.ids[from] == id {
			moved.Values[i] = a.Values[from]
			moved.states[i] = a.states[from]
		}
	}
	return moved
}

func (c *CachedQuery[Resp, T]) bytesOf(a CachedAnswers[T]) int {
	const idAndStateBytes = 8 + 1
	bytes := len(a.version) + len(a.Values)*(idAndStateBytes+int(reflect.TypeFor[T]().Size()))
	if c.Bytes != nil {
		for _, value := range a.Values {
			bytes += c.Bytes(value)
		}
	}
	return bytes
}
