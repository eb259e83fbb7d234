package main

import (
	"bytes"
	"errors"
	"fmt"
	"runtime/debug"

	// Each registers itself under the name that vtFeatures lists.
	_ "github.com/planetscale/vtprotobuf/features/clone"
	_ "github.com/planetscale/vtprotobuf/features/marshal"
	_ "github.com/planetscale/vtprotobuf/features/size"
	_ "github.com/planetscale/vtprotobuf/features/unmarshal"
	"github.com/planetscale/vtprotobuf/generator"
	"google.golang.org/protobuf/cmd/protoc-gen-go/internal_gengo"
	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/pluginpb"
)

const vtModule = "github.com/planetscale/vtprotobuf"

// vtFeatures lists the enabled vtprotobuf features. Pooling is disabled, because tests would not detect a
// message that is recycled while an actor, event or overlay still uses it.
var vtFeatures = []string{"marshal", "unmarshal", "size", "clone"}

// runPlugins returns the generated files by path, relative to the repository's root.
func runPlugins(request *pluginpb.CodeGeneratorRequest, plugins ...func(*protogen.Plugin) error) (map[string][]byte, error) {
	request, err := overWire(request)
	if err != nil {
		return nil, err
	}
	fresh := map[string][]byte{}
	for _, plugin := range plugins {
		if err := runPlugin(request, plugin, fresh); err != nil {
			return nil, err
		}
	}
	return pinVersion(fresh)
}

// overWire round-trips the request through the wire format, so that plugins see it as they would under
// protoc: with custom options as unknown fields, in source order.
func overWire(request *pluginpb.CodeGeneratorRequest) (*pluginpb.CodeGeneratorRequest, error) {
	wire, err := proto.MarshalOptions{Deterministic: true}.Marshal(request)
	if err != nil {
		return nil, fmt.Errorf("encode the plugin request: %w", err)
	}
	var read pluginpb.CodeGeneratorRequest
	if err := proto.Unmarshal(wire, &read); err != nil {
		return nil, fmt.Errorf("decode the plugin request: %w", err)
	}
	return &read, nil
}

func runPlugin(request *pluginpb.CodeGeneratorRequest, plugin func(*protogen.Plugin) error, fresh map[string][]byte) error {
	gen, err := protogen.Options{}.New(request)
	if err != nil {
		return fmt.Errorf("read the plugin request: %w", err)
	}
	if err := plugin(gen); err != nil {
		return err
	}
	response := gen.Response()
	if response.Error != nil {
		return errors.New(response.GetError())
	}
	for _, f := range response.File {
		if _, ok := fresh[f.GetName()]; ok {
			return fmt.Errorf("%s is generated twice", f.GetName())
		}
		fresh[f.GetName()] = []byte(f.GetContent())
	}
	return nil
}

func runGo(gen *protogen.Plugin) error {
	for _, f := range gen.Files {
		if f.Generate {
			internal_gengo.GenerateFile(gen, f)
		}
	}
	gen.SupportedFeatures = internal_gengo.SupportedFeatures
	gen.SupportedEditionsMinimum = internal_gengo.SupportedEditionsMinimum
	gen.SupportedEditionsMaximum = internal_gengo.SupportedEditionsMaximum
	return nil
}

// runVT generates vtprotobuf's encoding methods for the files with the hot option.
func runVT(gen *protogen.Plugin) error {
	vt, err := generator.NewGenerator(gen, vtFeatures, &generator.Config{
		Poolable:        generator.NewObjectSet(),
		PoolableExclude: generator.NewObjectSet(),
	})
	if err != nil {
		return fmt.Errorf("set up vtproto: %w", err)
	}
	options, err := newOptionReader(gen)
	if err != nil {
		return err
	}
	cold := map[string]bool{}     // by path
	for _, f := range gen.Files { // A file comes after its imports.
		hot, err := options.value(f.Desc, hotOption)
		if err != nil {
			return err
		}
		if !hot.IsValid() || !hot.Bool() {
			cold[f.Desc.Path()] = f.Generate
			f.Generate = false // Make vtprotobuf skip this file.
		} else if err := checkHotFields(f.Messages, cold); err != nil {
			return err
		}
	}
	vt.Generate()
	return nil
}

// checkHotFields returns an error if a field's message is declared in a cold file. The generated code would
// call methods that the message lacks.
func checkHotFields(messages []*protogen.Message, cold map[string]bool) error {
	for _, m := range messages {
		for _, field := range m.Fields {
			if field.Message != nil && cold[field.Message.Location.SourceFile] {
				return fmt.Errorf("%s is in a hot file, so %s also needs the option hot", field.Desc.FullName(), field.Message.Location.SourceFile)
			}
		}
		if err := checkHotFields(m.Messages, cold); err != nil {
			return err
		}
	}
	return nil
}

// pinVersion inserts the version of the vtproto plugin into the generated code. vtproto
// itself would insert the version of this program, which differs between go run, go
// build and go test.
func pinVersion(fresh map[string][]byte) (map[string][]byte, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, errors.New("this program was built without module information; use go run or go build")
	}
	var version string
	for _, m := range info.Deps {
		if m.Path == vtModule {
			version = m.Version
		}
	}
	if version == "" {
		return nil, fmt.Errorf("the version of %s is missing from the build information", vtModule)
	}
	line := func(v string) []byte { return []byte("// protoc-gen-go-vtproto version: " + v + "\n") }
	for name, content := range fresh {
		fresh[name] = bytes.Replace(content, line(info.Main.Version), line(version), 1)
	}
	return fresh, nil
}
