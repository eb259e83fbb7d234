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

// effects lists a method's events, errors and limits for the API reference. Effects of method-specific
// code are found by static analysis. Effects of shared code are taken from the test scripts, because most
// of its statically reachable effects never occur for a given method. Sign-in methods have no scripts,
// so they list everything reachable within their service.
//
// Hand-written lists would be outdated, because other features add effects through hooks. The analysis
// ignores conditions, so a method can list an error that it never returns.
type effects struct {
	Events []string `json:"events,omitempty"` // emitted by the call itself
	Later  []string `json:"later,omitempty"`  // emitted by the call's tells
	// Refusals lists errors as "code reason: message". In a message, {key} stands for the value of a
	// policy key, and <name> for any other parameter.
	Refusals []string `json:"refusals,omitempty"`
	Limits   []string `json:"limits,omitempty"` // policy keys
}

const anyValue = "…"

var (
	errorParam = regexp.MustCompile(`\{[a-z_]+\}`)
	wordStart  = regexp.MustCompile(`\B[A-Z]`)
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

// add inserts the non-empty texts and returns s.
func (s set) add(texts ...string) set {
	for _, text := range texts {
		s[text] = true
	}
	delete(s, "")
	return s
}

// walker follows the code from a handler to every declaration that it references.
type walker struct {
	*codeIndex
	server string // custom server whose hooks are also followed, if any
	own    bool   // stay within the packages of the handler and its Before hooks
	seen   map[visit]bool

	emitted, refusals map[effectSite]bool
	limits            set
}

// A visit identifies a syntax node and the known argument values with which it was walked.
type visit struct {
	node      ast.Node
	arguments string
}

// values maps variables to the text that represents them in an error message.
type values map[types.Object]string

// effectSite is a source position that returns an error or emits an event.
type effectSite struct {
	text    string // the error text or event name
	at      token.Pos
	service bool // the site is in the sign-in service, which has no test scripts
}

func (c *codeIndex) walkFrom(request, server string, own bool) *walker {
	w := &walker{c, server, own, map[visit]bool{}, map[effectSite]bool{}, map[effectSite]bool{}, set{}}
	w.run(request)
	if !own {
		w.run(commandHooks)
	}
	return w
}

// effectsOf returns the effects of all methods in a server.
func (c *codeIndex) effectsOf(server string, shown map[string]effects) map[string]effects {
	walks := map[string]*walker{}
	users := map[effectSite]int{}
	for request, m := range c.requests {
		if m.offered {
			walks[request] = c.walkFrom(request, server, true)
			for _, sites := range []map[effectSite]bool{walks[request].emitted, walks[request].refusals} {
				for s := range sites {
					users[s]++
				}
			}
		}
	}
	all := map[string]effects{}
	for request, w := range walks {
		m := c.requests[request]
		refusals := texts(w.refusals, func(s effectSite) bool { return users[s] == 1 || s.service })
		reached := texts(c.walkFrom(request, server, false).refusals, func(effectSite) bool { return true }).sorted()
		for _, refusal := range shown[m.name].Refusals {
			refusals.add(matchErrorTemplate(refusal, reached))
		}
		for _, refusal := range reached {
			if !m.gateway && strings.HasPrefix(refusal, "exhausted") { // Expose it, so that the test in package docsite that forbids this code fails.
				refusals.add(refusal)
			}
		}
		for refusal := range refusals {
			for _, value := range placeholder.FindAllStringSubmatch(refusal, -1) {
				w.limits.add(value[1])
			}
		}
		e := effects{Refusals: refusals.sorted(), Limits: w.limits.sorted()}
		if !m.query {
			e.Events = texts(w.emitted, func(s effectSite) bool { return users[s] == 1 || m.gateway }).add(shown[m.name].Events...).sorted()
			e.Later = minus(set{}.add(shown[m.name].Later...).sorted(), e.Events)
		}
		all[m.name] = e
	}
	return all
}

func texts(sites map[effectSite]bool, counts func(effectSite) bool) set {
	all := set{}
	for s := range sites {
		if counts(s) {
			all.add(s.text)
		}
	}
	return all
}

// run follows the handler and the hooks of a request or an event.
func (w *walker) run(on string) {
	for _, p := range w.parts[on] {
		if s := serverOf(p.pkg.PkgPath); s == "" || s == w.server {
			w.follow(p, "", values{})
		}
	}
}

func (w *walker) follow(p fragment, arguments string, known values) {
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
			w.literal(p, goType(info.TypeOf(n)), n.Pos())
		case *ast.CallExpr:
			called[origin(typeutil.Callee(info, n))] = true
			return w.call(p, n, known)
		case *ast.Ident:
			if o := origin(info.Uses[n]); w.keys[o] != "" {
				w.limits[w.keys[o]] = true
			} else if text := w.errors[o]; text != "" && !errorParam.MatchString(text) {
				w.refusals[effectSite{text, n.Pos(), p.inService()}] = true
			} else if !called[o] {
				w.enter(p, w.bodies[o], "", values{})
			}
		}
		return true
	})
}

// enter follows a reference from one fragment to another. If w.own is set and the target is in another
// package, it only records the policy keys that the target uses directly.
func (w *walker) enter(from, to fragment, arguments string, known values) {
	if !w.own || to.node == nil || to.pkg == from.pkg {
		w.follow(to, arguments, known)
		return
	}
	for n := range ast.Preorder(to.node) {
		if name, ok := n.(*ast.Ident); ok && w.keys[to.pkg.TypesInfo.Uses[name]] != "" {
			w.limits[w.keys[to.pkg.TypesInfo.Uses[name]]] = true
		}
	}
}

// origin returns the generic declaration of an instantiated function, or o itself otherwise.
func origin(o types.Object) types.Object {
	if f, ok := o.(*types.Func); ok {
		return f.Origin()
	}
	return o
}

// assign records the values of newly declared variables, and forgets the values of reassigned variables.
func (w *walker) assign(info *types.Info, s *ast.AssignStmt, known values) {
	for i, left := range s.Lhs {
		if name, ok := left.(*ast.Ident); ok && s.Tok == token.DEFINE && len(s.Lhs) == len(s.Rhs) {
			known[info.ObjectOf(name)] = w.value(info, s.Rhs[i], known)
		} else if ok {
			delete(known, info.ObjectOf(name))
		}
	}
}

// literal handles a composite literal, assuming that a constructed event is emitted and a constructed
// request is sent. History events are an exception: they are also constructed for editing and display, so
// only an Emit call records them.
func (w *walker) literal(in fragment, name string, at token.Pos) {
	if e, ok := w.events[name]; ok && !e.history {
		w.emit(name, at)
	}
	waits := in.inService() // Services return the errors of the commands that they call.
	if m, ok := w.requests[name]; ok && (m.query && !w.own || waits) {
		w.run(name)
	}
}

func (w *walker) emit(name string, at token.Pos) {
	if e, ok := w.events[name]; ok {
		w.emitted[effectSite{text: e.name, at: at}] = true
		if !w.own {
			w.run(name)
		}
	}
}

// call walks into the callee, and reports whether the arguments should be walked as well.
func (w *walker) call(in fragment, call *ast.CallExpr, known values) bool {
	info := in.pkg.TypesInfo
	switch name := kernelCall(info, call); {
	case name == "CancelTimer":
		return false
	case name == "Defined":
		w.run(definitions)
	case name == "Reserve" && !w.own:
		w.run(goType(info.TypeOf(call.Args[0])))
	case name == "With":
		w.refusal(in, call, known)
	case strings.HasPrefix(name, "Emit") && len(call.Args) > 0:
		w.emit(goType(info.TypeOf(call.Args[0])), call.Pos())
	}
	callee := origin(typeutil.Callee(info, call))
	if f, ok := callee.(*types.Func); ok && f.FullName() == "errors.Is" {
		return false // Comparing with an error does not return it.
	}
	passed := values{}
	arguments := ""
	if f, ok := callee.(*types.Func); ok {
		for i, arg := range call.Args[:min(len(call.Args), f.Signature().Params().Len())] {
			value := w.value(info, arg, known)
			passed[f.Signature().Params().At(i)] = value
			arguments += value + "\n"
		}
	}
	w.enter(in, w.bodies[callee], arguments, passed)
	return true
}

// refusal records a call of entity.Error.With, with the parameter values that are known statically.
func (w *walker) refusal(in fragment, call *ast.CallExpr, known values) {
	info := in.pkg.TypesInfo
	args := call.Args
	text := ""
	for n := range ast.Preorder(call.Fun) {
		if name, ok := n.(*ast.Ident); ok {
			text += w.errors[info.Uses[name]]
		}
	}
	text = errorParam.ReplaceAllStringFunc(text, func(param string) string {
		value := anyValue
		if len(args) > 0 {
			value = w.value(info, args[0], known)
			args = args[1:]
		}
		if value == anyValue {
			return "<" + strings.Trim(param, "{}") + ">"
		}
		return value
	})
	w.refusals[effectSite{text, call.Pos(), in.inService()}] = true
}

// value returns the text that represents e in an error message: a constant, {key} for a policy key, or
// anyValue.
func (w *walker) value(info *types.Info, e ast.Expr, known values) string {
	if _, plain := info.TypeOf(e).(*types.Basic); !plain {
		return anyValue // The type may have its own String method.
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
