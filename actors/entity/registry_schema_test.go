package entity_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"kith/actors/pb"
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
		want   string // Of the only fault; empty: there is none.
	}{
		{"that is whole", func(b *pb.Table) { b.Key = parts{seq, member} }, ""},
		{"with a part of no kind", func(b *pb.Table) { b.Key = parts{0} }, "has the part PART_UNSPECIFIED in its key; write SEQ,"},
		{"with a part to come", func(b *pb.Table) { b.Key = parts{99} }, "has the part 99 in its key"},
		{"that ends twice", func(b *pb.Table) { b.Key = parts{rest, text} }, "write REST last"},
		{"with a name too few", func(b *pb.Table) { b.Key, b.Names = parts{seq, text}, []string{"seq"} }, "has 2 parts in its key and 1 names for them"},
		{"with one name twice", func(b *pb.Table) { b.Key = parts{text, text} }, "write names: [text, text] with a word for each"},
		{"with names", func(b *pb.Table) { b.Key, b.Names = parts{text, text}, []string{"city", "street"} }, ""},

		{"with a message and none in its key", func(b *pb.Table) { b.Life = pb.Table_WITH_MESSAGE }, "write SEQ in its key, or life: WITH_ENTITY"},
		{"with its message", func(b *pb.Table) { b.Life, b.Key = pb.Table_WITH_MESSAGE, parts{member, seq} }, ""},
		{"for a time and without one", func(b *pb.Table) { b.Life, b.Keep = pb.Table_FOR_A_TIME, "request_window" }, "has rows for a time if its key begins with HOUR"},
		{"by the hour and for good", func(b *pb.Table) { b.Key = parts{hour} }, "has rows for a time if its key begins with HOUR"},
		{"for how long", func(b *pb.Table) { b.Life, b.Key = pb.Table_FOR_A_TIME, parts{hour} }, "does not say for how long rows are kept"},
		{"for a time", func(b *pb.Table) { b.Life, b.Key, b.Keep = pb.Table_FOR_A_TIME, parts{hour}, "request_window" }, ""},
		{"kept by what no policy has", func(b *pb.Table) { b.At, b.Keep = "at", "for_ever" }, `has keep: "for_ever", which is no time in a policy`},
		{"kept by what is no time", func(b *pb.Table) { b.At, b.Keep = "at", "page_items" }, `has keep: "page_items", which is no time in a policy`},
		{"kept from no time on", func(b *pb.Table) { b.Keep = "request_window" }, `does not say from when on`},
		{"kept from what is no time", func(b *pb.Table) { b.At = "by" }, `has at: "by", which is no field with a time`},
		{"that says when it ends", func(b *pb.Table) { b.At = "at" }, ""},
		{"that says when its message ends", func(b *pb.Table) { b.At, b.Life, b.Key = "at", pb.Table_WITH_MESSAGE, parts{seq} }, "which is for life: WITH_ENTITY"},

		{"of a person", func(b *pb.Table) { b.Person, b.Erase = "user_id", pb.Erase_DELETE }, ""},
		{"that nobody has submitted", func(b *pb.Table) { b.Submitted = true }, "write USER in its key"},
		{"of a member", func(b *pb.Table) { b.Person = "by" }, ""},
		{"of nothing", func(b *pb.Table) { b.Person = "name" }, `has person: "name", which is no field with a user id or a member number`},
		{"of a time", func(b *pb.Table) { b.Person = "at" }, `has person: "at", which is no field with a user id or a member number`},
		{"of what is below nothing", func(b *pb.Table) { b.Person = "by.user_id" }, `has person: "by.user_id", which is no field`},
		{"of two", func(b *pb.Table) { b.Person, b.Key = "by", parts{member} }, "names a person in its key and in person"},
		{"that keeps a name", func(b *pb.Table) { b.Person = "user_id" }, `keeps rows with the user id in "user_id" when that person is erased; write erase: DELETE`},
	} {
		table := &pb.Table{Number: 1, Since: 1, Purpose: "to test", Life: pb.Table_WITH_ENTITY, Erase: pb.Erase_KEEP}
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
