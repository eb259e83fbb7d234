package main

import (
	"fmt"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// Kith's options, from actors/pb/options.proto. This program generates the code of that
// file, so it cannot import it.
const (
	tableOption protoreflect.FullName = "kith.v1.table"
	eventOption protoreflect.FullName = "kith.v1.event"
	opOption    protoreflect.FullName = "kith.v1.op"
)

// optionReader reads Kith's options, which the plugins' request holds as unknown bytes.
type optionReader struct{ types *dynamicpb.Types }

func newOptionReader(gen *protogen.Plugin) (optionReader, error) {
	files, err := protodesc.NewFiles(&descriptorpb.FileDescriptorSet{File: gen.Request.ProtoFile})
	if err != nil {
		return optionReader{}, fmt.Errorf("read Kith's options: %w", err)
	}
	return optionReader{dynamicpb.NewTypes(files)}, nil
}

// read returns an option of a message or a method, or nil if it is not set.
func (r optionReader) read(of protoreflect.Descriptor, name protoreflect.FullName) (protoreflect.Message, error) {
	wire, err := proto.Marshal(of.Options())
	if err != nil {
		return nil, err
	}
	options := of.Options().ProtoReflect().New()
	if err := (proto.UnmarshalOptions{Resolver: r.types}).Unmarshal(wire, options.Interface()); err != nil {
		return nil, fmt.Errorf("read the options of %s: %w", of.Name(), err)
	}
	var found protoreflect.Message
	options.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if f.FullName() == name {
			found = v.Message()
		}
		return found == nil
	})
	return found, nil
}
