package entity

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A Feature is a named set of handlers, hooks and other parts. Every method belongs to a Feature.
type Feature struct {
	Name  string
	Parts []Part
}

// A Part is one component of a Feature. Create it with Command, Query, Before, After, AfterCommands,
// OnChange, OnSweep, ConsumedBy, Kind, Define or Verify.
type Part struct {
	in      proto.Message // the request or event type handled
	out     proto.Message // methods only
	command func(*Tx, proto.Message) (proto.Message, error)
	query   func(*View, proto.Message) (proto.Message, error)
	before  func(*Tx, proto.Message) error
	after   func(*Tx, proto.Message) error
	outside bool // handled by an external server

	consumer    *Consumer   // ConsumedBy only
	change      *policyHook // OnChange only
	sweep       *sweepHook  // OnSweep only
	onClockBack func(*Tx)   // OnClockBack only

	kind  pb.Kind // Kind, Verify and OnClockBack only
	rules *KindRules
	check Check

	afterCommands func(*Method) (CommandHook, error) // AfterCommands only

	defines, value any // Define only: a definitionKey and its value
}

// Command registers h as the handler of the RPC with request type Req. Commands can change an entity's
// rows, and run one at a time per entity.
func Command[Req, Resp proto.Message](h func(*Tx, Req) (Resp, error)) Part {
	var in Req
	var out Resp
	return Part{in: in, out: out, command: func(tx *Tx, m proto.Message) (proto.Message, error) {
		return h(tx, m.(Req))
	}}
}

// Query registers h as the handler of a read-only RPC. Queries read the durable view, so they neither wait
// for commands nor use the entity's in-memory state.
func Query[Req, Resp proto.Message](h func(*View, Req) (Resp, error)) Part {
	var in Req
	var out Resp
	return Part{in: in, out: out, query: func(v *View, m proto.Message) (proto.Message, error) {
		return h(v, m.(Req))
	}}
}

// External declares that an external server handles the RPC with request type Req. Commands call it with
// Ask.
func External[Req, Resp proto.Message]() Part {
	var in Req
	var out Resp
	return Part{in: in, out: out, outside: true}
}

// Before registers a hook that runs before a command and can reject it. Hooks run in the order in which
// features are listed.
func Before[Req proto.Message](h func(*Tx, Req) error) Part {
	var in Req
	return Part{in: in, before: func(tx *Tx, m proto.Message) error { return h(tx, m.(Req)) }}
}

// After registers a hook that runs in the same transaction when an event or signal is emitted. An error
// from h fails the command.
func After[Event proto.Message](h func(*Tx, Event) error) Part {
	var in Event
	return Part{in: in, after: func(tx *Tx, m proto.Message) error { return h(tx, m.(Event)) }}
}

// A CommandHook receives the request of a command. An error fails the command.
type CommandHook func(*Tx, proto.Message) error

// AfterCommands registers hooks for commands that are selected by their declarations. New calls hookFor
// once for each command, and reports its error. The hook, if not nil, runs in the same transaction after
// the handler and its After hooks have succeeded. Commands without a hook incur no cost.
func AfterCommands(hookFor func(*Method) (CommandHook, error)) Part {
	return Part{afterCommands: hookFor}
}

func (r *Registry) addCommandHooks(hookFor func(*Method) (CommandHook, error)) (errs []error) {
	for _, m := range r.methods(func(m *Method) bool { return m.command != nil }) {
		hook, err := hookFor(m)
		errs = append(errs, err)
		if hook == nil {
			continue
		}
		handler := m.command
		m.command = func(tx *Tx, req proto.Message) (proto.Message, error) {
			reply, err := handler(tx, req)
			if Public(err) != nil || tx.err != nil {
				return reply, err
			}
			return reply, hook(tx, req)
		}
	}
	return errs
}

// OnChange registers a hook that runs on every entity of a kind after the server starts with a new value
// for key. Use it to reschedule timers that depend on the key. The hook may also run when nothing has
// changed.
func OnChange(key policy.Duration, kind pb.Kind, h func(*Tx)) Part {
	return Part{change: &policyHook{key, kind, h}}
}

// Backfill registers an idempotent hook that runs on every entity of a kind in each full sweep. Adding one
// changes RetentionHash, so existing stores are swept after the upgrade. Use it to fill a new index.
func Backfill(kind pb.Kind, h func(*Tx)) Part { return OnChange(RequestWindow, kind, h) }

type policyHook struct {
	key  policy.Duration
	kind pb.Kind
	run  func(*Tx)
}

// OnSweep registers a hook that clears expired fields in rows that outlive them. It runs in every sweep of an
// entity of the kind, and after ttl changes. It returns the next expiry, or zero. A Step that writes such a field
// must also write a row with the same TTL, which schedules the first sweep.
func OnSweep(ttl policy.Duration, kind pb.Kind, h func(*Tx) time.Time) Part {
	return Part{sweep: &sweepHook{ttl, kind, h}}
}

type sweepHook struct {
	ttl  policy.Duration
	kind pb.Kind
	run  func(*Tx) time.Time
}

// OnClockBack registers a hook for entities that emitted an event while the clock was ahead. It runs in
// the entity's first Step after the correction, at the latest in the sweep that the correction triggers.
// Use it to repair timestamps in rows that have no timer.
func OnClockBack(kind pb.Kind, h func(*Tx)) Part { return Part{kind: kind, onClockBack: h} }

// Kind registers the rules for a kind of entity. Each kind must be registered exactly once.
func Kind(kind pb.Kind, rules KindRules) Part { return Part{kind: kind, rules: &rules} }

// A definition is a value registered with Define.
type definition struct {
	feature string
	value   any
}

// A definitionKey is the name of a definition whose value is a T.
type definitionKey[T any] string

// Define registers a named value for Defined to look up. This lets shared code apply rules that individual
// features declare. Names must be unique per type.
func Define[T any](name string, value T) Part {
	return Part{defines: definitionKey[T](name), value: value}
}

// Defined returns the value of type T that was registered under name, and whether it exists.
func Defined[T any](v Viewer, name string) (value T, ok bool) {
	value, ok = v.view().reg.defined[definitionKey[T](name)].value.(T)
	return value, ok
}

func (r *Registry) addDefinitions(features []Feature) (errs []error) {
	for _, f := range features {
		for _, p := range f.Parts {
			if p.defines == nil {
				continue
			}
			if other, taken := r.defined[p.defines]; taken {
				errs = append(errs, fmt.Errorf("%s and %s both define %T %q; rename one of them", other.feature, f.Name, p.value, p.defines))
				continue
			}
			r.defined[p.defines] = definition{f.Name, p.value}
		}
	}
	return errs
}
