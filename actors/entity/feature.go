package entity

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
	"kith/actors/policy"
)

// A Message is a generated protobuf message with the generated fast paths.
type Message interface {
	proto.Message
	SizeVT() int
	MarshalVT() ([]byte, error)
	MarshalToSizedBufferVT([]byte) (int, error)
	UnmarshalVT([]byte) error
}

// A Feature is a named list of parts. Everything that the server can do is in a Feature.
type Feature struct {
	Name     string
	Parts    []Part
	SimHints SimHints
}

// SimHints tells the simulation how to generate requests that succeed. Servers ignore it.
type SimHints struct {
	// Values has the usual values of request fields, by field name: texts, numbers, or names
	// of an enum's values.
	Values map[string][]string
	// TextEntity is the type of the text entity that marks messages of the feature. The seqs in
	// requests are then those of such messages. Empty: of any messages.
	TextEntity string
	// Sequence has methods that random requests seldom combine. When many users come to one
	// conversation, all of them call these methods, in this order.
	Sequence []string
}

// A Part is what Command, Query, Before, After, OnChange, ConsumedBy, Kind, Define or Verify returns.
type Part struct {
	in      proto.Message // the request or the event that it handles
	out     proto.Message // methods only
	command func(*Tx, proto.Message) (proto.Message, error)
	query   func(*View, proto.Message) (proto.Message, error)
	before  func(*Tx, proto.Message) error
	after   func(*Tx, proto.Message) error
	outside bool // it is handled outside of this server

	consumer    *Consumer   // ConsumedBy only
	change      *policyHook // OnChange only
	onClockBack func(*Tx)   // OnClockBack only

	kind  pb.Kind // Kind, Verify and OnClockBack only
	rules *KindRules
	check Check

	defines, value any // Define only: a definitionKey, and what it stands for
}

// Command makes h the handler of the rpc whose request is Req. An entity runs its commands
// one at a time; they may change its rows.
func Command[Req, Resp proto.Message](h func(*Tx, Req) (Resp, error)) Part {
	var in Req
	var out Resp
	return Part{in: in, out: out, command: func(tx *Tx, m proto.Message) (proto.Message, error) {
		return h(tx, m.(Req))
	}}
}

// Query is like Command for an rpc that changes nothing. Queries read the durable view, do
// not wait for commands, and do not use the entity's memory.
func Query[Req, Resp proto.Message](h func(*View, Req) (Resp, error)) Part {
	var in Req
	var out Resp
	return Part{in: in, out: out, query: func(v *View, m proto.Message) (proto.Message, error) {
		return h(v, m.(Req))
	}}
}

// External declares that the rpc whose request is Req is a question that a command may Ask a server
// outside of this one.
func External[Req, Resp proto.Message]() Part {
	var in Req
	var out Resp
	return Part{in: in, out: out, outside: true}
}

// Before makes h run before a command, which it can refuse. Hooks run in the order of the
// list of features.
func Before[Req proto.Message](h func(*Tx, Req) error) Part {
	var in Req
	return Part{in: in, before: func(tx *Tx, m proto.Message) error { return h(tx, m.(Req)) }}
}

// After makes h run when an event or a signal is emitted, in the same transaction, which it can refuse.
func After[Event proto.Message](h func(*Tx, Event) error) Part {
	var in Event
	return Part{in: in, after: func(tx *Tx, m proto.Message) error { return h(tx, m.(Event)) }}
}

// OnChange makes h run on every entity of a kind after the server has started with another value of
// a policy key. Use it to set timers again that depend on the key. It may also run at other times.
func OnChange(key policy.Duration, kind pb.Kind, h func(*Tx)) Part {
	return Part{change: &policyHook{key, kind, h}}
}

type policyHook struct {
	key  policy.Duration
	kind pb.Kind
	run  func(*Tx)
}

// OnClockBack makes h run on an entity of a kind that has had an event while the clock was ahead, in its first Step
// after the correction. Use it to undo what that clock has done to rows without a timer. A sweep is such a Step, and
// the correction starts one.
func OnClockBack(kind pb.Kind, h func(*Tx)) Part { return Part{kind: kind, onClockBack: h} }

// Kind has the rules for one kind of entity. Each kind needs them exactly once.
func Kind(kind pb.Kind, rules KindRules) Part { return Part{kind: kind, rules: &rules} }

// A definition is a value that a feature has defined.
type definition struct {
	feature string
	value   any
}

// A definitionKey is the name of a definition whose value is a T.
type definitionKey[T any] string

// Define gives a value a name, with which Defined returns it. So code that features share can
// have rules that each feature declares in its own folder. The names of values of one type must
// differ.
func Define[T any](name string, value T) Part {
	return Part{defines: definitionKey[T](name), value: value}
}

// Defined returns the value of type T that a feature has defined with a name. If there is none,
// ok is false.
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
				errs = append(errs, fmt.Errorf("%s and %s both define %T %q; one of them needs another name", other.feature, f.Name, p.value, p.defines))
				continue
			}
			r.defined[p.defines] = definition{f.Name, p.value}
		}
	}
	return errs
}
