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

// Names of the custom options in actors/pb/options.proto. This program cannot import their Go definitions,
// because it generates them.
const (
	tableOption protoreflect.FullName = "kith.v1.table"
	eventOption protoreflect.FullName = "kith.v1.event"
	hotOption   protoreflect.FullName = "kith.v1.hot"
	opOption    protoreflect.FullName = "kith.v1.op"
)

// optionReader decodes Kith's custom options, which appear as unknown fields in the plugin request.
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
	v, err := r.value(of, name)
	if !v.IsValid() {
		return nil, err
	}
	return v.Message(), nil
}

// value returns an option of any type. The result is invalid if the option is not set.
func (r optionReader) value(of protoreflect.Descriptor, name protoreflect.FullName) (found protoreflect.Value, err error) {
	wire, err := proto.Marshal(of.Options())
	if err != nil {
		return found, err
	}
	options := of.Options().ProtoReflect().New()
	if err := (proto.UnmarshalOptions{Resolver: r.types}).Unmarshal(wire, options.Interface()); err != nil {
		return found, fmt.Errorf("read the options of %s: %w", of.Name(), err)
	}
	options.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if f.FullName() == name {
			found = v
		}
		return !found.IsValid()
	})
	return found, nil
}
