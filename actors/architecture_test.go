// Package actors_test checks the architecture: which packages may import which, what pure
// packages must not use, the maximum length of functions and files, and that every package has
// a comment. The rules are tables. The test of the checker gives it sources that break them.
package actors_test

import (
	"bytes"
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

const (
	// A function fits on a screen; a file has one subject.
	maxFunctionLines = 70
	maxFileLines     = 700

	// anything means every package of the module.
	anything = "*"
)

// imports lists, for each layer, the layers of this module that it may import. The layer of a
// package is the longest prefix in this table that matches it. A prefix that ends in a slash
// means the folders below. Tests may import anything: the test of a feature runs the
// simulation, and that of a gateway runs the host.
var imports = map[string]string{
	"geo":                         "",
	"storage":                     "storage/cryptfs storage/keyring",
	"storage/cryptfs":             "storage/keyring",
	"storage/keyring":             "storage/keyfile",
	"storage/keyfile":             "",
	"storage/objects":             "",
	"storage/objects/objectstest": "storage/objects", // Only for tests: no package may import it.

	"actors/adselect":              "", // Keep this empty: the choice of an ad must not depend on messages.
	"actors/cluster":               "actors/entity actors/pb actors/policy actors/host actors/tenancy actors/cluster/clusterpb actors/cluster/raft actors/mutant storage storage/objects storage/keyfile storage/keyring",
	"actors/cluster/clusterpb":     "actors/pb",
	"actors/cluster/raft":          "actors/entity storage actors/mutant",
	"actors/cluster/raft/rafttest": "actors/cluster/raft storage storage/cryptfs storage/keyring actors/mutant", // Only for tests: no package may import it.
	"actors/conversation":          "actors/entity actors/pb actors/policy actors/mutant",
	"actors/entity":                "actors/pb actors/policy actors/mutant",
	"actors/entity/entitytest":     "actors/entity actors/pb", // Only for tests: no package may import it.
	"actors/feature":               "actors/feature/ actors/entity",
	"actors/feature/":              "actors/conversation actors/user actors/trust actors/text actors/adselect actors/phonenumber actors/entity actors/pb actors/policy geo actors/mutant", // no other feature
	"actors/featuretest":           "actors/entity actors/pb actors/policy actors/sim",                                                                                                    // Only for tests: no package may import it.
	"actors/host":                  "actors/entity actors/tenancy actors/pb actors/policy actors/mutant",
	"actors/invoke":                "actors/entity",
	"actors/limiter":               "actors/entity",
	"actors/mutant":                "",
	"actors/mutant/mutanttest":     "actors/mutant", // Only for tests: no package may import it.
	"actors/pb":                    "",
	"actors/phonenumber":           "",
	"actors/policy":                "actors/pb",
	"actors/sim":                   "actors/entity actors/tenancy actors/host actors/pb actors/policy storage storage/keyring actors/mutant",
	"actors/tenancy":               "actors/entity actors/policy",
	"actors/text":                  "actors/entity",
	"actors/trust":                 "actors/conversation actors/user actors/entity actors/pb actors/policy actors/mutant",
	"actors/user":                  "actors/entity actors/pb actors/policy actors/mutant",

	"gateway/activity":       "actors/entity actors/pb actors/invoke gateway/ratelimit",
	"gateway/auth":           "actors/entity actors/pb actors/phonenumber actors/policy gateway/ratelimit storage/keyfile storage/keyring",
	"gateway/certs":          "storage/keyfile storage/keyring",
	"gateway/client":         "actors/entity actors/pb gateway/wire sdk/go/transport",
	"gateway/httpapi":        "actors/entity actors/pb actors/policy actors/invoke gateway/wire gateway/auth gateway/ratelimit gateway/activity",
	"gateway/ratelimit":      "actors/entity actors/tenancy actors/policy",
	"gateway/session":        "actors/entity actors/tenancy actors/pb actors/policy gateway/wire gateway/auth gateway/ratelimit gateway/activity",
	"gateway/socket":         "actors/entity actors/pb gateway/wire gateway/ratelimit gateway/session gateway/socket/tlsloop",
	"gateway/socket/tlsloop": "",
	"gateway/wire":           "actors/entity actors/pb",

	// Only for tests: no package may import it.
	"internal/service/botapi/parsemode": "internal/links",
	"internal/service/easemob/payload":  "actors/entity actors/pb actors/conversation",

	"internal/claims/claimstest":   "internal/claims",
	"internal/datadir/datadirtest": "storage/cryptfs storage/keyring",

	"gateway/httpapi/httpapitest": "actors/entity actors/tenancy actors/feature actors/pb actors/policy gateway/auth gateway/httpapi gateway/ratelimit",
	"gateway/turnclient":          "actors/pb",

	"internal/claims":              "actors/policy",
	"internal/cli":                 anything,
	"internal/config":              anything,
	"internal/datadir":             anything,
	"internal/backup":              "storage storage/keyfile storage/keyring storage/objects internal/datadir",
	"internal/demo":                anything,
	"internal/doctor":              "actors/pb gateway/certs gateway/httpapi gateway/ratelimit gateway/turnclient",
	"internal/e2ee":                "actors/entity actors/pb gateway/client gateway/wire actors/mutant",
	"internal/export":              "actors/conversation actors/user actors/entity actors/pb gateway/wire internal/legal",
	"internal/legal":               "actors/entity actors/pb actors/policy",
	"internal/legal/processors":    "actors/pb gateway/ratelimit internal/legal",
	"internal/links":               "",
	"internal/livekit":             "internal/outbound",
	"internal/llm":                 "actors/entity storage/keyfile internal/outbound",
	"internal/llm/fake":            "actors/entity internal/llm",
	"internal/llm/moderation":      "actors/limiter actors/text internal/llm internal/outbound internal/legal/processors",
	"internal/media":               "actors/limiter",
	"internal/monitor":             "actors/entity storage/keyfile",
	"internal/outbound":            "actors/limiter",
	"internal/payment":             "",
	"internal/payment/fake":        "internal/payment",
	"internal/phone":               "geo",
	"internal/server":              anything,
	"internal/service/aiapi":       "actors/entity actors/pb internal/service/assistants gateway/httpapi internal/llm internal/legal/processors internal/llm/moderation",
	"internal/service/apps":        "actors/entity actors/feature/ actors/pb actors/policy actors/invoke actors/tenancy gateway/httpapi gateway/ratelimit gateway/wire internal/config internal/export internal/service/premium internal/workgroup",
	"internal/service/assistants":  "actors/entity actors/tenancy internal/outbound actors/pb actors/conversation actors/invoke internal/llm internal/legal/processors internal/llm/moderation internal/workgroup",
	"internal/service/botapi":      "actors/entity actors/tenancy actors/pb actors/policy actors/conversation actors/invoke gateway/httpapi gateway/ratelimit internal/outbound actors/trust internal/service/files internal/service/botapi/parsemode storage/objects actors/user actors/feature/ internal/workgroup internal/media",
	"internal/service/calendars":   "actors/entity actors/pb actors/conversation gateway/httpapi gateway/ratelimit",
	"internal/service/calls":       "actors/entity actors/pb actors/cluster actors/invoke gateway/httpapi internal/turnrelay internal/livekit internal/outbound storage/keyfile internal/workgroup",
	"internal/service/console":     "actors/entity actors/feature/ actors/tenancy actors/pb actors/policy actors/user actors/conversation actors/cluster storage internal/backup internal/legal gateway/httpapi internal/monitor internal/service/webhooks internal/service/signin actors/trust gateway/wire",
	"internal/service/review":      "actors/entity actors/pb actors/invoke actors/tenancy internal/llm/moderation internal/outbound internal/workgroup",
	"internal/service/easemob":     "actors/entity actors/tenancy actors/pb actors/policy actors/user actors/conversation gateway/auth gateway/httpapi gateway/ratelimit internal/service/files internal/service/signin internal/service/webhooks internal/service/easemob/payload",
	"internal/service/exports":     "actors/entity gateway/httpapi gateway/ratelimit gateway/wire",
	"internal/service/diagnostics": "actors/entity actors/pb actors/feature/ actors/invoke gateway/httpapi gateway/ratelimit internal/workgroup",
	"internal/service/files":       "actors/entity actors/feature/ actors/tenancy actors/pb actors/policy gateway/httpapi storage/keyfile gateway/ratelimit internal/media internal/outbound internal/legal/processors storage/objects internal/workgroup",
	"internal/service/holds":       "actors/entity actors/pb actors/invoke gateway/httpapi internal/service/files internal/workgroup",
	"internal/service/payments":    "actors/entity actors/pb actors/user actors/feature/ actors/invoke gateway/httpapi gateway/ratelimit internal/legal internal/legal/processors internal/outbound internal/payment internal/workgroup",
	"internal/service/mailbox":     "actors/entity actors/pb actors/invoke gateway/httpapi gateway/ratelimit",
	"internal/service/metering":    "actors/entity actors/pb actors/policy actors/invoke actors/tenancy",
	"internal/service/previews":    "actors/entity actors/pb actors/conversation actors/invoke gateway/httpapi gateway/ratelimit internal/outbound internal/service/files",
	"internal/service/premium":     "actors/entity actors/mutant actors/pb actors/policy actors/invoke actors/tenancy gateway/httpapi gateway/ratelimit internal/outbound internal/payment internal/workgroup",
	"internal/service/publicpages": "actors/entity actors/invoke actors/pb actors/conversation geo gateway/httpapi gateway/ratelimit internal/links internal/legal internal/legal/processors internal/service/files",
	"internal/service/push":        "actors/entity actors/tenancy actors/pb actors/policy actors/user actors/invoke storage/keyfile gateway/ratelimit internal/outbound internal/legal/processors internal/legal internal/workgroup",
	"internal/service/signin":      "actors/entity actors/tenancy actors/pb actors/policy actors/user actors/phonenumber actors/invoke gateway/auth gateway/ratelimit gateway/httpapi internal/outbound internal/workgroup internal/legal/processors actors/mutant",
	"internal/service/sponsored":   "actors/entity actors/pb actors/invoke gateway/httpapi gateway/ratelimit internal/workgroup",
	"internal/service/translate":   "actors/entity actors/tenancy gateway/auth internal/outbound actors/pb actors/conversation actors/invoke internal/service/files gateway/httpapi internal/media internal/llm internal/legal/processors internal/llm/moderation actors/mutant",
	"internal/service/webhooks":    "actors/entity actors/tenancy actors/pb gateway/wire actors/invoke internal/outbound internal/legal/processors internal/service/easemob/payload internal/workgroup",
	"internal/tracing":             "actors/entity actors/host",
	"internal/turnrelay":           "actors/limiter gateway/ratelimit",
	"internal/workgroup":           "",

	".":             "actors/entity internal/cli", // The package that the main of a server calls.
	"bench":         anything,
	"cmd":           ".",
	"docs":          "actors/entity actors/pb actors/policy sdk/proto sdk/typescript web",
	"docs/example":  ". actors/conversation actors/user actors/entity actors/pb actors/policy docs/example",
	"servers":       ". actors/conversation actors/user actors/entity actors/pb actors/policy servers", // Copies of the example.
	"loadtest":      anything,
	"test/e2eepeer": "actors/pb internal/e2ee",
	"web":           "",

	"sdk/conformance":  "",
	"sdk/go/transport": "",
	"sdk/proto":        "",
	"sdk/typescript":   "",
}

// e2eeClient is the only layer that may import the encryption libraries. The server never decrypts.
const e2eeClient = "internal/e2ee"

// pureMautrix matches the packages of mautrix that need no C library.
var pureMautrix = regexp.MustCompile(`^maunium.net/go/mautrix/(id|crypto/(goolm/.*|olm|signatures|canonicaljson))$`)

// levels orders the top-level folders. A package must not import one of a higher level.
var levels = map[string]int{"geo": 1, "storage": 1, "actors": 2, "gateway": 3, "loadtest": 4, "internal": 5, "cmd": 6}

// upwardImports lists the exceptions to that rule, by layer. Do not add to it.
var upwardImports = map[string]string{
	"actors/sim": "internal/export",
	"storage":    "actors/entity",
	"loadtest":   "internal/config internal/llm/fake",
}

// pure lists the layers whose results depend only on rows and calls.
var pure = []string{"geo", "actors/adselect", "actors/policy", "actors/entity", "actors/conversation", "actors/user", "actors/trust", "actors/text", "actors/phonenumber", "actors/feature", "actors/feature/", "docs/example", "servers"}

// impure lists what pure code must not import, including subpackages: the network, the disk,
// random numbers, and logs.
var impure = []string{"net", "os", "syscall", "log", "math/rand", "crypto/rand", "hash/maphash"}

// clock lists what pure code must not use from package time. The types and calculations are
// allowed: tx.Now() returns a time.Time.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick"}

// stateless lists the pure layers that keep no state between two Steps except in rows. A
// variable there would be shared by all entities and would not be stored.
var stateless = []string{"actors/conversation", "actors/user", "actors/text", "actors/phonenumber", "actors/feature", "actors/feature/", "docs/example", "servers"}

// constants lists the functions and types that may create a variable of a stateless layer.
// Their values never change.
var constants = []string{"entity.TableBy", "entity.OneRow", "entity.NewDerived", "policy.NewInt", "policy.NewDuration", "policy.NewBool", "policy.NewPurpose", "entity.Feature", "entity.KindRules", "[]entity.Feature", "entity.DefineError", "errors.New", "regexp.MustCompile"}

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
		if !s.isTest() && slices.Contains(pure, c.layer) {
			c.checkPurity()
		}
		if !s.isTest() && slices.Contains(stateless, c.layer) && !ast.IsGenerated(f) {
			c.checkVariables()
		}
		if !ast.IsGenerated(f) {
			c.checkLengths()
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
	if c.layer == "" {
		c.say(c.file.Package, "folder %s has no line in the import table", path.Dir(c.path))
		return
	}
	allowed := strings.Fields(imports[c.layer])
	if slices.Contains(allowed, "actors/entity") {
		allowed = append(allowed, "actors/limiter") // Any layer that serves callers has something to divide among them.
	}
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
		case ours && (pkg == "sdk/go" || pkg == "sdk/go/api"):
			c.say(i.Pos(), "%s would link a second set of API types; use gateway/client", pkg)
		case !ours || slices.Contains(strings.Fields(upwardImports[c.layer]), pkg):
		case level(c.layer) > 0 && level(pkg) > level(c.layer):
			c.say(i.Pos(), "%s may not import %s, which has a higher level", c.layer, pkg)
		case !slices.Contains(allowed, anything) && !slices.Contains(allowed, layer(pkg)):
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

func (c *checker) checkLengths() {
	if n := bytes.Count(c.text, []byte("\n")); n > maxFileLines {
		c.say(c.file.Package, "the file has %d lines, more than %d", n, maxFileLines)
	}
	ast.Inspect(c.file, func(n ast.Node) bool {
		name := "the function"
		switch n := n.(type) {
		case *ast.FuncDecl:
			name = n.Name.Name
		case *ast.FuncLit:
		default:
			return true
		}
		if got := c.lines(n) - c.tableLines(n); got > maxFunctionLines {
			c.say(n.Pos(), "%s has %d lines, more than %d", name, got, maxFunctionLines)
		}
		return true
	})
}

// lines returns the number of lines from the first token to the last, both included.
func (c *checker) lines(n ast.Node) int {
	return c.set.Position(n.End()).Line - c.set.Position(n.Pos()).Line + 1
}

// tableLines returns the number of lines inside the longest composite literal of a function.
// They are data, so one table per function is not counted. A function literal inside it is
// checked separately.
func (c *checker) tableLines(fn ast.Node) int {
	longest := 0
	ast.Inspect(fn, func(n ast.Node) bool {
		if _, ok := n.(*ast.CompositeLit); ok {
			longest = max(longest, c.lines(n)-2)
		}
		return true
	})
	return longest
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
var withModule = strings.NewReplacer(`"kith`, `"`+strings.TrimSuffix(module, "/"))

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
		{"gateways import downwards", "gateway/wire/x.go", doc + `import "kith/gateway/session"`, []string{"may not import gateway/session"}},
		{"another name for an import changes nothing", "gateway/wire/x.go", doc + `import wire "kith/actors/host"`, []string{"may not import actors/host"}},
		{"a folder without a layer", "util/x.go", doc, []string{"folder util has no line"}},
		{"no package may import package kith", "actors/host/x.go", doc + `import "kith"`, []string{"may not import ."}},
		{"no import points upwards", "loadtest/x.go", doc + `import "kith/internal/server"`, []string{"higher level"}},
		{"the server may import everything", "internal/server/x.go", doc + `import ("kith/actors/host"; "kith/storage")`, nil},
		{"the server has no encryption library", "internal/server/x.go", doc + `import "filippo.io/age"`, []string{"only internal/e2ee"}},
		{"the server has one set of types", "internal/cli/x.go", doc + `import "kith/sdk/go/api"`, []string{"second set"}},
		{"no libolm", "internal/e2ee/x.go", doc + `import "maunium.net/go/mautrix/crypto"`, []string{"libolm"}},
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
		{"no waiting", "actors/feature/x/x.go", doc + `import "time"; func f() { time.Sleep(1); <-time.After(1); time.NewTimer(1); time.Tick(1) }`,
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

		{"70 lines are a function", "storage/x.go", doc + "func f() {\n" + lines(68, "f()") + "}\n", nil},
		{"71 are too many", "storage/x.go", doc + "func f() {\n" + lines(69, "f()") + "}\n", []string{"f has 71 lines"}},
		{"in tests too", "storage/x_test.go", doc + "func f() {\n" + lines(69, "f()") + "}\n", []string{"f has 71 lines"}},
		{"a literal is a function", "storage/x.go", doc + "var f = func() {\n" + lines(69, "g()") + "}\n", []string{"the function has 71 lines"}},
		{"a table is data", "storage/x.go", doc + "func f() {\nt := []int{\n" + lines(600, "1,") + "}\n" + lines(60, "f(t)") + "}\n", nil},
		{"one table", "storage/x.go", doc + "func f() {\n" + strings.Repeat("_ = []int{\n"+lines(40, "1,")+"}\n", 2) + lines(30, "f()") + "}\n",
			[]string{"f has 76 lines"}},
		{"code in a table is code", "storage/x.go", doc + "var t = []func(){func() {\n" + lines(69, "g()") + "}}\n", []string{"the function has 71 lines"}},
		{"700 lines are a file", "storage/x.go", doc + lines(698, "// A line."), nil},
		{"701 are too many", "storage/x.go", doc + lines(699, "// A line."), []string{"the file has 701 lines"}},
		{"generated code may be long", "actors/pb/x.pb.go", "// Code generated by x. DO NOT EDIT.\n\n" + doc + lines(999, "// A line."), nil},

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
