package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"slices"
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

// module is Kith's module path, derived from this program's build information.
var module = func() string {
	info, _ := debug.ReadBuildInfo() // The go command always embeds build information.
	return strings.TrimSuffix(info.Main.Path, "/internal/tools")
}()

// outputDir is the Go package for the generated code of all features. Separate packages would create
// import cycles, because the messages refer to each other.
const outputDir = "actors/pb"

// find returns the sorted paths of the files under root with the given suffix. Paths are slash-separated
// and relative to root. It skips hidden directories, testdata and node_modules.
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

// findSources returns the paths of the handwritten .proto files under root.
func findSources(root string) ([]string, error) {
	sources, err := find(root, ".proto")
	if err != nil {
		return nil, fmt.Errorf("look for .proto files: %w", err)
	}
	sources = slices.DeleteFunc(sources, func(s string) bool {
		return strings.HasPrefix(s, "sdk/") || isPublicProto(s) || slices.Contains(clusterProtos, s)
	})
	if len(sources) == 0 {
		return nil, fmt.Errorf("no .proto files found under %s", root)
	}

	// Sources under actors/ share one output directory, so their base names must be unique.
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
	request, err := compileWith(ctx, &protocompile.SourceResolver{ImportPaths: []string{root}}, sources)
	for _, f := range request.GetProtoFile() {
		// Code for tests and custom features is generated next to its source, outside the shared package.
		shared := path.Join(module, outputDir)
		own := path.Join(module, path.Dir(f.GetName()))
		if got := f.GetOptions().GetGoPackage(); slices.Contains(sources, f.GetName()) && got != shared && got != own {
			return nil, fmt.Errorf("%s has go_package %q, want %q, or %q if it is not part of Kith", f.GetName(), got, shared, own)
		}
	}
	return request, err
}

func compileWith(ctx context.Context, resolver protocompile.Resolver, sources []string) (*pluginpb.CodeGeneratorRequest, error) {
	// Collect all errors instead of stopping at the first. Treat warnings, such as unused imports, as
	// errors.
	var faults []error
	collect := func(e reporter.ErrorWithPos) { faults = append(faults, e) }
	compiler := protocompile.Compiler{
		Resolver: protocompile.WithStandardImports(resolver),
		Reporter: reporter.NewReporter(func(e reporter.ErrorWithPos) error {
			collect(e)
			return nil
		}, collect),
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
		request.ProtoFile = appendFile(request.ProtoFile, f, seen)
	}
	return request, nil
}

// appendFile appends f and its imports to list in dependency order and without duplicates, as protoc
// plugins require.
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
