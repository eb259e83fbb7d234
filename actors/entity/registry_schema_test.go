package entity_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	. "kith.example/test/entitytest"
)

// field declares a field of a sample message.
func field(name string, number int32, kind descriptorpb.FieldDescriptorProto_Type) *descriptorpb.FieldDescriptorProto {
	return &descriptorpb.FieldDescriptorProto{
		Name: proto.String(name), Number: proto.Int32(number), Type: kind.Enum(),
		Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum(),
	}
}

func TestSchema_RejectsContradictoryTable(t *testing.T) {
	type parts = []pb.Table_Part
	const seq, member, hour, text, rest = pb.Table_SEQ, pb.Table_MEMBER, pb.Table_HOUR, pb.Table_TEXT, pb.Table_REST
	for _, c := range []struct {
		name   string
		change func(*pb.Table)
		want   string // the only expected error; empty if there is none
	}{
		{"that is whole", func(b *pb.Table) { b.Key = parts{seq, member} }, ""},
		{"with a part of no kind", func(b *pb.Table) { b.Key = parts{0} }, "has the part PART_UNSPECIFIED in its key; write SEQ,"},
		{"with a part to come", func(b *pb.Table) { b.Key = parts{99} }, "has the part 99 in its key"},
		{"that ends twice", func(b *pb.Table) { b.Key = parts{rest, text} }, "write REST last"},
		{"with a name too few", func(b *pb.Table) {
			b.Key = parts{seq, text}
			b.Names = []string{"seq"}
		}, "has 2 parts in its key and 1 names for them"},
		{"with one name twice", func(b *pb.Table) { b.Key = parts{text, text} }, "write names: [text, text] with unique names"},
		{"with names", func(b *pb.Table) {
			b.Key = parts{text, text}
			b.Names = []string{"city", "street"}
		}, ""},

		{"with a message and none in its key", func(b *pb.Table) { b.Retention = pb.Table_WITH_MESSAGE }, "write SEQ in its key, or retention: WITH_ENTITY"},
		{"with its message", func(b *pb.Table) {
			b.Retention = pb.Table_WITH_MESSAGE
			b.Key = parts{member, seq}
		}, ""},
		{"for a time and without one", func(b *pb.Table) {
			b.Retention = pb.Table_FOR_A_TIME
			b.Keep = "request_window"
		}, "must combine FOR_A_TIME with a key that starts with HOUR"},
		{"by the hour and for good", func(b *pb.Table) { b.Key = parts{hour} }, "must combine FOR_A_TIME with a key that starts with HOUR"},
		{"for how long", func(b *pb.Table) {
			b.Retention = pb.Table_FOR_A_TIME
			b.Key = parts{hour}
		}, "has no TTL"},
		{"for a time", func(b *pb.Table) {
			b.Retention = pb.Table_FOR_A_TIME
			b.Key = parts{hour}
			b.Keep = "request_window"
		}, ""},
		{"kept by what no policy has", func(b *pb.Table) { b.At, b.Keep = "at", "for_ever" }, `has keep: "for_ever", which is not a policy duration`},
		{"kept by what is no time", func(b *pb.Table) { b.At, b.Keep = "at", "page_items" }, `has keep: "page_items", which is not a policy duration`},
		{"kept from no time on", func(b *pb.Table) { b.Keep = "request_window" }, `but no start time`},
		{"kept from what is no time", func(b *pb.Table) { b.At = "by" }, `has at: "by", which is not a timestamp field`},
		{"that says when it ends", func(b *pb.Table) { b.At = "at" }, ""},
		{"that says when its message ends", func(b *pb.Table) {
			b.At = "at"
			b.Retention = pb.Table_WITH_MESSAGE
			b.Key = parts{seq}
		}, "which requires retention: WITH_ENTITY"},

		{"of a person", func(b *pb.Table) {
			b.Person = "user_id"
			b.Erase = pb.Erase_DELETE
		}, ""},
		{"that nobody has submitted", func(b *pb.Table) { b.Submitted = true }, "write USER in its key"},
		{"of a member", func(b *pb.Table) { b.Person = "by" }, ""},
		{"of nothing", func(b *pb.Table) { b.Person = "name" }, `has person: "name", which is not a user id or member number field`},
		{"of a time", func(b *pb.Table) { b.Person = "at" }, `has person: "at", which is not a user id or member number field`},
		{"of what is below nothing", func(b *pb.Table) { b.Person = "by.user_id" }, `has person: "by.user_id", which is not a user id`},
		{"of two", func(b *pb.Table) {
			b.Person = "by"
			b.Key = parts{member}
		}, "names a person in its key and in person"},
		{
			"that keeps a name",
			func(b *pb.Table) { b.Person = "user_id" },
			`keeps rows with the user id in "user_id" when that person is erased; write erase: DELETE`,
		},
	} {
		table := &pb.Table{Number: 1, Since: 1, Purpose: "to test", Retention: pb.Table_WITH_ENTITY, Erase: pb.Erase_KEEP}
		c.change(table)
		got, _ := checked(t, func(f *descriptorpb.FileDescriptorProto) {
			declare(f, "First", pb.E_Table, table, field("user_id", 1, descriptorpb.FieldDescriptorProto_TYPE_STRING),
				field("by", 2, descriptorpb.FieldDescriptorProto_TYPE_UINT32), field("at", 3, descriptorpb.FieldDescriptorProto_TYPE_INT64))
		})
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) || strings.Contains(got, "\n") {
			t.Errorf("a table %s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSchema_RejectsIncompleteTableOrEvent(t *testing.T) {
	whole := func(number uint32) *pb.Table {
		return &pb.Table{Number: number, Since: 1, Purpose: "to test", Retention: pb.Table_WITH_ENTITY, Erase: pb.Erase_KEEP}
	}
	for _, c := range []struct {
		name   string
		change func(*pb.Table)
		want   string
	}{
		{"whole", func(*pb.Table) {}, ""},
		{"number 0", func(b *pb.Table) { b.Number = 0 }, "table Second has the number 0x00"},
		{
			"a number that is taken",
			func(b *pb.Table) { b.Number = 1 },
			"table number 0x01 is taken by First and Second: the next free number is 0x02, the next free block begins at 0x08",
		},
		{"a number too large for a key", func(b *pb.Table) { b.Number = 0x8000 }, "table Second has the number 0x8000; it must be from 1 to 0x7fff"},
		{"without since", func(b *pb.Table) { b.Since = 0 }, "table Second has since: 0 in its option; new declarations use since: "},
		{"of a contract to come", func(b *pb.Table) { b.Since = entity.Contract + 1 }, fmt.Sprint("table Second has since: ", entity.Contract+1)},
		{"without purpose", func(b *pb.Table) { b.Purpose = "" }, "table Second has no purpose"},
		{"without retention", func(b *pb.Table) { b.Retention = 0 }, "table Second has no retention; write retention: WITH_ENTITY,"},
		{"without erasure", func(b *pb.Table) { b.Erase = pb.Erase_ERASE_UNSPECIFIED }, "table Second has no erase option"},
	} {
		second := whole(2)
		c.change(second)
		got, _ := checked(t, func(f *descriptorpb.FileDescriptorProto) {
			declare(f, "First", pb.E_Table, whole(1))
			declare(f, "Second", pb.E_Table, second)
		})
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("a table %s: %q, want %q", c.name, got, c.want)
		}
	}
	for _, c := range []struct {
		name   string
		number uint32
		class  pb.Class
		want   string
	}{
		{"whole", 2, pb.Class_CHANGE, ""}, {"with number 0", 0, pb.Class_CHANGE, "event Second has no number"},
		{"with a number that is taken", 1, pb.Class_CHANGE, "event number 0x01 is taken by First and Second"},
		{"without a class", 2, 0, "event Second has no class"},
	} {
		_, got := checked(t, func(f *descriptorpb.FileDescriptorProto) {
			declare(f, "First", pb.E_Event, &pb.EventType{Number: 1, Class: pb.Class_HISTORY, Since: 1})
			declare(f, "Second", pb.E_Event, &pb.EventType{Number: c.number, Class: c.class, Since: 1})
		})
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("an event %s: %q, want %q", c.name, got, c.want)
		}
	}
}

// Built-in and custom features use separate number ranges, so their numbers cannot collide.
func TestSchema_CustomFeaturesUseOwnNumberRange(t *testing.T) {
	for _, c := range []struct {
		pkg    string
		number uint32
		want   string
	}{
		{"kith.v1", 0x3FFF, ""},
		{"kith.v1", 0x4000, "Thing has the number 0x4000, but 0x4000 to 0x6fff are reserved for custom features"},
		{"kith.v1", 0x7000, ""},
		{"chess", 0x3FFF, "chess.Thing has the number 0x3fff, which is reserved for Kith: use one from 0x4000 to 0x6fff"},
		{"chess", 0x4000, ""},
		{"chess", 0x6FFF, ""},
		{"kithchess", 0x7000, "kithchess.Thing has the number 0x7000, which is reserved for Kith"},
	} {
		table, event := checkedIn(t, c.pkg, func(f *descriptorpb.FileDescriptorProto) {
			declare(f, "Thing", pb.E_Table, &pb.Table{Number: c.number, Since: 1, Purpose: "to test", Retention: pb.Table_WITH_ENTITY, Erase: pb.Erase_KEEP})
			proto.SetExtension(f.MessageType[0].Options, pb.E_Event, &pb.EventType{Number: c.number, Class: pb.Class_CHANGE, Since: 1})
		})
		for what, got := range map[string]string{"table": table, "event": event} {
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("%s %#x of %s: %q, want %q", what, c.number, c.pkg, got, c.want)
			}
		}
	}
}

// Map fields are rejected because their encoding is not deterministic.
func TestSchema_RejectsMapFields(t *testing.T) {
	text := descriptorpb.FieldDescriptorProto_TYPE_STRING.Enum()
	optional := descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum()
	entry := &descriptorpb.DescriptorProto{
		Name: proto.String("WordsEntry"), Options: &descriptorpb.MessageOptions{MapEntry: proto.Bool(true)},
		Field: []*descriptorpb.FieldDescriptorProto{
			{Name: proto.String("key"), Number: proto.Int32(1), Type: text, Label: optional},
			{Name: proto.String("value"), Number: proto.Int32(2), Type: text, Label: optional},
		},
	}
	words := &descriptorpb.FieldDescriptorProto{
		Name: proto.String("words"), Number: proto.Int32(1), TypeName: proto.String(".kith.sample.Inner.WordsEntry"),
		Type: descriptorpb.FieldDescriptorProto_TYPE_MESSAGE.Enum(), Label: descriptorpb.FieldDescriptorProto_LABEL_REPEATED.Enum(),
	}
	inner := &descriptorpb.FieldDescriptorProto{
		Name: proto.String("inner"), Number: proto.Int32(1), TypeName: proto.String(".kith.sample.Inner"),
		Type: descriptorpb.FieldDescriptorProto_TYPE_MESSAGE.Enum(), Label: optional,
	}
	tables, events := checked(t, func(f *descriptorpb.FileDescriptorProto) {
		f.MessageType = append(f.MessageType, &descriptorpb.DescriptorProto{
			Name: proto.String("Inner"), Field: []*descriptorpb.FieldDescriptorProto{words}, NestedType: []*descriptorpb.DescriptorProto{entry},
		})
		declare(f, "Row", pb.E_Table, &pb.Table{Number: 1, Since: 1, Purpose: "to test", Retention: pb.Table_WITH_ENTITY, Erase: pb.Erase_KEEP}, inner)
		declare(f, "Fact", pb.E_Event, &pb.EventType{Number: 1, Class: pb.Class_CHANGE, Since: 1}, inner)
	})
	for what, got := range map[string]string{"Row": tables, "Fact": events} {
		if !strings.Contains(got, what+" has a map") {
			t.Errorf("%s: %q", what, got)
		}
	}
}

func TestSchema_JoinedFieldNeedsSeq(t *testing.T) {
	number := &descriptorpb.FieldDescriptorProto{
		Name: proto.String("seq"), Number: proto.Int32(1),
		Type: descriptorpb.FieldDescriptorProto_TYPE_UINT64.Enum(), Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum(),
	}
	for _, by := range []string{"seq", "nothing", "said"} {
		options := &descriptorpb.FieldOptions{}
		proto.SetExtension(options, pb.E_Joined, by)
		said := &descriptorpb.FieldDescriptorProto{
			Name: proto.String("said"), Number: proto.Int32(2), TypeName: proto.String(".kith.sample.First"), Options: options,
			Type: descriptorpb.FieldDescriptorProto_TYPE_MESSAGE.Enum(), Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum(),
		}
		_, got := checked(t, func(f *descriptorpb.FileDescriptorProto) {
			declare(f, "First", pb.E_Event, &pb.EventType{Number: 1, Class: pb.Class_HISTORY, Since: 1})
			declare(f, "Second", pb.E_Event, &pb.EventType{Number: 2, Class: pb.Class_CHANGE, Since: 1}, number, said)
		})
		if (by == "seq") != (got == "") {
			t.Errorf("joined by %s: %q", by, got)
		}
	}
}

func TestSchema_TableNeedsOption(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("it is")
		}
	}()
	entity.OneRow[Said]()
}

// Numbers are allocated in blocks. The error for a duplicate number lists free numbers.
func TestSchema_NumberClashSuggestsFreeRange(t *testing.T) {
	_, got := checked(t, func(f *descriptorpb.FileDescriptorProto) {
		for name, number := range map[string]uint32{"Old": 0x30, "New": 0x30, "Beside": 0x31, "Above": 0x4F} {
			declare(f, name, pb.E_Event, &pb.EventType{Number: number, Class: pb.Class_CHANGE, Since: 1})
		}
	})
	want := "event number 0x30 is taken by New and Old: the next free number is 0x32, the next free block begins at 0x50"
	if got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
