package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"sort"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/protoutil"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/pluginpb"
)

// module is Kith's module path. It comes from go.mod, by way of this program's build information.
var module = func() string {
	info, _ := debug.ReadBuildInfo() // The go command always embeds it.
	return strings.TrimSuffix(info.Main.Path, "/internal/tools")
}()

// All features share one Go package. Their messages refer to each other, and Go
// packages must not import each other in a circle.
const outputDir = "actors/pb"

// find returns the files of the repository with this suffix, sorted. Their names are relative
// to the root, with slashes, as in imports. Hidden folders, fixtures and npm packages are
// skipped.
func find(root, suffix string) (found []string, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		base := path.Base(name)
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (base[0] == '.' || base == "testdata" || base == "node_modules"):
			return fs.SkipDir
		case !d.IsDir() && strings.HasSuffix(name, suffix):
			found = append(found, name)
		}
		return nil
	})
	sort.Strings(found)
	return found, err
}

// findSources returns the .proto files.
func findSources(root string) ([]string, error) {
	sources, err := find(root, ".proto")
	if err != nil {
		return nil, fmt.Errorf("look for .proto files: %w", err)
	}
	if len(sources) == 0 {
		return nil, fmt.Errorf("there is no .proto file below %s", root)
	}

	// The output files of Kith's sources are in one folder, so their base names must
	// differ.
	taken := map[string]string{}
	for _, s := range sources {
		if !strings.HasPrefix(s, "actors/") {
			continue
		}
		if other, ok := taken[path.Base(s)]; ok {
			return nil, fmt.Errorf("%s and %s would generate files of the same name; rename one", other, s)
		}
		taken[path.Base(s)] = s
	}
	return sources, nil
}

// compile parses and links the sources and returns the input for protoc plugins.
func compile(ctx context.Context, root string, sources []string) (*pluginpb.CodeGeneratorRequest, error) {
	// Warnings, such as unused imports, count as errors. All of them are reported
	// together.
	var faults []error
	collect := func(e reporter.ErrorWithPos) { faults = append(faults, e) }
	compiler := protocompile.Compiler{
		Resolver:       protocompile.WithStandardImports(&protocompile.SourceResolver{ImportPaths: []string{root}}),
		Reporter:       reporter.NewReporter(func(e reporter.ErrorWithPos) error { collect(e); return nil }, collect),
		SourceInfoMode: protocompile.SourceInfoStandard, // Comments are copied to the Go code.
		MaxParallelism: 1,                               // Makes the order of error messages stable.
	}
	files, err := compiler.Compile(ctx, sources...)
	if len(faults) > 0 {
		return nil, fmt.Errorf("compile:\n%w", errors.Join(faults...))
	}
	if err != nil {
		return nil, fmt.Errorf("compile: %w", err)
	}

	request := &pluginpb.CodeGeneratorRequest{
		FileToGenerate: sources,
		Parameter:      proto.String("module=" + module),
	}
	seen := map[string]bool{}
	for _, f := range files {
		// Code that is not part of Kith's binary is generated next to its source: that of
		// tests and of additional features.
		shared, own := path.Join(module, outputDir), path.Join(module, path.Dir(f.Path()))
		if got := f.Options().(*descriptorpb.FileOptions).GetGoPackage(); got != shared && got != own {
			return nil, fmt.Errorf("%s has go_package %q, want %q, or %q if it is not part of Kith", f.Path(), got, shared, own)
		}
		request.ProtoFile = appendFile(request.ProtoFile, f, seen)
	}
	return request, nil
}

// appendFile appends a file after the files that it imports, each only once, as plugins
// expect.
func appendFile(list []*descriptorpb.FileDescriptorProto, f protoreflect.FileDescriptor, seen map[string]bool) []*descriptorpb.FileDescriptorProto {
	if seen[f.Path()] {
		return list
	}
	seen[f.Path()] = true
	imports := f.Imports()
	for i := range imports.Len() {
		list = appendFile(list, imports.Get(i).FileDescriptor, seen)
	}
	return append(list, protoutil.ProtoFromFileDescriptor(f))
}
