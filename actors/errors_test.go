package actors_test

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	errorParam = regexp.MustCompile(`\{[a-z_]+\}`)

	// Errors in userFacing directories need translations, unless only operators and backends see them.
	userFacing  = regexp.MustCompile(`^(actors|internal/service/(files|signin|translate))\b`)
	backendOnly = []string{"actors/cluster", "actors/feature/platform/backend", "actors/feature/platform/tenants", "actors/feature/platform/webhooks"}
)

// isBackendOnly reports whether dir is in backendOnly, or below one of its directories.
func isBackendOnly(dir string) bool {
	return slices.ContainsFunc(backendOnly, func(top string) bool { return strings.HasPrefix(dir+"/", top+"/") })
}

// A declaredError is a call of entity.DefineError.
type declaredError struct {
	dir, reason string
	params      []string // with their braces
}

func TestErrors_AreUsedAsDeclared(t *testing.T) {
	positions, files, declared := parseErrors(t)
	used := map[string]bool{}
	for name, file := range files {
		for _, use := range errorUses(path.Dir(name), file) {
			e, ok := declared[use.variable]
			used[use.variable] = true
			if ok && use.values != len(e.params) {
				t.Errorf("%s: %s gets %d values, want With and %v", positions.Position(use.at), e.reason, use.values, e.params)
			}
		}
	}
	for variable, e := range declared {
		if !used[variable] {
			t.Errorf("%s is never returned", variable)
		}
		if len(slices.Compact(slices.Sorted(slices.Values(e.params)))) != len(e.params) {
			t.Errorf("%s has two parameters with one name", variable)
		}
	}
}

func TestErrors_AreTranslated(t *testing.T) {
	_, _, declared := parseErrors(t)
	for name, data := range readTree(t, `\.json$`, "web/src/i18n/errors") {
		var texts map[string]string
		if err := json.Unmarshal(data, &texts); err != nil {
			t.Fatal(err)
		}
		for _, e := range declared {
			if texts[e.reason] == "" && userFacing.MatchString(e.dir) && !isBackendOnly(e.dir) {
				t.Errorf("%s lacks %s, declared in %s", name, e.reason, e.dir)
			}
			for _, param := range errorParam.FindAllString(texts[e.reason], -1) {
				if !slices.Contains(e.params, param) {
					t.Errorf("%s: %s uses %s, want only %v", name, e.reason, param, e.params)
				}
			}
			delete(texts, e.reason)
		}
		for reason := range texts {
			t.Errorf("%s translates %s, which is not declared", name, reason)
		}
	}
}

// An errorUse is a reference to a variable that may be a declared error.
type errorUse struct {
	variable string // "dir.name"
	values   int    // the number of arguments of With; zero without a call
	at       token.Pos
}

// errorUses returns the references in a file, except for declarations and comparisons.
func errorUses(dir string, file *ast.File) (uses []errorUse) {
	imports := map[string]string{}
	for _, spec := range file.Imports {
		imported := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module)
		if spec.Name != nil {
			imports[spec.Name.Name] = imported
		} else {
			imports[path.Base(imported)] = imported
		}
	}
	values := map[ast.Node]int{}
	ignored := map[ast.Node]bool{}
	ast.Inspect(file, func(n ast.Node) bool {
		if ignored[n] {
			return false
		}
		switch n := n.(type) {
		case *ast.ValueSpec:
			ignored[n.Names[0]] = true
		case *ast.CallExpr:
			if f, ok := n.Fun.(*ast.SelectorExpr); ok && f.Sel.Name == "With" {
				values[f.X] = len(n.Args)
			} else if ok && f.Sel.Name == "Is" {
				ignored[n.Args[len(n.Args)-1]] = true
			}
		case *ast.SelectorExpr:
			ignored[n.Sel] = true
			if pkg, ok := n.X.(*ast.Ident); ok {
				uses = append(uses, errorUse{imports[pkg.Name] + "." + n.Sel.Name, values[n], n.Pos()})
			}
		case *ast.Ident:
			uses = append(uses, errorUse{dir + "." + n.Name, values[n], n.Pos()})
		}
		return true
	})
	return uses
}

// parseErrors parses the server's hand-written code, and returns its declared errors by "dir.name".
func parseErrors(t *testing.T) (*token.FileSet, map[string]*ast.File, map[string]declaredError) {
	t.Helper()
	declaration := regexp.MustCompile(`(?m)^(?:var |\t)(\w+) += (?:entity\.)?DefineError\([\w.]+, "(\w+)",\s+(.*)`)
	positions := token.NewFileSet()
	files := map[string]*ast.File{}
	declared := map[string]declaredError{}
	for name, text := range readTree(t, `\.go$`, "actors", "docs", "gateway", "internal", "storage") {
		if strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".pb.go") {
			continue
		}
		file, err := parser.ParseFile(positions, name, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = file
		for _, m := range declaration.FindAllStringSubmatch(string(text), -1) {
			declared[path.Dir(name)+"."+m[1]] = declaredError{path.Dir(name), m[2], errorParam.FindAllString(m[3], -1)}
		}
	}
	if len(declared) < 500 {
		t.Fatalf("found %d declared errors, want hundreds", len(declared))
	}
	return positions, files, declared
}

// readTree returns the files under dirs whose paths match pattern, by their paths in the repository.
func readTree(t *testing.T, pattern string, dirs ...string) map[string][]byte {
	t.Helper()
	root := os.DirFS("..")
	wanted := regexp.MustCompile(pattern)
	files := map[string][]byte{}
	for _, dir := range dirs {
		err := fs.WalkDir(root, dir, func(name string, _ fs.DirEntry, err error) error {
			if err == nil && wanted.MatchString(name) {
				files[name], err = fs.ReadFile(root, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}
