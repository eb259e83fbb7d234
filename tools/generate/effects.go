package main

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"
)

// effects are what the code of a method can reach, whatever its conditions are. So they may have
// more than ever happens. A test of package docs checks that they have all that the scripts show.
type effects struct {
	Events []string `json:"events,omitempty"` // of the call itself
	Later  []string `json:"later,omitempty"`  // of its tells, and of its own feature's timers
	// "code: sentence". In a sentence, {key} is the value of a policy key and … is any other value.
	Refusals []string `json:"refusals,omitempty"`
	Limits   []string `json:"limits,omitempty"` // policy keys
}

const anyValue = "…"

var (
	verb      = regexp.MustCompile(`%[-+#.0-9]*[a-zA-Z]`)
	wordStart = regexp.MustCompile(`\B[A-Z]`)
)

func (e effects) without(o effects) effects {
	return effects{minus(e.Events, o.Events), minus(e.Later, o.Later), minus(e.Refusals, o.Refusals), minus(e.Limits, o.Limits)}
}

func minus(all, some []string) (rest []string) {
	for _, s := range all {
		if !slices.Contains(some, s) {
			rest = append(rest, s)
		}
	}
	return rest
}

type set map[string]bool

func (s set) sorted() []string { return slices.Sorted(maps.Keys(s)) }

// A walk follows the code from a handler to everything that it names.
type walk struct {
	*code
	server string      // whose hooks count, besides Kith's
	home   *types.Info // the package of the method's handler
	tells  bool        // it follows commands to other entities
	seen   map[visit]bool

	emitted, refusals, limits set
}

// A visit is a piece of code with the known values of its parameters.
type visit struct {
	node      ast.Node
	arguments string
}

// values has what variables stand for in a sentence.
type values map[types.Object]string

func (c *code) effectsOf(request, server string) effects {
	from := func(tells bool) *walk {
		w := &walk{c, server, c.homes[request], tells, map[visit]bool{}, set{}, set{}, set{}}
		w.run(request)
		return w
	}
	now := from(false)
	e := effects{Refusals: now.refusals.sorted(), Limits: now.limits.sorted()}
	if !c.requests[request].query {
		e.Events = now.emitted.sorted()
		e.Later = minus(from(true).emitted.sorted(), e.Events)
	}
	return e
}

// run follows the handler and the hooks of a request or an event.
func (w *walk) run(on string) {
	for _, p := range w.parts[on] {
		if s := serverOf(p.pkg.PkgPath); s == "" || s == w.server {
			w.follow(p, "", values{})
		}
	}
}

func (w *walk) follow(p piece, arguments string, known values) {
	if p.node == nil || w.seen[visit{p.node, arguments}] {
		return
	}
	w.seen[visit{p.node, arguments}] = true
	info := p.pkg.TypesInfo
	called := map[types.Object]bool{}
	ast.Inspect(p.node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			w.assign(info, n, known)
		case *ast.IncDecStmt:
			if name, ok := n.X.(*ast.Ident); ok {
				delete(known, info.ObjectOf(name))
			}
		case *ast.CompositeLit:
			w.literal(p, goType(info.TypeOf(n)))
		case *ast.CallExpr:
			called[origin(typeutil.Callee(info, n))] = true
			return w.call(info, n, known)
		case *ast.Ident:
			if o := origin(info.Uses[n]); w.keys[o] != "" {
				w.limits[w.keys[o]] = true
			} else if !called[o] {
				w.follow(w.bodies[o], "", values{})
			}
		}
		return true
	})
}

// origin returns the declared function for an instance of a generic one.
func origin(o types.Object) types.Object {
	if f, ok := o.(*types.Func); ok {
		return f.Origin()
	}
	return o
}

// assign notes the value of a new variable, and forgets that of one that changes.
func (w *walk) assign(info *types.Info, s *ast.AssignStmt, known values) {
	for i, left := range s.Lhs {
		if name, ok := left.(*ast.Ident); ok && s.Tok == token.DEFINE && len(s.Lhs) == len(s.Rhs) {
			known[info.ObjectOf(name)] = w.value(info, s.Rhs[i], known)
		} else if ok {
			delete(known, info.ObjectOf(name))
		}
	}
}

// literal assumes that code makes an event to emit it, and a request to send it. Messages are also
// made to rewrite or to show them, so they count only where they are emitted.
func (w *walk) literal(in piece, name string) {
	if e, ok := w.events[name]; ok && !e.history {
		w.emit(name)
	}
	waits := in.pkg.PkgPath == module+"/"+deskDir // The gateway passes on what its commands refuse.
	if m, ok := w.requests[name]; ok && (m.query || w.tells || waits) {
		w.run(name)
	}
}

func (w *walk) emit(name string) {
	if e, ok := w.events[name]; ok {
		w.emitted[e.name] = true
		w.run(name)
	}
}

// call follows a call, and reports whether its arguments count.
func (w *walk) call(info *types.Info, call *ast.CallExpr, known values) bool {
	switch name := kernelCall(info, call); {
	case name == "CancelTold":
		return false
	case (name == "TellAt" || name == "WaitUntil") && w.tells && info != w.home:
		return false // Otherwise each sign-in would lead to the deletion of an idle account.
	case name == "Defined":
		w.run(definitions)
	case name == "Errorf" && len(call.Args) >= 2:
		w.refusal(info, call.Args, known)
	case strings.HasPrefix(name, "Emit") && len(call.Args) > 0:
		w.emit(goType(info.TypeOf(call.Args[0])))
	}
	callee := origin(typeutil.Callee(info, call))
	passed, arguments := values{}, ""
	if f, ok := callee.(*types.Func); ok {
		for i, arg := range call.Args[:min(len(call.Args), f.Signature().Params().Len())] {
			value := w.value(info, arg, known)
			passed[f.Signature().Params().At(i)] = value
			arguments += value + "\n"
		}
	}
	w.follow(w.bodies[callee], arguments, passed)
	return true
}

func (w *walk) refusal(info *types.Info, args []ast.Expr, known values) {
	if info.Types[args[0]].Value == nil {
		return // It passes on the code of another refusal.
	}
	name := types.ExprString(args[0])
	name = strings.ToLower(wordStart.ReplaceAllString(name[strings.LastIndexByte(name, '.')+1:], "_$0"))
	next := 1
	w.refusals[name+": "+verb.ReplaceAllStringFunc(w.value(info, args[1], known), func(verb string) string {
		if next++; next >= len(args) || verb != "%s" && verb != "%d" {
			return anyValue
		}
		return w.value(info, args[next], known)
	})] = true
}

// value returns what a sentence says in the place of an expression.
func (w *walk) value(info *types.Info, e ast.Expr, known values) string {
	if _, plain := info.TypeOf(e).(*types.Basic); !plain {
		return anyValue // Its String method decides.
	}
	if v := info.Types[e].Value; v != nil {
		return fmt.Sprint(constant.Val(v))
	}
	if name, ok := e.(*ast.Ident); ok && known[info.Uses[name]] != "" {
		return known[info.Uses[name]]
	}
	if call, ok := e.(*ast.CallExpr); ok && kernelCall(info, call) == "Of" {
		for n := range ast.Preorder(call.Fun) {
			if name, ok := n.(*ast.Ident); ok && w.keys[info.Uses[name]] != "" {
				return "{" + w.keys[info.Uses[name]] + "}"
			}
		}
	}
	return anyValue
}
