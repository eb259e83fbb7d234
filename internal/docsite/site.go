package docsite

import (
	"encoding/json"
	"html/template"
	"iter"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	kithPackage protoreflect.FullName = "kith.v1"
	// envelope names the Event message, which has a custom JSON encoding. See wire.AppendJSON.
	envelope protoreflect.FullName = "kith.v1.Event"
)

// A site holds the API metadata from which pages are rendered. It is immutable after newSite returns.
type site struct {
	Server
	packages map[protoreflect.FullName]bool // the proto packages of the methods
	comments map[protoreflect.FullName]string
	methods  []*method                                 // sorted by name
	events   map[string]protoreflect.MessageDescriptor // keyed by the JSON "type"
	types    map[string]protoreflect.Descriptor        // messages and enums used as field types, keyed by typeName
	errors   []*entity.Error                           // sorted by reason
	layout   *template.Template
}

type method struct {
	*entity.Method
	effects
	rpc protoreflect.MethodDescriptor
}

// effects lists the events, errors and policy limits of a method. They are extracted from the source by
// internal/tools/generate/effects.go.
type effects struct{ Events, Later, Refusals, Limits []string }

func newSite(server Server) *site {
	s := &site{
		Server: server, comments: map[protoreflect.FullName]string{}, events: map[string]protoreflect.MessageDescriptor{},
		types: map[string]protoreflect.Descriptor{}, layout: must(template.ParseFS(embedded, "look/page.html")),
		errors: entity.DefinedErrors(), packages: map[protoreflect.FullName]bool{},
	}
	for _, m := range server.Registry.PublicMethods() {
		pkg := m.New().ProtoReflect().Descriptor().ParentFile().Package()
		rpc := must(protoregistry.GlobalFiles.FindDescriptorByName(pkg + "." + protoreflect.FullName(m.Name))).(protoreflect.MethodDescriptor)
		s.methods = append(s.methods, &method{Method: m, rpc: rpc})
		s.packages[pkg] = true
		s.addTypes(rpc.Input())
		s.addTypes(rpc.Output())
	}
	for pkg := range s.packages {
		s.addFacts(pkg)
	}
	protoregistry.GlobalTypes.RangeMessages(func(t protoreflect.MessageType) bool {
		if d := t.Descriptor(); s.packages[d.ParentFile().Package()] && class(d) != pb.Class_CLASS_UNSPECIFIED {
			s.events[string(d.Name())] = d
			s.addTypes(d)
		}
		return true
	})
	return s
}

func (s *site) addTypes(of protoreflect.MessageDescriptor) {
	for f := range each(of.Fields()) {
		if e := f.Enum(); e != nil {
			s.types[typeName(e)] = e
		}
		if m := f.Message(); m != nil && m.FullName() != envelope && s.types[typeName(m)] == nil {
			s.types[typeName(m)] = m
			s.addTypes(m)
		}
	}
}

func (s *site) addFacts(pkg protoreflect.FullName) {
	text, err := embedded.ReadFile("facts/" + string(pkg) + ".facts.json")
	if err != nil {
		return // Without generated facts, the package's methods are documented by their fields only.
	}
	var facts struct {
		Comments map[protoreflect.FullName]string
		Methods  map[string]effects
	}
	check(json.Unmarshal(text, &facts))
	maps.Copy(s.comments, facts.Comments)
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(append(a, b...)))) }
	for _, m := range s.methods {
		e := facts.Methods[m.Name]
		m.effects = effects{union(m.Events, e.Events), union(m.Later, e.Later), union(m.Refusals, e.Refusals), union(m.Limits, e.Limits)}
	}
}

// A service is a group of methods.
type service struct {
	Name, About string
	Methods     []*method
}

func (s *site) services() (all []*service) {
	for _, m := range s.methods {
		if name := string(m.rpc.Parent().Name()); len(all) == 0 || all[len(all)-1].Name != name {
			all = append(all, &service{Name: name, About: s.comment(m.rpc.Parent())})
		}
		last := all[len(all)-1]
		last.Methods = append(last.Methods, m)
	}
	return all
}

// comment returns the doc comment of d without the leading name: "Send sends a message" becomes "Sends a
// message".
func (s *site) comment(d protoreflect.Descriptor) string {
	comment := s.comments[d.FullName()]
	rest, named := strings.CutPrefix(comment, string(d.Name())+" ")
	if verb, _, _ := strings.Cut(rest, " "); named && strings.HasSuffix(verb, "s") {
		return withoutSubject(rest)
	}
	return comment
}

// withoutSubject capitalizes a sentence whose subject was removed, and drops a leading "is": "is sent
// when" becomes "Sent when".
func withoutSubject(rest string) string {
	rest = strings.TrimPrefix(rest, "is ")
	first, size := utf8.DecodeRuneInString(rest)
	return strings.ToUpper(string(first)) + rest[size:]
}

// Short returns the method name without its service prefix.
func (m *method) Short() string { return string(m.rpc.Name()) }

// required returns the request fields that are needed to route a call to its entity.
func (m *method) required() []string {
	op := proto.GetExtension(m.rpc.Options(), pb.E_Op).(*pb.Op)
	if op.GetCreates() {
		return []string{"request_id"}
	}
	return strings.Fields(op.GetTo() + " " + op.GetPair())
}

func class(d protoreflect.MessageDescriptor) pb.Class {
	return proto.GetExtension(d.Options(), pb.E_Event).(*pb.EventType).GetClass()
}

// typeName returns the TypeScript name of d. Types outside kith.v1 are prefixed with their package name.
func typeName(d protoreflect.Descriptor) string { return pascalCase(relativeName(d), ".") }

// relativeName returns the full name of d without the prefix "kith.v1.". For Kith's types, this is their Java name.
func relativeName(d protoreflect.Descriptor) string {
	return strings.TrimPrefix(string(d.FullName()), string(kithPackage)+".")
}

func pascalCase(text, separator string) (name string) {
	for part := range strings.SplitSeq(text, separator) {
		name += strings.ToUpper(part[:1]) + part[1:]
	}
	return name
}

// each returns an iterator over a protoreflect descriptor list.
func each[T any](list interface {
	Len() int
	Get(int) T
}) iter.Seq[T] {
	return func(yield func(T) bool) {
		for i := 0; i < list.Len() && yield(list.Get(i)); i++ {
		}
	}
}

func names[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func firstSentence(text string) string {
	return strings.TrimSpace(strings.SplitAfter(oneLine(text), ". ")[0])
}
