// Generate generates Go code from every .proto file of the repository, in actors/pb or, if
// go_package says so, next to the source. It also generates the types of the web client, and
// what the API reference says about each method, for which it reads the handlers and the scripts.
//
// It needs only Go. The compiler (protocompile) and the plugins (protoc-gen-go and
// protoc-gen-go-vtproto) are libraries, so go.sum fixes everything that affects the
// output. The same sources always give the same bytes, which CI relies on:
//
//	go run ./generate -root ../..          # write what is stale, remove what is left over
//	go run ./generate -root ../.. -check   # write nothing, fail if anything would be written
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
)

func main() {
	root := flag.String("root", ".", "the repository's root")
	check := flag.Bool("check", false, "write nothing; fail and list the files that are out of date")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "generate: takes no arguments, only flags; got %q\n", flag.Args())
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
	fresh, err := runPlugins(request)
	if err != nil {
		return err
	}
	if err := addFacts(root, request, fresh); err != nil {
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
