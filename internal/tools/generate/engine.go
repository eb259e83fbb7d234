package main

import (
	"context"
	"io/fs"
	"os"
	"strings"

	"github.com/bufbuild/protocompile"
)

// engineProtoDir holds the messages between the encryption engine and the SDKs. They import the public API.
const engineProtoDir = "sdk/engine/proto/"

// addEngineMessages generates the Go code for the files in engineProtoDir. fresh must have the public API.
func addEngineMessages(ctx context.Context, root string, fresh map[string][]byte) error {
	repository := os.DirFS(root)
	paths, err := fs.Glob(repository, engineProtoDir+"kith/engine/v1/*.proto")
	if err != nil || len(paths) == 0 {
		return err
	}
	sources := map[string]string{}
	for name, text := range fresh {
		if public, ok := strings.CutPrefix(name, publicDir); ok {
			sources[public] = string(text)
		}
	}
	var names []string
	for _, name := range paths {
		text, err := fs.ReadFile(repository, name)
		if err != nil {
			return err
		}
		name = strings.TrimPrefix(name, engineProtoDir)
		sources[name] = string(text)
		names = append(names, name)
	}
	request, err := compileWith(ctx, &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(sources)}, names)
	if err != nil {
		return err
	}
	request.Parameter = new("module=" + publicRoot)
	return runPlugin(request, runGo, fresh)
}
