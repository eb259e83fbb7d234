package entity

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// protoPackage is the proto package of all built-in methods, events and tables.
const protoPackage = "kith.v1"

// A Registry holds every method, hook, event and table of a server. It does
// not change once built, so it needs no lock.
type Registry struct {
	byName      map[string]*Method
	byReq       map[protoreflect.FullName]*Method
	events      *eventTypes
	tables      map[uint32]protoreflect.MessageType // row types by table number
	ttlTables   []ttlTable
	policyHooks []*policyHook
	sweepHooks  []*sweepHook
	onClockBack map[pb.Kind][]func(*Tx)
	exported    []exportedTable
	kinds       map[pb.Kind]*KindRules
	checks      map[pb.Kind][]featureCheck
	defined     map[any]definition   // by definitionKey
	consumers   map[string]*Consumer // by name
	secret      Secret
	needsSecret bool               // set by WithoutSecret
	stores      Stores             // nil if one store has all shards
	reportLoop  func(stack string) // nil outside tests

	sessionCutoff int64 // see SessionCutoff
}

// WithSecret returns a copy of r that uses a store's secret.
func (r *Registry) WithSecret(s Secret) *Registry {
	keyed := *r
	keyed.secret = s
	keyed.needsSecret = false
	return &keyed
}

// WithoutSecret returns a copy of r that refuses to verify or dump a store until WithSecret is called. With the zero
// Secret it would derive wrong IDs, and report a healthy store as damaged.
func (r *Registry) WithoutSecret() *Registry {
	bare := r.WithSecret(Secret{})
	bare.needsSecret = true
	return bare
}

// KeyedHash is like View.KeyedHash, for services. All nodes of a cluster compute the same hash.
func (r *Registry) KeyedHash(t Tenant, purpose string, parts ...string) []byte {
	return r.secret.mac(purpose, t, parts...)
}

// A featureCheck is a Check and the name of the feature that registered it.
type featureCheck struct {
	feature string
	check   Check
}

// New builds a Registry. It reports every mismatch between the features and their .proto files, such as an
// RPC without a handler, a duplicate number or an incomplete table declaration.
func New(features ...Feature) (*Registry, error) {
	packages := []protoreflect.FullName{protoPackage}
	for _, f := range features { // Custom features have their own proto packages.
		for _, p := range f.Parts {
			if p.out == nil {
				continue
			}
			if d := p.in.ProtoReflect().Descriptor(); !isBuiltIn(d) {
				packages = append(packages, d.ParentFile().Package())
			}
		}
	}
	return newIn(packages, features)
}

// NewIn is like New, but uses the methods of another proto package. It is for tests.
func NewIn(pkg string, features ...Feature) (*Registry, error) {
	return newIn([]protoreflect.FullName{protoreflect.FullName(pkg)}, features)
}

func newIn(packages []protoreflect.FullName, features []Feature) (*Registry, error) {
	r := &Registry{
		byName:      map[string]*Method{},
		byReq:       map[protoreflect.FullName]*Method{},
		kinds:       map[pb.Kind]*KindRules{},
		checks:      map[pb.Kind][]featureCheck{},
		onClockBack: map[pb.Kind][]func(*Tx){},
		defined:     map[any]definition{},
		consumers:   map[string]*Consumer{},
		tables:      tablesOf(protoregistry.GlobalTypes),
	}
	r.exported = exportedTables(r.tables)
	for _, f := range features {
		for _, p := range f.Parts {
			if p.change != nil {
				r.policyHooks = append(r.policyHooks, p.change)
			}
			if p.sweep != nil {
				r.sweepHooks = append(r.sweepHooks, p.sweep)
			}
			if p.onClockBack != nil {
				r.onClockBack[p.kind] = append(r.onClockBack[p.kind], p.onClockBack)
			}
			if p.check != nil {
				r.checks[p.kind] = append(r.checks[p.kind], featureCheck{f.Name, p.check})
			}
		}
	}
	errs := r.addKinds(features) // Methods refer to kinds, so add kinds first.
	errs = append(errs, r.addMethods(packages, features)...)
	errs = append(errs, r.addDefinitions(features)...)
	events, err := newEventTypes(protoregistry.GlobalTypes)
	r.events = events
	errs = append(errs, r.addHooks(features)...)
	errs = append(errs, r.addConsumers(features)...)
	r.ttlTables = ttlTables(r.tables)
	absent := func(pkg protoreflect.FullName) bool { return !slices.Contains(packages, pkg) }
	return r, errors.Join(append(errs, err, checkTables(protoregistry.GlobalTypes, absent), policy.CheckDeclarations())...)
}

func (r *Registry) addMethods(packages []protoreflect.FullName, features []Feature) (errs []error) {
	rpcs := map[protoreflect.FullName]protoreflect.MethodDescriptor{}
	for _, pkg := range slices.Compact(slices.Sorted(slices.Values(packages))) {
		maps.Copy(rpcs, declaredRPCs(pkg))
	}
	for _, f := range features {
		for _, p := range f.Parts {
			if p.command == nil && p.query == nil && !p.outside {
				continue
			}
			in := p.in.ProtoReflect().Descriptor()
			rpc, ok := rpcs[in.FullName()]
			if !ok {
				errs = append(errs, fmt.Errorf("%s: no rpc takes %s", f.Name, in.Name()))
				continue
			}
			delete(rpcs, in.FullName())
			m, err := newMethod(f.Name, rpc, p, r.kinds)
			if err != nil {
				errs = append(errs, err)
				continue
			}
			if other := r.byName[m.Name]; other != nil {
				errs = append(errs, fmt.Errorf("%s and %s both have a method %s; service names must be unique", other.Feature, f.Name, m.Name))
			}
			r.byName[m.Name], r.byReq[in.FullName()] = m, m
		}
	}
	for _, req := range slices.Sorted(maps.Keys(rpcs)) {
		if m, _ := describe(rpcs[req]); m.Gateway {
			errs = append(errs, r.addGateway(m, rpcs[req]))
			continue
		}
		errs = append(errs, fmt.Errorf("%s has no handler: list entity.Command(…) or entity.Query(…) of %s in a feature's Parts, "+
			"and the feature in actors/feature/feature.go", methodName(rpcs[req]), req.Name()))
	}
	return errs
}

// addGateway adds a method that the gateway handles itself.
func (r *Registry) addGateway(m *Method, rpc protoreflect.MethodDescriptor) error {
	var in, out error
	m.request, in = protoregistry.GlobalTypes.FindMessageByName(rpc.Input().FullName())
	m.reply, out = protoregistry.GlobalTypes.FindMessageByName(rpc.Output().FullName())
	r.byName[m.Name] = m
	return errors.Join(in, out, checkSince(m.Name, m.Since))
}

// addHooks adds hooks in the order in which features are listed, which is the
// order they run in.
func (r *Registry) addHooks(features []Feature) (errs []error) {
	for _, f := range features {
		for _, p := range f.Parts {
			if p.afterCommands != nil {
				errs = append(errs, r.addCommandHooks(p.afterCommands)...)
			}
			if p.before == nil && p.after == nil {
				continue
			}
			name := p.in.ProtoReflect().Descriptor().FullName()
			m := r.byReq[name]
			event := r.events.byName[name]
			switch {
			case p.after != nil && event == nil:
				errs = append(errs, fmt.Errorf("%s: After(%s): not an event", f.Name, name))
			case p.after != nil:
				event.after = append(event.after, p.after)
			case m == nil || m.command == nil:
				errs = append(errs, fmt.Errorf("%s: Before(%s): there is no such command", f.Name, name))
			default:
				m.before = append(m.before, p.before)
			}
		}
	}
	return errs
}

// declaredRPCs returns every rpc of a proto package, by request type.
func declaredRPCs(pkg protoreflect.FullName) map[protoreflect.FullName]protoreflect.MethodDescriptor {
	rpcs := map[protoreflect.FullName]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage(pkg, func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			s := f.Services().Get(i)
			for j := range s.Methods().Len() {
				rpcs[s.Methods().Get(j).Input().FullName()] = s.Methods().Get(j)
			}
		}
		return true
	})
	return rpcs
}

// findMessages returns the message types that match the predicate, sorted by name for determinism.
func findMessages(types *protoregistry.Types, is func(protoreflect.MessageDescriptor) bool) (all []protoreflect.MessageDescriptor) {
	types.RangeMessages(func(mt protoreflect.MessageType) bool {
		if is(mt.Descriptor()) {
			all = append(all, mt.Descriptor())
		}
		return true
	})
	slices.SortFunc(all, func(a, b protoreflect.MessageDescriptor) int {
		return strings.Compare(string(a.FullName()), string(b.FullName()))
	})
	return all
}

// ByName returns the method with a name such as "Reactions.React", or nil.
func (r *Registry) ByName(name string) *Method { return r.byName[name] }

// Methods returns all methods except gateway methods, sorted by name.
func (r *Registry) Methods() []*Method { return r.methods(func(m *Method) bool { return !m.Gateway }) }

// PublicMethods returns the methods that clients or server keys can call, sorted by name.
func (r *Registry) PublicMethods() []*Method { return r.methods((*Method).IsPublic) }

func (r *Registry) methods(wanted func(*Method) bool) []*Method {
	all := make([]*Method, 0, len(r.byName))
	for _, m := range r.byName {
		if wanted(m) {
			all = append(all, m)
		}
	}
	slices.SortFunc(all, func(a, b *Method) int { return strings.Compare(a.Name, b.Name) })
	return all
}
