package main

import (
	"encoding/json"
	"maps"
	"reflect"
	"regexp"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/pluginpb"
)

// Each proto package has its own facts file, so that a custom server does not modify Kith's files. They
// are kept out of package pb, where rewording an error would rebuild everything.
const (
	factsDir    = "internal/docsite/facts/"
	factsSuffix = ".facts.json"
)

// facts contains the data for the API reference that is missing from runtime descriptors.
type facts struct {
	Comments map[protoreflect.FullName]string `json:"comments"`
	Methods  map[string]effects               `json:"methods"`
}

// A contract indexes the requests and events of all .proto files by Go type name.
type contract struct {
	requests map[string]rpc
	events   map[string]event
}

type rpc struct {
	name                    string
	query, gateway, offered bool
}

type event struct {
	name    string
	history bool
}

// addFacts generates the facts files and adds them to fresh.
func addFacts(root string, request *pluginpb.CodeGeneratorRequest, fresh map[string][]byte) error {
	gen, err := protogen.Options{}.New(request)
	if err != nil {
		return err
	}
	c, err := readContract(gen)
	if err != nil {
		return err
	}
	code, err := loadCode(root, c, fresh)
	if err != nil || code == nil {
		return err
	}
	all := map[protoreflect.FullName]*facts{}
	for _, f := range gen.Files {
		server := serverOf(string(f.GoImportPath))
		if f.GoImportPath != keyPackage && server == "" {
			continue
		}
		if all[f.Desc.Package()] == nil {
			shown, err := readScripts(root, server)
			if err != nil {
				return err
			}
			all[f.Desc.Package()] = &facts{map[protoreflect.FullName]string{}, code.methods(server, shown)}
		}
		all[f.Desc.Package()].file(f)
	}
	for name, f := range all {
		text, err := json.MarshalIndent(f, "", " ")
		if err != nil {
			return err
		}
		fresh[factsDir+string(name)+factsSuffix] = append(text, '\n')
	}
	return nil
}

func readContract(gen *protogen.Plugin) (contract, error) {
	c := contract{map[string]rpc{}, map[string]event{}}
	options, err := newOptionReader(gen)
	if err != nil {
		return c, err
	}
	goName := func(m *protogen.Message) string { return string(m.GoIdent.GoImportPath) + "." + m.GoIdent.GoName }
	for _, f := range gen.Files {
		for _, s := range f.Services {
			for _, m := range s.Methods {
				op, err := options.read(m.Desc, opOption)
				if err != nil {
					return c, err
				}
				c.requests[goName(m.Input)] = rpc{
					name:    string(s.Desc.Name() + "." + m.Desc.Name()),
					query:   m.Desc.Options().(*descriptorpb.MethodOptions).GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS,
					gateway: isSet(op, "gateway"), offered: !isSet(op, "internal") || isSet(op, "as_tenant"),
				}
			}
		}
		for _, m := range f.Messages {
			e, err := options.read(m.Desc, eventOption)
			if err != nil {
				return c, err
			}
			if e != nil {
				class := e.Descriptor().Fields().ByName("class")
				c.events[goName(m)] = event{string(m.Desc.Name()), class.Enum().Values().ByNumber(e.Get(class).Enum()).Name() == "HISTORY"}
			}
		}
	}
	return c, nil
}

func isSet(option protoreflect.Message, name protoreflect.Name) bool {
	if option == nil {
		return false
	}
	f := option.Descriptor().Fields().ByName(name)
	return f != nil && option.Has(f)
}

// customServer matches the directory of a custom server: docs/example, or a subdirectory of servers/.
var customServer = regexp.MustCompile(`^(docs/example|servers/[^/]+)`)

// serverOf returns the directory of the custom server that contains pkg, or "" if pkg is part of Kith.
func serverOf(pkg string) string {
	return customServer.FindString(strings.TrimPrefix(pkg, module+"/"))
}

// methods returns the effects of each method. For a custom server, it returns only the effects that the
// server adds to Kith's.
func (c *codeIndex) methods(server string, shown map[string]effects) map[string]effects {
	all := c.effectsOf(server, shown)
	if server != "" {
		for name, kiths := range c.effectsOf("", nil) {
			all[name] = all[name].without(kiths)
		}
	}
	maps.DeleteFunc(all, func(_ string, e effects) bool { return reflect.ValueOf(e).IsZero() })
	return all
}

func (f *facts) file(file *protogen.File) {
	for _, s := range file.Services {
		f.comment(s.Desc, s.Comments)
		for _, m := range s.Methods {
			f.comment(m.Desc, m.Comments)
		}
	}
	f.types(file.Messages, file.Enums)
}

func (f *facts) types(messages []*protogen.Message, enums []*protogen.Enum) {
	for _, e := range enums {
		f.comment(e.Desc, e.Comments)
		for _, v := range e.Values {
			f.comment(v.Desc, v.Comments)
		}
	}
	for _, m := range messages {
		f.comment(m.Desc, m.Comments)
		for _, field := range m.Fields {
			f.comment(field.Desc, field.Comments)
		}
		f.types(m.Messages, m.Enums)
	}
}

func (f *facts) comment(of protoreflect.Descriptor, c protogen.CommentSet) {
	if text := strings.TrimSpace(string(c.Leading) + string(c.Trailing)); text != "" {
		f.Comments[of.FullName()] = strings.ReplaceAll(text, "\n ", "\n")
	}
}
