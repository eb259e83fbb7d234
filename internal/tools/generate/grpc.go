package main

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	_ "github.com/planetscale/vtprotobuf/features/grpc" // Registers the feature "grpc".
	"github.com/planetscale/vtprotobuf/generator"
	"google.golang.org/protobuf/compiler/protogen"
)

// clusterProtos define the only gRPC services. The services of all other files are entity methods.
var clusterProtos = []string{"actors/cluster/clusterpb/cluster.proto", "actors/cluster/clusterpb/control.proto"}

// addClusterService generates the messages and the gRPC stubs of clusterProtos, if root has those files.
func addClusterService(ctx context.Context, root string, fresh map[string][]byte) error {
	if _, err := os.Stat(filepath.Join(root, clusterProtos[0])); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	request, err := compile(ctx, root, clusterProtos)
	if err != nil {
		return err
	}
	files, err := runPlugins(request, runGo, runGRPC)
	maps.Copy(fresh, files)
	return err
}

// runGRPC uses vtprotobuf's copy of protoc-gen-go-grpc, because the original cannot be linked as a library.
func runGRPC(gen *protogen.Plugin) error {
	vt, err := generator.NewGenerator(gen, []string{"grpc"}, &generator.Config{
		Poolable:        generator.NewObjectSet(),
		PoolableExclude: generator.NewObjectSet(),
	})
	if err == nil {
		vt.Generate()
	}
	return err
}
