package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

var (
	kernel    = module + "/actors/entity"
	policyPkg = module + "/actors/policy"

	// Methods with the gateway option have no Feature. The function named by serviceAnswer handles them,
	// with one branch per request type.
	serviceDir    = "internal/service/signin"
	serviceAnswer = "(*" + module + "/" + serviceDir + ".Service).Answer"

	// definitions is the key in codeIndex.parts under which calls to entity.Define are stored.
	definitions = "definitions"
	// commandHooks is the key for calls to entity.AfterCommands, which can apply to any command.
	commandHooks = "command hooks"
)

// codeIndex holds the type-checked Go code of all features.
type codeIndex struct {
	contract
	bodies map[types.Object]fragment // function bodies and package variable initializers
	keys   map[types.Object]string   // policy key names, by variable
	errors map[types.Object]string   // declared errors as "code reason: message", by variable
	parts  map[string][]fragment     // handlers and hooks, by the Go type of their request or event
}

// fragment is a syntax node with its package.
type fragment struct {
	node ast.Node
	pkg  *packages.Package
}

func (p fragment) inService() bool { return p.pkg.PkgPath == module+"/"+serviceDir }

// loadCode type-checks and indexes the feature packages, using the newly generated files in fresh as an
// overlay. It returns nil if there are no features. It tolerates compile errors, because handlers are
// written after their types are generated.
func loadCode(root string, c contract, fresh map[string][]byte) (*codeIndex, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	dirs, err := featureDirs(root)
	if err != nil || len(dirs) == 0 {
		return nil, err
	}
	config := &packages.Config{
		Mode:      packages.LoadAllSyntax,
		Dir:       root,
		Env:       append(os.Environ(), "CGO_ENABLED=0"),
		Overlay:   map[string][]byte{},
		ParseFile: parse,
	}
	for name, text := range fresh {
		if present, err := os.ReadFile(filepath.Join(root, name)); err != nil || !bytes.Equal(present, text) {
			config.Overlay[filepath.Join(root, name)] = text
		}
	}
	loaded, err := packages.Load(config, dirs...)
	if err != nil {
		return nil, fmt.Errorf("read the handlers: %w", err)
	}
	all := &codeIndex{c, map[types.Object]fragment{}, map[types.Object]string{}, map[types.Object]string{}, map[string][]fragment{}}
	for pkg := range packages.Postorder(loaded) {
		for _, file := range pkg.Syntax {
			if strings.HasPrefix(pkg.PkgPath, module+"/") && !ast.IsGenerated(file) {
				all.index(pkg, file)
			}
		}
	}
	return all, nil
}

// featureDirs returns the directories that contain handlers.
func featureDirs(root string) (dirs []string, err error) {
	files, err := find(root, ".go")
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") ||
			!strings.HasPrefix(name, "actors/feature/") && !customServer.MatchString(name) && path.Dir(name) != serviceDir {
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		if bytes.Contains(text, []byte(`"`+kernel+`"`)) {
			dirs = append(dirs, "./"+path.Dir(name))
		}
	}
	return dirs, err
}

// parse parses a Go file. It drops function bodies in libraries and generated code, because type-checking
// them would dominate the run time.
func parse(set *token.FileSet, name string, text []byte) (*ast.File, error) {
	file, err := parser.ParseFile(set, name, text, parser.ParseComments|parser.SkipObjectResolution)
	if file == nil || !strings.HasSuffix(name, generatedSuffix) && !isLibrary(name) {
		return file, err
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok {
			f.Body = nil
		}
	}
	return file, err
}

// ownFolder matches the paths of the code that handlers can call.
var ownFolder = regexp.MustCompile(`/(actors|gateway|internal/(service|legal|outbound)|docs/example|servers)/`)

func isLibrary(name string) bool {
	name = filepath.ToSlash(name)
	return !ownFolder.MatchString(name)
}

func (c *codeIndex) index(pkg *packages.Package, file *ast.File) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if f, ok := pkg.TypesInfo.Defs[n.Name].(*types.Func); ok && n.Body != nil {
				c.function(f, fragment{n.Body, pkg})
			}
		case *ast.ValueSpec:
			for i, value := range n.Values[:min(len(n.Values), len(n.Names))] {
				if v := pkg.TypesInfo.Defs[n.Names[i]]; v != nil && v.Parent() == pkg.Types.Scope() {
					c.variable(v, fragment{value, pkg})
				}
			}
		case *ast.CallExpr:
			c.part(pkg, n)
		}
		return true
	})
}

func (c *codeIndex) function(f *types.Func, body fragment) {
	// Skip kernel internals, whose errors are common to all methods, but index exported helpers such as
	// Paging.
	if !inKernel(body.pkg.PkgPath) || f.Exported() && f.Signature().Recv() == nil {
		c.bodies[f] = body
	}
	if f.FullName() != serviceAnswer {
		return
	}
	for request, m := range c.requests {
		if m.gateway {
			c.parts[request] = branch(body, request)
		}
	}
}

// branch returns the statements of the serviceAnswer function that run for the given request type.
func branch(body fragment, request string) (run []fragment) {
	is := func(e ast.Expr) bool { return goType(body.pkg.TypesInfo.TypeOf(e)) == request }
	for _, s := range body.node.(*ast.BlockStmt).List {
		switch s := s.(type) {
		case *ast.TypeSwitchStmt:
			for _, clause := range s.Body.List {
				if list := clause.(*ast.CaseClause).List; len(list) == 1 && is(list[0]) {
					return append(run, fragment{clause, body.pkg})
				}
			}
			continue
		case *ast.IfStmt:
			if init, ok := s.Init.(*ast.AssignStmt); ok {
				if test, ok := init.Rhs[0].(*ast.TypeAssertExpr); ok && is(test.Type) {
					return append(run, fragment{s, body.pkg})
				} else if ok {
					continue
				}
			}
		}
		run = append(run, fragment{s, body.pkg})
	}
	return nil // Another service handles this request.
}

func (c *codeIndex) variable(v types.Object, value fragment) {
	if call, ok := value.node.(*ast.CallExpr); ok && len(call.Args) > 0 {
		switch kernelCall(value.pkg.TypesInfo, call) {
		case "DefineError":
			c.errors[v] = errorText(value.pkg.TypesInfo, call.Args)
			return
		case "NewInt", "NewDuration", "NewBool":
			if name := value.pkg.TypesInfo.Types[call.Args[0]].Value; name != nil {
				c.keys[v] = constant.StringVal(name)
			}
			return
		}
	}
	c.bodies[v] = value
}

// errorText formats the arguments of entity.DefineError as "code reason: message". It returns "" if
// they are not constants.
func errorText(info *types.Info, args []ast.Expr) string {
	if len(args) != 3 || info.Types[args[1]].Value == nil || info.Types[args[2]].Value == nil {
		return ""
	}
	code := types.ExprString(args[0])
	code = strings.ToLower(wordStart.ReplaceAllString(code[strings.LastIndexByte(code, '.')+1:], "_$0"))
	return code + " " + constant.StringVal(info.Types[args[1]].Value) + ": " + constant.StringVal(info.Types[args[2]].Value)
}

// part indexes call if it registers a handler, a hook or a definition.
func (c *codeIndex) part(pkg *packages.Package, call *ast.CallExpr) {
	if goType(pkg.TypesInfo.TypeOf(call)) != kernel+".Part" || len(call.Args) == 0 {
		return
	}
	switch kernelCall(pkg.TypesInfo, call) {
	case "Command", "Query", "Before", "After":
		if f, ok := pkg.TypesInfo.TypeOf(call.Args[0]).(*types.Signature); ok && f.Params().Len() == 2 {
			on := goType(f.Params().At(1).Type())
			c.parts[on] = append(c.parts[on], fragment{call.Args[0], pkg})
		}
	case "AfterCommands":
		c.parts[commandHooks] = append(c.parts[commandHooks], fragment{call.Args[0], pkg})
	case "Define", "": // "" covers wrappers of Define, such as conversation.Content.
		c.parts[definitions] = append(c.parts[definitions], fragment{call, pkg})
	}
}

// inKernel reports whether pkg is the import path of package entity or policy.
func inKernel(pkg string) bool { return pkg == kernel || pkg == policyPkg }

// kernelCall returns the callee's name if it is in package entity or policy, and "" otherwise.
func kernelCall(info *types.Info, call *ast.CallExpr) string {
	if f := typeutil.Callee(info, call); f != nil && f.Pkg() != nil && inKernel(f.Pkg().Path()) {
		return f.Name()
	}
	return ""
}

// goType returns the fully qualified name of t, without a leading "*".
func goType(t types.Type) string {
	if t == nil {
		return ""
	}
	return strings.TrimPrefix(t.String(), "*")
}
