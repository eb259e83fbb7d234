// Package actors_test checks the architecture: which packages may import which, what pure
// packages must not use, the size of functions and files, packed statements, and that every package has
// a comment. The rules are tables. The test of the checker gives it sources that break them.
package actors_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

// module is the module path from go.mod, with a trailing slash.
var module = strings.TrimSuffix(reflect.TypeFor[source]().PkgPath(), "actors_test")

// The size limits count statements instead of lines, so that nobody gains by packing statements into one line.
const (
	maxFunctionStatements = 80
	maxFileStatements     = 600
)

// levels orders the top-level folders. A package must not import one of a higher level. Tests may import anything.
var levels = map[string]int{
	"geo": 1, "storage": 1, "sdk": 1, "web": 1, "docs": 1,
	"actors":   2,
	"gateway":  3,
	"internal": 4,
	".":        5, // package kith, which the main function of a server calls
	"loadtest": 6,
	"cmd":      7, "bench": 7, "test": 7, "servers": 7,
}

const (
	kernel = "actors/entity actors/pb actors/policy actors/limiter "
	// customServer is what a server with its own features may import, besides its own packages.
	customServer = kernel + "actors/conversation actors/user . "
)

// imports lists the layers that are restricted further, with everything that they may import from this module. The
// layer of a package is its longest prefix in this table. A prefix that ends in a slash matches only the folders below.
var imports = map[string]string{
	// Pure code imports only pure code.
	"geo":                 "",
	"storage/kv":          "",
	"actors/pb":           "",
	"actors/phonenumber":  "",
	"actors/policy":       "actors/pb",
	"actors/limiter":      "actors/entity",
	"actors/text":         "actors/entity",
	"actors/entity":       kernel + "storage/kv",
	"actors/conversation": kernel,
	"actors/user":         kernel,
	"actors/trust":        kernel + "actors/conversation actors/user",

	// A feature imports no other feature.
	"actors/feature":  "actors/feature/ actors/entity",
	"actors/feature/": kernel + "actors/conversation actors/user actors/trust actors/text actors/adselect actors/money actors/phonenumber geo",
	"docs/example":    customServer + "docs/example",
	"servers":         customServer + "servers",

	// The choice of an ad must not depend on messages.
	"actors/adselect": "",
	"actors/money":    "",
	// The encrypting client uses only the public API.
	e2eeClient: kernel + "gateway/client gateway/wire " + e2eeClient,
	// The host reaches the disk, and gateways reach the host, only through interfaces.
	"actors/host": kernel + "actors/tenancy storage/tick",
	"gateway":     kernel + "gateway actors/invoke actors/tenancy actors/phonenumber storage/keyfile storage/keyring storage/tick",
}

// isTestHelper reports whether a package exists only for tests, such as test/sim or servertest.
func isTestHelper(pkg string) bool {
	return strings.HasPrefix(pkg, "test/") || strings.HasSuffix(pkg, "test") && pkg != "loadtest"
}

func isDemo(pkg string) bool { return strings.HasPrefix(pkg+"/", "internal/demo/") }

// e2eeClient is the only layer that may import the encryption libraries. The server never decrypts.
const e2eeClient = "internal/demo/e2ee"

// pureMautrix matches the packages of mautrix that need no C library.
var pureMautrix = regexp.MustCompile(`^maunium.net/go/mautrix/(id|crypto/(goolm/.*|olm|signatures|canonicaljson))$`)

// pure lists the layers whose results depend only on rows and calls.
var pure = []string{
	"geo", "storage/kv", "actors/adselect", "actors/policy", "actors/entity", "actors/conversation", "actors/user",
	"actors/trust", "actors/text", "actors/money", "actors/phonenumber", "actors/feature", "actors/feature/", "docs/example", "servers",
}

// impure lists what pure code must not import, including subpackages: the network, the disk,
// random numbers, and logs.
var impure = []string{"net", "os", "syscall", "log", "math/rand", "crypto/rand", "hash/maphash"}

// clock lists what pure code must not use from package time. The types and calculations are
// allowed: tx.Now() returns a time.Time.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick"}

// stateless lists the pure layers that keep no state between two Steps except in rows. A
// variable there would be shared by all entities and would not be stored.
var stateless = []string{
	"actors/conversation", "actors/user", "actors/text", "actors/phonenumber", "actors/feature",
	"actors/feature/", "docs/example", "servers",
}

// constants lists the functions and types that may create a variable of a stateless layer.
// Their values never change.
var constants = []string{
	"entity.TableBy", "entity.OneRow", "entity.NewDerived", "policy.NewInt", "policy.NewDuration",
	"policy.NewBool", "policy.NewChoice", "policy.NewPurpose", "entity.Feature", "entity.KindRules", "[]entity.Feature", "entity.DefineError", "errors.New", "regexp.MustCompile",
}

// source is one Go file by its path from the repository's root.
type source struct {
	path string
	text []byte
	// the file belongs to another module of this repository, whose imports are not checked
	foreign bool
}

func (s source) isTest() bool { return strings.HasSuffix(s.path, "_test.go") }

// check returns the violations in the files, each with its place.
func check(files []source) []string {
	var faults []string
	documented := map[string]bool{} // by folder
	for _, s := range files {
		set := token.NewFileSet()
		f, err := parser.ParseFile(set, s.path, s.text, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			faults = append(faults, err.Error())
			continue
		}
		c := checker{source: s, set: set, file: f, layer: layer(path.Dir(s.path))}
		if !s.isTest() && !s.foreign {
			c.checkImports()
			c.checkAsks()
		}
		if !s.isTest() && !isTestHelper(path.Dir(s.path)) && slices.Contains(pure, c.layer) {
			c.checkPurity()
		}
		if !s.isTest() && slices.Contains(stateless, c.layer) && !ast.IsGenerated(f) {
			c.checkVariables()
		}
		if !ast.IsGenerated(f) {
			c.checkStatements()
		}
		dir := packageFolder(s)
		documented[dir] = documented[dir] || strings.TrimSpace(f.Doc.Text()) != "" || ast.IsGenerated(f)
		faults = append(faults, c.faults...)
	}
	for dir, ok := range documented {
		// The tests of a folder need no package comment, unless the folder has only tests.
		if code, isTests := strings.CutSuffix(dir, testsOnly); !ok && (!isTests || !has(documented, code)) {
			faults = append(faults, fmt.Sprintf("%s: no file has a package comment", code))
		}
	}
	slices.Sort(faults)
	return faults
}

const testsOnly = " (tests)"

func packageFolder(s source) string {
	if s.isTest() {
		return path.Dir(s.path) + testsOnly
	}
	return path.Dir(s.path)
}

func has(m map[string]bool, key string) bool {
	_, ok := m[key]
	return ok
}

// layer returns the key of imports that matches a package, or "".
func layer(pkg string) (best string) {
	for l := range imports {
		if len(l) > len(best) && (pkg == l || strings.HasPrefix(pkg, strings.TrimSuffix(l, "/")+"/")) {
			best = l
		}
	}
	return best
}

// checker checks one file.
type checker struct {
	source
	set    *token.FileSet
	file   *ast.File
	layer  string
	faults []string
}

func (c *checker) say(at token.Pos, format string, args ...any) {
	c.faults = append(c.faults, fmt.Sprintf("%s:%d: ", c.path, c.set.Position(at).Line)+fmt.Sprintf(format, args...))
}

func (c *checker) checkImports() {
	dir := path.Dir(c.path)
	if level(dir) == 0 {
		c.say(c.file.Package, "folder %s has no level", dir)
		return
	}
	allowed := strings.Fields(imports[c.layer])
	for _, i := range c.file.Imports {
		pkg, ours := strings.CutPrefix(importPath(i), module)
		if importPath(i)+"/" == module {
			pkg = "."
			ours = true
		}
		switch {
		case c.layer != e2eeClient && (strings.HasPrefix(pkg, "maunium.net/") || strings.HasPrefix(pkg, "filippo.io/age")):
			c.say(i.Pos(), "only %s may import %s", e2eeClient, pkg)
		case strings.HasPrefix(pkg, "maunium.net/") && !pureMautrix.MatchString(pkg):
			c.say(i.Pos(), "%s may need libolm or SQLite", pkg)
		case ours && strings.HasPrefix(pkg, "sdk/go"):
			c.say(i.Pos(), "%s is another module, with a second set of API types; use gateway/client", pkg)
		case !ours || isTestHelper(dir):
		case isTestHelper(pkg):
			c.say(i.Pos(), "only tests may import %s", pkg)
		case slices.Contains(allowed, pkg) || slices.Contains(allowed, layer(pkg)):
		case level(pkg) > level(dir):
			c.say(i.Pos(), "%s may not import %s, which has a higher level", dir, pkg)
		case pkg == e2eeClient && level(dir) == levels["internal"] && !isDemo(dir):
			c.say(i.Pos(), "%s may not import %s, because the server never decrypts", dir, pkg)
		case isDemo(pkg) && level(dir) == levels["internal"] && !isDemo(dir) && dir != "internal/cli":
			c.say(i.Pos(), "%s may not import %s, because only the CLI starts the demo", dir, pkg)
		case c.layer != "":
			c.say(i.Pos(), "%s may not import %s, only %q", c.layer, pkg, allowed)
		}
	}
}

func level(pkg string) int {
	top, _, _ := strings.Cut(pkg, "/")
	return levels[top]
}

func importPath(i *ast.ImportSpec) string {
	p, err := strconv.Unquote(i.Path.Value)
	if err != nil {
		panic(err) // The parser accepted it.
	}
	return p
}

func (c *checker) checkPurity() {
	timeName := ""
	for _, i := range c.file.Imports {
		p := importPath(i)
		for _, bad := range impure {
			if p == bad || strings.HasPrefix(p, bad+"/") {
				c.say(i.Pos(), "pure code imports %s", p)
			}
		}
		switch {
		case p != "time":
		case i.Name == nil:
			timeName = "time"
		case i.Name.Name == ".":
			c.say(i.Pos(), "pure code imports time without its name")
		default:
			timeName = i.Name.Name
		}
	}
	ast.Inspect(c.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt:
			c.say(n.Pos(), "pure code starts a goroutine")
		case *ast.SelectorExpr:
			if x, ok := n.X.(*ast.Ident); ok && x.Name == timeName && slices.Contains(clock, n.Sel.Name) {
				c.say(n.Pos(), "pure code uses time.%s; the only clock is tx.Now()", n.Sel.Name)
			}
		}
		return true
	})
}

func (c *checker) checkVariables() {
	for _, decl := range c.file.Decls {
		vars, ok := decl.(*ast.GenDecl)
		if !ok || vars.Tok != token.VAR {
			continue
		}
		for _, spec := range vars.Specs {
			v := spec.(*ast.ValueSpec)
			for i, name := range v.Names {
				if name.Name == "_" || i < len(v.Values) && slices.Contains(constants, maker(v.Values[i])) {
					continue
				}
				c.say(name.Pos(), "the variable %s is shared by all entities; keep state in rows, and fixed values in a const or a func", name.Name)
			}
		}
	}
}

// maker returns the code that creates a value: the function that is called, or the type of a
// literal.
func maker(value ast.Expr) string {
	switch v := value.(type) {
	case *ast.CallExpr:
		return maker(v.Fun)
	case *ast.CompositeLit:
		return maker(v.Type)
	case *ast.IndexExpr: // TableBy[pb.MemberKey]
		return maker(v.X)
	case *ast.ArrayType:
		if v.Len == nil {
			return "[]" + maker(v.Elt)
		}
	case *ast.SelectorExpr:
		if x, ok := v.X.(*ast.Ident); ok {
			return x.Name + "." + v.Sel.Name
		}
	}
	return ""
}

func (c *checker) checkStatements() {
	if n := countStatements(c.file); n > maxFileStatements {
		c.say(c.file.Package, "the file has %d statements, more than %d", n, maxFileStatements)
	}
	for n := range ast.Preorder(c.file) {
		switch n := n.(type) {
		case *ast.FuncDecl, *ast.FuncLit:
			if got := countStatements(n); got > maxFunctionStatements {
				c.say(n.Pos(), "the function has %d statements, more than %d", got, maxFunctionStatements)
			}
		case *ast.IfStmt:
			c.checkHeader(n.Init)
		case *ast.SwitchStmt:
			c.checkHeader(n.Init)
		case *ast.TypeSwitchStmt:
			c.checkHeader(n.Init)
		}
	}
}

// checkHeader checks the statement before the semicolon in an if or switch header, which may be nil.
func (c *checker) checkHeader(s ast.Stmt) {
	assignment, ok := s.(*ast.AssignStmt)
	if s == nil || ok && (assignment.Tok == token.DEFINE || isCheckedCall(assignment)) {
		return
	}
	c.say(s.Pos(), "the header has a side effect; move that statement to its own line")
}

// isCheckedCall reports whether s assigns the results of one call, and the last of them to err or ok.
func isCheckedCall(s *ast.AssignStmt) bool {
	_, isCall := s.Rhs[0].(*ast.CallExpr)
	last, isName := s.Lhs[len(s.Lhs)-1].(*ast.Ident)
	return len(s.Rhs) == 1 && isCall && isName && (last.Name == "err" || last.Name == "ok")
}

// countStatements counts each value of a parallel assignment as a statement. A function's count omits the function
// literals inside it, which are checked separately.
func countStatements(root ast.Node) (count int) {
	_, isFile := root.(*ast.File)
	ast.Inspect(root, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return isFile || n == root
		case *ast.BlockStmt:
		case *ast.AssignStmt:
			count += len(n.Rhs)
		case ast.Stmt:
			count++
		}
		return true
	})
	return count
}

// repository returns every Go file of the repository.
func repository(root fs.FS) ([]source, error) {
	var files []source
	var modules []string // folders with their own go.mod
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			// Hidden folders, fixtures and npm packages are not checked.
			base := path.Base(name)
			if name != "." && (strings.HasPrefix(base, ".") || base == "testdata" || base == "node_modules") {
				return fs.SkipDir
			}
			if _, err := fs.Stat(root, path.Join(name, "go.mod")); err == nil && name != "." {
				modules = append(modules, name+"/")
			}
			return nil
		case path.Ext(name) != ".go":
			return nil
		}
		text, err := fs.ReadFile(root, name)
		foreign := slices.ContainsFunc(modules, func(m string) bool { return strings.HasPrefix(name, m) })
		files = append(files, source{name, text, foreign})
		return err
	})
	return files, err
}

func TestArchitecture_RepositoryFollowsRules(t *testing.T) {
	files, err := repository(os.DirFS(".."))
	if err != nil {
		t.Fatal(err)
	}
	for _, fault := range check(files) {
		t.Error(fault)
	}
}

// withModule puts the real module path into the imports of a test source.
var withModule = strings.NewReplacer(`"kith/`, `"`+module, `"kith"`, `"`+strings.TrimSuffix(module, "/")+`"`)

// lines repeats a line of a sample source.
func lines(n int, line string) string { return strings.Repeat(line+"\n", n) }

func TestArchitecture_DetectsViolations(t *testing.T) {
	const doc = "// Package p is documented.\npackage p\n"
	cases := []struct {
		name, path, text string
		want             []string // a part of each expected fault
	}{
		{"a feature may use the kernel", "actors/feature/x/x.go", doc + `import ("kith/actors/entity"; "kith/actors/conversation")`, nil},
		{"a feature may not use another", "actors/feature/x/x.go", doc + `import "kith/actors/feature/y"`, []string{"may not import actors/feature/y"}},
		{"the list of features may", "actors/feature/feature.go", doc + `import "kith/actors/feature/y"`, nil},
		{"a feature may not use the list", "actors/feature/x/x.go", doc + `import "kith/actors/feature"`, []string{"may not import actors/feature"}},
		{"the kernel may not import features", "actors/entity/x.go", doc + `import "kith/actors/conversation"`, []string{"may not import actors/conversation"}},
		{"package pb imports nothing", "actors/pb/x.go", doc + `import "kith/actors/entity"`, []string{"may not import actors/entity"}},
		{"storage does not know the host", "storage/x.go", doc + `import "kith/actors/host"`, []string{"may not import actors/host"}},
		{"the host does not know the disk", "actors/host/x.go", doc + `import "kith/storage"`, []string{"may not import storage"}},
		{"no gateway knows the host", "gateway/socket/x.go", doc + `import "kith/actors/host"`, []string{"may not import actors/host"}},
		{"no gateway knows the host even below", "gateway/httpapi/deep/x.go", doc + `import "kith/actors/host"`, []string{"may not import actors/host"}},
		{"storage does not know the kernel", "storage/x.go", doc + `import "kith/actors/entity"`, []string{"higher level"}},
		{"no service decrypts", "internal/service/x/x.go", doc + `import "kith/internal/demo/e2ee"`, []string{"never decrypts"}},
		{"no service uses a fake", "internal/service/x/x.go", doc + `import "kith/internal/demo/fakemodel"`, []string{"only the CLI"}},
		{"only tests use test helpers", "internal/server/x.go", doc + `import "kith/storage/objects/objectstest"`, []string{"only tests"}},
		{"no program has a mutant", "cmd/kith/x.go", doc + `import "kith/test/mutant"`, []string{"only tests"}},
		{"another name for an import changes nothing", "gateway/wire/x.go", doc + `import wire "kith/actors/host"`,
			[]string{"may not import actors/host"}},
		{"a folder without a level", "util/x.go", doc, []string{"folder util has no level"}},
		{"no package may import package kith", "actors/host/x.go", doc + `import "kith"`, []string{"may not import ."}},
		{"the server has no load generator", "internal/cli/x.go", doc + `import "kith/loadtest"`, []string{"higher level"}},
		{"the server may import everything", "internal/server/x.go", doc + `import ("kith/actors/host"; "kith/storage")`, nil},
		{"the server has no encryption library", "internal/server/x.go", doc + `import "filippo.io/age"`, []string{"only internal/demo/e2ee"}},
		{"the server has one set of types", "internal/cli/x.go", doc + `import "kith/sdk/go/api"`, []string{"second set"}},
		{"no libolm", "internal/demo/e2ee/x.go", doc + `import "maunium.net/go/mautrix/crypto"`, []string{"libolm"}},
		{"tests may too", "actors/entity/x_test.go", doc + `import "kith/actors/host"; import "os"; func f() { go f() }`, nil},

		{"no network", "actors/entity/x.go", doc + `import "net/http"`, []string{"imports net/http"}},
		{"no disk", "actors/conversation/x.go", doc + `import "os"`, []string{"imports os"}},
		{"no random numbers", "actors/user/x.go", doc + `import "math/rand/v2"`, []string{"imports math/rand/v2"}},
		{"no log", "actors/feature/x/x.go", doc + `import "log/slog"`, []string{"imports log/slog"}},
		{"gateways may use the network", "gateway/socket/x.go", doc + `import ("net"; "os"; "time"); var _ = time.Now`, nil},
		{"time's types", "actors/entity/x.go", doc + `import "time"; var d = time.Second + time.Duration(2); var _ time.Time`, nil},
		{"no clock", "actors/entity/x.go", doc + `import "time"; var now = time.Now()`, []string{"time.Now"}},
		{"no clock as a value", "actors/entity/x.go", doc + `import "time"; var now = time.Now`, []string{"time.Now"}},
		{"no clock by another name", "actors/entity/x.go", doc + `import t "time"; var now = t.Since(t.Time{})`, []string{"time.Since"}},
		{"no clock without a name", "actors/entity/x.go", doc + `import . "time"; var now = Now()`, []string{"without its name"}},
		{"no waiting", "actors/feature/x/x.go", doc +
			`import "time"; func f() { time.Sleep(1); <-time.After(1); time.NewTimer(1); time.Tick(1) }`,
			[]string{"time.Sleep", "time.After", "time.NewTimer", "time.Tick"}},
		{"no goroutine", "actors/feature/x/x.go", doc + `func f() { go f() }`, []string{"starts a goroutine"}},

		{"tables, features and rules", "actors/feature/x/x.go", doc + `import "kith/actors/entity"; var Feature = entity.Feature{Name: "x"}
			var ( rows = entity.TableBy[pb.XKey](); one = entity.OneRow[pb.Y](); sum = entity.NewDerived(rows, f); err = errors.New("x"); Log = entity.KindRules{}; _ = rows )`, nil},
		{"the list of features is one", "actors/feature/feature.go", doc + `import "kith/actors/entity"; var All = []entity.Feature{}`, nil},
		{"no counter", "actors/feature/x/x.go", doc + `var calls int; var last = 7`, []string{"variable calls", "variable last"}},
		{"no cache", "actors/conversation/x.go", doc + `var cache = map[string]int{}; var made = make(map[int]int)`, []string{"variable cache", "variable made"}},
		{"no list", "actors/user/x.go", doc + `var list = []string{"a"}; var array = [2]int{}`, []string{"variable list", "variable array"}},
		{"no pointer", "actors/feature/x/x.go", doc + `var p = &entity.Feature{}; var q *int; var r = new(int)`, []string{"variable p", "variable q", "variable r"}},
		{"no function to exchange", "actors/feature/x/x.go", doc + `var f = func() {}`, []string{"variable f"}},
		{"not even one of two", "actors/feature/x/x.go", doc + `var rows, n = entity.TableBy[pb.XKey](), 1`, []string{"variable n"}},
		{"the rest may", "actors/entity/x.go", doc + `var list = []string{"a"}; const c = 1`, nil},
		{"constants and variables of a function", "actors/feature/x/x.go", doc + `const c = 1; func f() { var n int; _ = n }`, nil},

		{"the longest function", "storage/x.go", doc + "func f() {\n" + lines(80, "f(\n)") + "}", nil},
		{"a function that is too long", "storage/x_test.go", doc + "func f() {\n" + lines(81, "f()") + "}", []string{"81 statements"}},
		{"a literal that is too long", "storage/x.go", doc + "var f = func() {\n" + lines(81, "g()") + "}", []string{"81 statements"}},
		{"packing gains nothing", "storage/x.go", doc + "func f() {\n" + lines(41, "a, b = 1, 2") + "}", []string{"82 statements"}},
		{"a file that is too long", "storage/x.go", doc + lines(601, "func _() { f() }"), []string{"the file has 601 statements"}},
		{"generated code may be long", "actors/pb/x.pb.go", "// Code generated by x. DO NOT EDIT.\n\n" + doc + lines(601, "func _() { f() }"), nil},

		{"a header may declare or check", "storage/x.go", doc + `func f() { if n := g(); n > 0 {}; if n, err = g(); err != nil {} }`, nil},
		{"no increment in a header", "storage/x.go", doc + `func f() { if n++; ok {} }`, []string{"side effect"}},
		{"no assignment in a header", "storage/x.go", doc + `func f() { if n = g(); n > 0 {} }`, []string{"side effect"}},
		{"no call in a header", "storage/x.go", doc + `func f() { switch g(); {} }`, []string{"side effect"}},

		{"a package without a comment", "storage/x.go", "package p\n", []string{"storage: no file has a package comment"}},
		{"a comment with a gap", "storage/x.go", "// Package p.\n\npackage p\n", []string{"storage: no file has a package comment"}},
		{"only tests, without a comment", "storage/x_test.go", "package p\n", []string{"storage: no file has a package comment"}},
		{"what is not Go", "storage/x.go", "package", []string{"expected"}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			got := check([]source{{path: c.path, text: []byte(withModule.Replace(c.text))}})
			for _, fault := range got {
				if !slices.ContainsFunc(c.want, func(w string) bool { return strings.Contains(fault, w) }) {
					t.Errorf("unexpected: %s", fault)
				}
			}
			for _, w := range c.want {
				if !slices.ContainsFunc(got, func(fault string) bool { return strings.Contains(fault, w) }) {
					t.Errorf("%q was not seen, only %q", w, got)
				}
			}
		})
	}
}

func TestArchitecture_OneCommentPerPackage(t *testing.T) {
	got := check([]source{
		{path: "storage/a.go", text: []byte("package p\n")},
		{path: "storage/doc.go", text: []byte("// Package p.\npackage p\n")},
		{path: "storage/a_test.go", text: []byte("package p\n")},
	})
	if len(got) > 0 {
		t.Errorf("faults = %q, want none", got)
	}
	got = check([]source{
		{path: "storage/a.go", text: []byte("package p\n")},
		{path: "storage/a_test.go", text: []byte("// Package p.\npackage p\n")},
	})
	if len(got) != 1 {
		t.Errorf("faults = %q, want one: the comment of a test is not the package's", got)
	}
}

func TestArchitecture_SkipsForeignFiles(t *testing.T) {
	text := &fstest.MapFile{Data: []byte("// Package p.\npackage p\n\nimport \"" + module + "actors/host\"\n")}
	files, err := repository(fstest.MapFS{
		"go.mod":                    {},
		"actors/pb/p.go":            text,
		"actors/pb/testdata/p.go":   text,
		"clients/go.mod":            {},
		"clients/deep/p.go":         text,
		"clients/node_modules/p.go": text,
		".cache/p.go":               text,
		"README.md":                 {},
	})
	if err != nil {
		t.Fatal(err)
	}
	got := []string{}
	for _, f := range files {
		got = append(got, fmt.Sprint(f.path, " ", f.foreign))
	}
	if want := []string{"actors/pb/p.go false", "clients/deep/p.go true"}; !slices.Equal(got, want) {
		t.Errorf("files = %q, want %q", got, want)
	}
	// The imports of another module are not checked.
	if faults := check(files); len(faults) != 1 || !strings.HasPrefix(faults[0], "actors/pb/p.go:4:") {
		t.Errorf("faults = %q, want one, of actors/pb/p.go", faults)
	}
}
