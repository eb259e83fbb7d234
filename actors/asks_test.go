package actors_test

import (
	"go/ast"
	"strings"
	"testing"
)

// checkAsks reports calls of entity.Ask and entity.AskAll whose errors are discarded.
func (c *checker) checkAsks() {
	check := func(lastResult, call ast.Expr) {
		if name, ok := lastResult.(*ast.Ident); (lastResult == nil || ok && name.Name == "_") && c.isAsk(call) {
			c.say(call.Pos(), "the error of an ask is discarded; handle it, or use entity.AskOptional")
		}
	}
	ast.Inspect(c.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ExprStmt:
			check(nil, n.X)
		case *ast.AssignStmt:
			check(n.Lhs[len(n.Lhs)-1], n.Rhs[len(n.Rhs)-1])
		case *ast.ValueSpec:
			if len(n.Values) > 0 {
				check(n.Names[len(n.Names)-1], n.Values[len(n.Values)-1])
			}
		}
		return true
	})
}

// isAsk reports whether e calls entity.Ask or entity.AskAll. Both need an explicit type argument.
func (c *checker) isAsk(e ast.Expr) bool {
	call, ok := ast.Unparen(e).(*ast.CallExpr)
	if !ok {
		return false
	}
	text := c.text[c.set.Position(call.Pos()).Offset:c.set.Position(call.Lparen).Offset]
	function, _, generic := strings.Cut(string(text), "[")
	return generic && (strings.HasSuffix(function, ".Ask") || strings.HasSuffix(function, ".AskAll"))
}

func TestArchitecture_ForbidsDiscardedAskErrors(t *testing.T) {
	for statement, want := range map[string]int{
		"r, _ := entity.Ask[*R](v, q)":              1,
		"x.r, _ = kernel.Ask[*R](v, q)":             1,
		"var r, _ = entity.Ask[*R](v, q)":           1,
		"if r, _ := entity.Ask[*R](v, q); r.Yes {}": 1,
		"entity.Ask[*R](v, q)":                      1,
		"entity.AskAll[*R, *Q](v, all)":             1,
		"_ = entity.AskAll[*R](v, all)":             1,
		"_, err := entity.Ask[*R](v, q)":            0,
		"r := entity.AskOptional[*R](v, q)":         0,
		"r, _ := prompt.Ask(q)":                     0,
	} {
		got := check([]source{{path: "actors/user/x.go", text: []byte("// Package p.\npackage p\nfunc f() { " + statement + " }")}})
		if len(got) != want {
			t.Errorf("%s: faults = %q, want %d", statement, got, want)
		}
	}
}
