package pb_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
	"kith.example/storage"
)

const golden = "testdata/numbers.golden"

var rewrite = flag.Bool("rewrite", false, "write "+golden+" anew instead of comparing with it")

// contract holds the declarations of the .proto files, in no particular order.
type contract struct {
	tables, events []protoreflect.MessageDescriptor
	methods        []protoreflect.MethodDescriptor
}

func (c *contract) add(f protoreflect.FileDescriptor) {
	for i := range f.Messages().Len() {
		c.addMessage(f.Messages().Get(i))
	}
	for i := range f.Services().Len() {
		methods := f.Services().Get(i).Methods()
		for j := range methods.Len() {
			c.methods = append(c.methods, methods.Get(j))
		}
	}
}

func (c *contract) addMessage(m protoreflect.MessageDescriptor) {
	if proto.HasExtension(m.Options(), pb.E_Table) {
		c.tables = append(c.tables, m)
	}
	if proto.HasExtension(m.Options(), pb.E_Event) {
		c.events = append(c.events, m)
	}
	for i := range m.Messages().Len() {
		c.addMessage(m.Messages().Get(i))
	}
}

func table(m protoreflect.MessageDescriptor) *pb.Table {
	return proto.GetExtension(m.Options(), pb.E_Table).(*pb.Table)
}

func event(m protoreflect.MessageDescriptor) *pb.EventType {
	return proto.GetExtension(m.Options(), pb.E_Event).(*pb.EventType)
}

func method(m protoreflect.MethodDescriptor) *pb.Op {
	return proto.GetExtension(m.Options(), pb.E_Op).(*pb.Op)
}

// lines is the golden file: the storage format, the numbers, then the shape of every message
// and enum that is stored, directly or inside another.
func (c *contract) lines() []string {
	var numbers []string
	stored := stored{}
	stored.enum(pb.Kind(0).Descriptor()) // Part of every key.
	for _, m := range c.tables {
		numbers = append(numbers, fmt.Sprintf("table %#02x %s by %v since %d", table(m).Number, m.Name(), table(m).Key, table(m).Since))
		stored.message(m)
	}
	for _, m := range c.events {
		numbers = append(numbers, fmt.Sprintf("event %#02x %s %s since %d", event(m).Number, m.Name(), event(m).Class, event(m).Since))
		stored.message(m)
	}
	// Outbox, timer and dead letter rows store the name of a method, even of an internal one.
	for _, m := range c.methods {
		numbers = append(numbers, fmt.Sprintf("method %s.%s since %d", m.Parent().Name(), m.Name(), method(m).Since))
	}
	slices.Sort(numbers)
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		numbers = append(numbers, stored[name]...)
	}
	return slices.Insert(numbers, 0, fmt.Sprint("format ", storage.FormatVersion))
}

// stored has the lines of each stored message and enum by its full name.
type stored map[protoreflect.FullName][]string

func (s stored) message(m protoreflect.MessageDescriptor) {
	if _, ok := s[m.FullName()]; ok {
		return
	}
	s[m.FullName()] = nil
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		kind := f.Kind().String()
		switch {
		case f.Message() != nil:
			kind = string(f.Message().FullName())
			s.message(f.Message())
		case f.Enum() != nil:
			kind = string(f.Enum().FullName())
			s.enum(f.Enum())
		}
		s[m.FullName()] = append(s[m.FullName()],
			fmt.Sprintf("field %s %d %s %s %s", m.FullName(), f.Number(), f.Name(), f.Cardinality(), kind))
	}
}

func (s stored) enum(e protoreflect.EnumDescriptor) {
	s[e.FullName()] = nil
	for i := range e.Values().Len() {
		v := e.Values().Get(i)
		s[e.FullName()] = append(s[e.FullName()], fmt.Sprintf("value %s %d %s", e.FullName(), v.Number(), v.Name()))
	}
}

func all() *contract {
	var c contract
	protoregistry.GlobalFiles.RangeFilesByPackage("kith.v1", func(f protoreflect.FileDescriptor) bool {
		c.add(f)
		return true
	})
	return &c
}

func TestNumbersAreForEver(t *testing.T) {
	got := all().lines()
	text, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Split(strings.TrimSpace(string(text)), "\n")
	if gone := removedMethods(want, got); len(gone) > 0 { // Not even -rewrite accepts this.
		t.Fatalf("stored outbox and timer rows may name %q: keep these methods, or raise storage.FormatVersion. "+
			"If no store has ever used one, delete its line from %s by hand", gone, golden)
	}
	if *rewrite {
		if err := os.WriteFile(golden, []byte(strings.Join(got, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	for _, line := range want {
		if !slices.Contains(got, line) {
			t.Errorf("gone: %s", line)
		}
	}
	for _, line := range got {
		if !slices.Contains(want, line) {
			t.Errorf("new:  %s", line)
		}
	}
	if !t.Failed() {
		return
	}
	t.Errorf("the numbers differ from %s: append, reserve, never reuse. "+
		"If rows and clients that exist can still be read, run go test ./actors/pb -rewrite and commit the file", golden)
}

// removedMethods returns the methods that are gone although the storage format is the same.
func removedMethods(before, after []string) (gone []string) {
	if before[0] != after[0] {
		return nil
	}
	for _, line := range before {
		if strings.HasPrefix(line, "method ") && !slices.Contains(after, line) {
			gone = append(gone, strings.Fields(line)[1])
		}
	}
	return gone
}

func TestNumbers_RenamedMethodNeedsNewFormat(t *testing.T) {
	before := []string{"format 3", "method Pins.Pin since 1"}
	for format, want := range map[string][]string{"format 3": {"Pins.Pin"}, "format 4": nil} {
		if got := removedMethods(before, []string{format, "method Pins.Add since 1"}); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", format, got, want)
		}
	}
}
