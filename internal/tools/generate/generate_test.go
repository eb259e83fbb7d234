package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const small = `syntax = "proto3";
package kith.v1;
option go_package = "kith.example/actors/pb";
import "google/protobuf/descriptor.proto";
extend google.protobuf.MessageOptions { map3 shape = 50001; }
extend google.protobuf.FileOptions { bool hot = 50020; }
option (hot) = true;
message map3 { string x = 1; string y = 2; string z = 3; }
// Greeting is carried into the Go code.
message Greeting { option (shape) = { x: "1" z: "3" y: "2" }; string text = 1; }
`

// tree makes a repository root that holds the given .proto files.
func tree(t *testing.T, sources map[string]string) string {
	t.Helper()
	root := t.TempDir()
	if err := os.MkdirAll(filepath.Join(root, outputDir), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range sources {
		write(t, filepath.Join(root, name), text)
	}
	return root
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// wantError checks that an error contains all the words.
func wantError(t *testing.T, err error, words ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("no error, want one with %q", words)
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("error = %q, want %q in it", err, w)
		}
	}
}

func TestCheck_ReportsStaleFilesAndRunRepairs(t *testing.T) {
	root := tree(t, map[string]string{"actors/feature/hello/hello.proto": small})
	out := filepath.Join(root, outputDir)
	repaired := func() {
		t.Helper()
		if err := run(root, false); err != nil {
			t.Fatal(err)
		}
		if err := run(root, true); err != nil {
			t.Errorf("after a run, check says: %v", err)
		}
	}

	wantError(t, run(root, true), "actors/pb/hello.pb.go is missing", "actors/pb/hello_vtproto.pb.go is missing")
	repaired()

	write(t, filepath.Join(out, "hello.pb.go"), "package pb\n")
	wantError(t, run(root, true), "actors/pb/hello.pb.go is stale")
	repaired()

	write(t, filepath.Join(out, "goodbye.pb.go"), "package pb\n")
	wantError(t, run(root, true), "actors/pb/goodbye.pb.go is superfluous")
	repaired()

	write(t, filepath.Join(out, "doc.go"), "package pb\n")
	repaired()
	if _, err := os.Stat(filepath.Join(out, "doc.go")); err != nil {
		t.Errorf("a file that is not generated was removed: %v", err)
	}
}

func TestCodec_OnlyHotFilesUseVTProtobuf(t *testing.T) {
	cold := strings.Replace(small, "option (hot) = true;", "", 1)
	err := run(tree(t, map[string]string{"actors/feature/hello/hello.proto": cold}), true)
	wantError(t, err, "hello.pb.go is missing")
	if strings.Contains(err.Error(), "vtproto") {
		t.Errorf("error = %q, want no vtproto file", err)
	}
}

func TestCodec_HotFilesCannotUseColdMessages(t *testing.T) {
	root := tree(t, map[string]string{
		"actors/cold.proto": strings.Replace(small, "option (hot) = true;", "", 1),
		"actors/hot.proto": `syntax = "proto3";
package kith.v1;
option go_package = "kith.example/actors/pb";
import "actors/cold.proto";
option (hot) = true;
message Greetings { map<string, Greeting> by_name = 1; }
`})
	wantError(t, run(root, true), "kith.v1.Greetings", "actors/cold.proto also needs the option hot")
}

func TestGenerate_IsDeterministic(t *testing.T) {
	root := tree(t, map[string]string{"actors/feature/hello/hello.proto": small})
	generate := func() map[string][]byte {
		request, err := compile(context.Background(), root, []string{"actors/feature/hello/hello.proto"})
		if err != nil {
			t.Fatal(err)
		}
		files, err := runPlugins(request, runGo, runVT, runKeys, runTypeScript)
		if err != nil {
			t.Fatal(err)
		}
		return files
	}

	first := generate()
	for range 10 {
		for name, content := range generate() {
			if !bytes.Equal(content, first[name]) {
				t.Errorf("%s differs between two runs", name)
			}
		}
	}
	for name, content := range first {
		if bytes.Contains(content, []byte(root)) {
			t.Errorf("%s has the path %s in it", name, root)
		}
	}
	if !bytes.Contains(first["actors/pb/hello.pb.go"], []byte("// Greeting is carried into the Go code.")) {
		t.Error("hello.pb.go lacks the comment of the .proto file")
	}
	if !bytes.Contains(first["actors/pb/hello_vtproto.pb.go"], []byte("protoc-gen-go-vtproto version: v0.")) {
		t.Error("hello_vtproto.pb.go does not say which version of the plugin made it")
	}
}

func TestGenerate_PutsTestCodeBesideSource(t *testing.T) {
	beside := strings.Replace(small, "kith.example/actors/pb", "kith.example/actors/entity/entitytest", 1)
	root := tree(t, map[string]string{"actors/entity/entitytest/hello.proto": beside})
	if err := run(root, false); err != nil {
		t.Fatal(err)
	}
	out := filepath.Join(root, "actors/entity/entitytest")
	text, err := os.ReadFile(filepath.Join(out, "hello.pb.go"))
	if err != nil || !bytes.Contains(text, []byte("package entitytest\n")) {
		t.Errorf("no package entitytest beside the source (%v)", err)
	}
	if err := run(root, true); err != nil {
		t.Errorf("after a run, check says: %v", err)
	}
	write(t, filepath.Join(out, "goodbye.pb.go"), "package entitytest\n")
	wantError(t, run(root, true), "actors/entity/entitytest/goodbye.pb.go is superfluous")
	write(t, filepath.Join(out, "hello_vtproto.pb.go"), "package entitytest\n")
	wantError(t, run(root, true), "actors/entity/entitytest/hello_vtproto.pb.go is stale")
}

func TestGenerate_RejectsBadSources(t *testing.T) {
	cases := []struct {
		name    string
		sources map[string]string
		words   []string
	}{
		{"two files of one base name",
			map[string]string{"actors/feature/a/hello.proto": small, "actors/feature/b/hello.proto": small},
			[]string{"actors/feature/a/hello.proto", "actors/feature/b/hello.proto", "same name"}},
		{"all errors are reported",
			map[string]string{"actors/a.proto": strings.Replace(small, "string text = 1;", "Nothing a = 1; Nowhere b = 2;", 1)},
			[]string{"actors/a.proto:10", "Nothing", "Nowhere"}},
		{"an unused import",
			map[string]string{"actors/a.proto": small, "actors/b.proto": "syntax = \"proto3\";\npackage kith.v1;\n" +
				"option go_package = \"kith.example/actors/pb\";\nimport \"actors/a.proto\";\n"},
			[]string{"actors/b.proto", "actors/a.proto", "not used"}},
		{"another Go package",
			map[string]string{"actors/a.proto": strings.Replace(small, "kith.example/actors/pb", "kith.example/pb", 1)},
			[]string{"actors/a.proto", `"kith.example/pb"`, `want "kith.example/actors/pb"`}},
		{"no source", nil, []string{"no .proto file"}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			root := tree(t, c.sources)
			wantError(t, run(root, false), c.words...)
			left, err := os.ReadDir(filepath.Join(root, outputDir))
			if err != nil || len(left) > 0 {
				t.Errorf("it wrote %v (%v), want nothing", left, err)
			}
		})
	}
}

func TestKeys_EachTableHasType(t *testing.T) {
	options, err := os.ReadFile("../../../actors/pb/options.proto")
	if err != nil {
		t.Fatal(err)
	}
	root := tree(t, map[string]string{"actors/pb/options.proto": string(options), "actors/marks.proto": `syntax = "proto3";
package kith.v1;
option go_package = "kith.example/actors/pb";
import "actors/pb/options.proto";
message Mark { option (table) = { key: [MEMBER, SMALL, TEXT] names: ["member", "place", "word"] }; }
message Only { option (table) = { number: 2 }; }
`})
	if err := run(root, false); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, outputDir, "marks_keys.pb.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"type MarkKey struct {\n\tMember uint32\n\tPlace  uint32\n\tWord   string\n}",
		"func (MarkKey) Row() *Mark { return nil }",
		"return b.U32(k.Member).U32(k.Place).Str(k.Word)",
		"func MarkByMember(member uint32) Prefix[MarkKey] {",
		"func MarkByMemberPlace(member uint32, place uint32) Prefix[MarkKey] {",
	} {
		if !bytes.Contains(text, []byte(want)) {
			t.Errorf("the keys lack %q:\n%s", want, text)
		}
	}
	if bytes.Contains(text, []byte("OnlyKey")) {
		t.Error("a table of one row has a key")
	}
	if _, err := os.Stat(filepath.Join(root, outputDir, "options_keys.pb.go")); err == nil {
		t.Error("a file without tables has keys")
	}
}

func TestTypeScript_CoversClientAPI(t *testing.T) {
	options, err := os.ReadFile("../../../actors/pb/options.proto")
	if err != nil {
		t.Fatal(err)
	}
	head := "syntax = \"proto3\";\npackage kith.v1;\noption go_package = \"kith.example/actors/pb\";\nimport \"actors/pb/options.proto\";\n"
	root := tree(t, map[string]string{"actors/pb/options.proto": string(options), "actors/notes.proto": head + `
service Notes {
  // Write keeps a note.
  rpc Write(WriteRequest) returns (WriteResponse) { option (op) = { on: CONVERSATION to: "where" }; }
  rpc Read(ReadRequest) returns (ReadResponse) { option (op) = { on: USER }; option idempotency_level = NO_SIDE_EFFECTS; }
  rpc Count(CountRequest) returns (CountResponse) { option (op) = { on: USER internal: true }; }
}
message WriteRequest { uint64 where = 1; string request_id = 2; oneof what { bytes ink = 3; Paper paper = 4; } }
message WriteResponse {}
message ReadRequest {}
message ReadResponse { repeated Paper papers = 1; }
message CountRequest {}
message CountResponse { Secret secret = 1; }
message Secret {}
message Paper {
  enum Size { SMALL = 0; LARGE = 1; }
  Size size = 1;  // Of one page.
}
message Written { option (event) = { number: 1 class: CHANGE }; double at = 1; }
message Writing { option (event) = { number: 2 class: SIGNAL }; }
message Shelf { option (table) = { number: 1 }; }
`})
	if err := run(root, false); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, typesFile))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"  /** Write keeps a note. */\n  'Notes.Write': [WriteRequest, WriteResponse];\n  'Notes.Read': [ReadRequest, ReadResponse];\n}",
		"export type Query =\n  | 'Notes.Read';",
		"export interface Events {\n  Written: Written;\n  Writing: Writing;\n}",
		"export type Signal =\n  | 'Writing';",
		"export interface WriteRequest {\n  where: number;\n  request_id?: string;\n" +
			"  // At most one of the next 2 fields is set.\n  ink?: string;\n  paper?: Paper;\n}",
		"export type WriteResponse = Record<string, never>;",
		"export interface ReadResponse {\n  papers?: Paper[];\n}",
		"export type PaperSize =\n  | 'SMALL'\n  | 'LARGE';",
		"  /** Of one page. */\n  size?: PaperSize;",
		"export interface Written {\n  at?: number;\n}",
	} {
		if !bytes.Contains(text, []byte(want)) {
			t.Errorf("the types lack %q:\n%s", want, text)
		}
	}
	for _, hidden := range []string{"Count", "Secret", "Shelf"} {
		if bytes.Contains(text, []byte(hidden)) {
			t.Errorf("the types have %s, which is not for clients", hidden)
		}
	}
}
