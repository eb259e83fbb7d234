// Package publicapi_test compares the server with the Go SDK's package api, which is compiled from sdk/proto.
package publicapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/sdk/go/api"
)

// publicDescriptors returns all public files, services, methods, messages and enums.
func publicDescriptors() (all []protoreflect.Descriptor) {
	protoregistry.GlobalFiles.RangeFilesByPackage("kith.api.v1", func(f protoreflect.FileDescriptor) bool {
		all = append(all, f)
		return true
	})
	for i := 0; i < len(all); i++ {
		switch d := all[i].(type) {
		case protoreflect.FileDescriptor:
			all = slices.Concat(all, list(d.Services()), list(d.Messages()), list(d.Enums()))
		case protoreflect.ServiceDescriptor:
			all = append(all, list(d.Methods())...)
		case protoreflect.MessageDescriptor:
			all = append(append(all, list(d.Messages())...), list(d.Enums())...)
		}
	}
	return all
}

func list[T protoreflect.Descriptor](l interface {
	Len() int
	Get(int) T
}) (all []protoreflect.Descriptor) {
	for i := range l.Len() {
		all = append(all, l.Get(i))
	}
	return all
}

// localName returns the name of d without its package.
func localName(d protoreflect.Descriptor) string {
	if d == nil {
		return ""
	}
	return strings.TrimPrefix(string(d.FullName()), string(d.ParentFile().Package())+".")
}

func find(pkg, name string) protoreflect.Descriptor {
	d, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(pkg + "." + name)) // nil if there is none.
	return d
}

// reachable returns the public methods, events and webhook bodies, and all fields, types and enum values that they use.
func reachable() map[protoreflect.Descriptor]bool {
	found := map[protoreflect.Descriptor]bool{}
	var visit func(...protoreflect.Descriptor)
	visit = func(all ...protoreflect.Descriptor) {
		for _, d := range all {
			if d != nil && !found[d] {
				found[d] = true
				visit(references(d)...)
			}
		}
	}
	for _, d := range publicDescriptors() {
		if _, ok := d.(protoreflect.MethodDescriptor); ok {
			visit(d)
		}
	}
	for number := range api.EventType_name {
		if number != 0 {
			visit(api.NewEventBody(uint32(number)).ProtoReflect().Descriptor())
		}
	}
	for _, name := range []string{"WebhookEvent", "MessageCheck", "MessageCheckResult"} {
		visit(find("kith.api.v1", name))
	}
	return found
}

func references(d protoreflect.Descriptor) []protoreflect.Descriptor {
	switch d := d.(type) {
	case protoreflect.MethodDescriptor:
		return []protoreflect.Descriptor{d.Input(), d.Output()}
	case protoreflect.MessageDescriptor:
		return list(d.Fields())
	case protoreflect.FieldDescriptor:
		return []protoreflect.Descriptor{d.Message(), d.Enum()}
	case protoreflect.EnumDescriptor:
		return list(d.Values())
	}
	return nil
}

// encoding describes everything about d that affects protobuf or JSON.
func encoding(d protoreflect.Descriptor) (text string) {
	for _, r := range references(d) {
		text += localName(r) + " "
	}
	switch d := d.(type) {
	case protoreflect.FieldDescriptor:
		text += fmt.Sprint(d.Number(), d.Kind(), d.Cardinality(), d.HasPresence(), d.IsPacked(), d.IsMap(), localName(d.ContainingOneof()))
	case protoreflect.EnumValueDescriptor:
		text += fmt.Sprint(d.Number())
	}
	return text
}

func TestPublicAPI_IsWireCompatible(t *testing.T) {
	for d := range reachable() {
		if got, want := encoding(d), encoding(find("kith.v1", localName(d))); got != want {
			t.Errorf("%s is %s, want %s", d.FullName(), got, want)
		}
	}
	for number := range api.EventType_name {
		if body := api.NewEventBody(uint32(number)); number != 0 {
			name := localName(body.ProtoReflect().Descriptor())
			if want := proto.GetExtension(find("kith.v1", name).Options(), pb.E_Event).(*pb.EventType).GetNumber(); uint32(number) != want {
				t.Errorf("%s has the number %d, want %d", name, number, want)
			}
		}
	}
}

func TestPublicAPI_HasExactlyThePublicMethods(t *testing.T) {
	registry, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range registry.PublicMethods() {
		want := api.MethodInfo{Name: m.Name, Query: m.ReadOnly(), HTTPOnly: m.Gateway || m.Internal, Open: m.Open, Always: m.Always, ServerKey: m.Internal}
		if got, _ := api.LookupMethod(m.Name); got != want || find("kith.api.v1", m.Name) == nil {
			t.Errorf("LookupMethod = %+v, want %+v and an rpc", got, want)
		}
	}
	for _, d := range publicDescriptors() {
		if _, ok := d.(protoreflect.MethodDescriptor); ok && !registry.ByName(localName(d)).IsPublic() {
			t.Errorf("%s is internal", d.FullName())
		}
	}
}

func TestPublicAPI_HasNoInternalTypes(t *testing.T) {
	used := reachable()
	for _, d := range publicDescriptors() {
		// A message that is only the namespace of a public type has no fields.
		if !used[d] && len(references(d)) > 0 && d.Name() != "EventType" {
			t.Errorf("no public method or event uses %s", d.FullName())
		}
	}
	for _, name := range []string{"Op", "StoredReply", "BlockedUsersRequest", "ObjectDiscarded", "ThreadOpened", "InlineQueryStarted"} {
		if find("kith.v1", name) == nil || find("kith.api.v1", name) != nil {
			t.Errorf("%s must exist only on the server", name)
		}
	}
}

// Java has a file per class, and file names are case-insensitive on macOS and Windows.
func TestPublicAPI_NamesDifferInMoreThanCase(t *testing.T) {
	seen := map[string]string{"api": "Api", "events": "Events", "method": "Method"} // the Kotlin SDK's tables
	for _, d := range publicDescriptors() {
		name := localName(d)
		if options, ok := d.Options().(*descriptorpb.FileOptions); ok {
			name = options.GetJavaOuterClassname()
		}
		if other, ok := seen[strings.ToLower(name)]; ok {
			t.Errorf("%q clashes with %q", name, other)
		}
		seen[strings.ToLower(name)] = name
	}
}
