// Generate compiles every .proto file in the repository to Go. It writes the output to actors/pb or next
// to the source, depending on go_package. It also generates the public API definition in sdk/proto, and
// the SDKs' types and method tables. For the API reference, it extracts each method's events and errors
// from the handlers and test scripts.
//
// It does not need protoc. The compiler (protocompile) and the plugins (protoc-gen-go and
// protoc-gen-go-vtproto) are linked as libraries, so go.sum pins everything that affects the output. CI
// relies on the output being reproducible.
//
// Usage:
//
//	go run ./generate -root ../..         # update stale files and delete obsolete ones
//	go run ./generate -root ../.. -check  # fail if any file is out of date
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
)

func main() {
	root := flag.String("root", ".", "path to the repository root")
	check := flag.Bool("check", false, "list out-of-date files and fail instead of updating them")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "generate: unexpected arguments: %q\n", flag.Args())
		os.Exit(2)
	}
	if err := run(*root, *check); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

func run(root string, check bool) error {
	sources, err := findSources(root)
	if err != nil {
		return err
	}
	request, err := compile(context.Background(), root, sources)
	if err != nil {
		return err
	}
	fresh, err := runPlugins(request, runGo, runVT, runKeys, runTypeScript)
	if err != nil {
		return err
	}
	if err := addPublicAPI(context.Background(), request, fresh); err != nil {
		return err
	}
	if err := addEngineMessages(context.Background(), root, fresh); err != nil {
		return err
	}
	if err := addFacts(root, request, fresh); err != nil {
		return err
	}
	if err := addClusterService(context.Background(), root, fresh); err != nil {
		return err
	}
	if err := addCopies(root, fresh); err != nil {
		return err
	}
	drift, err := compare(root, fresh)
	if err != nil {
		return err
	}
	if check {
		return drift.err()
	}
	return drift.repair(root, fresh)
}
