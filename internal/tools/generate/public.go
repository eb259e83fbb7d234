package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/pluginpb"
)

const (
	// publicDir holds the public API definition: the .proto files from which clients are generated.
	publicDir = "sdk/proto/"
	// customPublicDir holds the public API definitions of custom servers.
	customPublicDir = factsDir + "proto/"
	publicGoDir     = "sdk/go/api"
	// publicRoot is the repository's root in the import paths of the Go SDK.
	publicRoot = "kith.example"

	serverPackage protoreflect.FullName = "kith.v1"
)

// serverOnly matches the comment of an event that only the server consumes. No option marks these events.
var serverOnly = regexp.MustCompile(strings.ReplaceAll(`Clients never receive it\.|It is (never sent|not delivered) to clients\.`, " ", `\s+`))

// webhookPayloads are the bodies of webhook requests and responses. No method or event references them.
var webhookPayloads = []protoreflect.FullName{"kith.v1.WebhookEvent", "kith.v1.MessageCheck", "kith.v1.MessageCheckResult"}

func isPublicProto(name string) bool {
	return path.Ext(name) == ".proto" && (strings.HasPrefix(name, publicDir) || strings.HasPrefix(name, customPublicDir))
}

// publicAPI is the part of the server's .proto files that clients can see.
type publicAPI struct {
	files   []*protogen.File
	methods []publicMethod
	events  []publicEvent                  // sorted by number
	used    map[protoreflect.FullName]bool // messages and enums that a method or an event references
}

type publicMethod struct {
	*protogen.Method
	query, httpOnly, open, always, serverKey bool
}

func (m publicMethod) name() string { return string(m.Parent.Desc.Name() + "." + m.Desc.Name()) }

type publicEvent struct {
	*protogen.Message
	number uint64
	signal bool
}

// addPublicAPI adds the public .proto files to fresh, along with the SDKs' types and tables.
func addPublicAPI(ctx context.Context, request *pluginpb.CodeGeneratorRequest, fresh map[string][]byte) error {
	api, err := readPublicAPI(request)
	if err != nil || len(api.methods) == 0 {
		return err
	}
	sources := api.protoFiles()
	resolver := &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(sources)}
	public, err := compileWith(ctx, resolver, slices.Sorted(maps.Keys(sources)))
	if err != nil {
		return fmt.Errorf("public API: %w", err)
	}
	public.Parameter = new("module=" + publicRoot)
	public.FileToGenerate = nil
	for name, text := range sources {
		dir := customPublicDir
		if path.Dir(name) == publicPackageDir(serverPackage) {
			dir = publicDir
			public.FileToGenerate = append(public.FileToGenerate, name)
		}
		fresh[dir+name] = []byte(text)
	}
	if err := runPlugin(public, runGo, fresh); err != nil {
		return err
	}
	return runPlugin(public, api.only(serverPackage).runTables, fresh)
}

func readPublicAPI(request *pluginpb.CodeGeneratorRequest) (*publicAPI, error) {
	gen, err := protogen.Options{}.New(request)
	if err != nil {
		return nil, err
	}
	options, err := newOptionReader(gen)
	if err != nil {
		return nil, err
	}
	api := &publicAPI{used: map[protoreflect.FullName]bool{}}
	for _, f := range gen.Files {
		if f.GoImportPath != keyPackage && serverOf(string(f.GoImportPath)) == "" {
			continue // The file belongs to a test.
		}
		if err := api.addFile(f, options); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(api.events, func(a, b publicEvent) int { return cmp.Compare(a.number, b.number) })
	return api, nil
}

func (a *publicAPI) addFile(f *protogen.File, options optionReader) error {
	a.files = append(a.files, f)
	for _, s := range f.Services {
		for _, m := range s.Methods {
			op, err := options.read(m.Desc, opOption)
			if err != nil {
				return err
			}
			internal := isSet(op, "internal")
			if internal && !isSet(op, "as_tenant") {
				continue
			}
			a.methods = append(a.methods, publicMethod{
				Method: m, httpOnly: internal || isSet(op, "gateway"), open: isSet(op, "open"), always: isSet(op, "always"), serverKey: internal,
				query: m.Desc.Options().(*descriptorpb.MethodOptions).GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS,
			})
			a.use(m.Input)
			a.use(m.Output)
		}
	}
	for _, m := range f.Messages {
		if slices.Contains(webhookPayloads, m.Desc.FullName()) {
			a.use(m)
		}
		event, err := options.read(m.Desc, eventOption)
		if err != nil {
			return err
		}
		if event != nil && !serverOnly.MatchString(commentText(m.Comments)) {
			fields := event.Descriptor().Fields()
			class := fields.ByName("class")
			signal := class.Enum().Values().ByNumber(event.Get(class).Enum()).Name() == "SIGNAL"
			a.events = append(a.events, publicEvent{m, event.Get(fields.ByName("number")).Uint(), signal})
			a.use(m)
		}
	}
	return nil
}

// use marks m and all types that it references as public.
func (a *publicAPI) use(m *protogen.Message) {
	if a.used[m.Desc.FullName()] {
		return
	}
	a.used[m.Desc.FullName()] = true
	for _, f := range m.Fields {
		if f.Message != nil {
			a.use(f.Message)
		}
		if f.Enum != nil {
			a.used[f.Enum.Desc.FullName()] = true
		}
	}
}

// declares reports whether m is public or contains a public type.
func (a *publicAPI) declares(m *protogen.Message) bool {
	return a.used[m.Desc.FullName()] || slices.ContainsFunc(m.Messages, a.declares) ||
		slices.ContainsFunc(m.Enums, func(e *protogen.Enum) bool { return a.used[e.Desc.FullName()] })
}

// only returns the files, methods and events of one package.
func (a *publicAPI) only(pkg protoreflect.FullName) *publicAPI {
	return &publicAPI{
		files:   slices.DeleteFunc(slices.Clone(a.files), func(f *protogen.File) bool { return f.Desc.Package() != pkg }),
		methods: slices.DeleteFunc(slices.Clone(a.methods), func(m publicMethod) bool { return m.Desc.ParentFile().Package() != pkg }),
		events:  slices.DeleteFunc(slices.Clone(a.events), func(e publicEvent) bool { return e.Desc.ParentFile().Package() != pkg }),
	}
}

// publicPackage maps "kith.v1" to "kith.api.v1". The names differ so that one Go program can link both.
func publicPackage(pkg protoreflect.FullName) string {
	return strings.TrimSuffix(string(pkg), ".v1") + ".api.v1"
}

func publicPackageDir(pkg protoreflect.FullName) string {
	return strings.ReplaceAll(publicPackage(pkg), ".", "/")
}

// publicPath returns the import path of the public file that is generated from f.
func publicPath(f protoreflect.FileDescriptor) string {
	name := path.Base(f.Path())
	if f.Path() == outputDir+"/kernel.proto" {
		name = "common.proto"
	}
	return publicPackageDir(f.Package()) + "/" + name
}
