package pb_test

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"kith.example/actors/pb"
)

// Webhooks contain events, so this test also covers them.
func TestRedactedFields_AreInNoPublicResponseOrEvent(t *testing.T) {
	seen := map[protoreflect.FullName]bool{}
	var check func(protoreflect.MessageDescriptor)
	check = func(m protoreflect.MessageDescriptor) {
		if m == nil || seen[m.FullName()] {
			return
		}
		seen[m.FullName()] = true
		for i := range m.Fields().Len() {
			field := m.Fields().Get(i)
			if field.Options().(*descriptorpb.FieldOptions).GetDebugRedact() {
				t.Errorf("%s can reach a client", field.FullName())
			}
			check(field.Message())
		}
	}
	for file := range protoregistry.GlobalFiles.RangeFiles {
		for i := range file.Messages().Len() {
			if m := file.Messages().Get(i); proto.HasExtension(m.Options(), pb.E_Event) {
				check(m)
			}
		}
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				if op := proto.GetExtension(methods.Get(j).Options(), pb.E_Op).(*pb.Op); !op.GetInternal() || op.GetAsTenant() != 0 {
					check(methods.Get(j).Output())
				}
			}
		}
	}
	if !seen["kith.v1.FileItem"] || !seen["kith.v1.FileQuarantined"] {
		t.Error("the responses and events of Files were not checked")
	}
}
