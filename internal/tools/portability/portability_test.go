// Package portability type-checks the server for operating systems that CI cannot run.
package portability

import (
	"os"
	"testing"

	"golang.org/x/tools/go/packages"
)

// The packages that require cgo are exempt. `make interop ONLY=macos` compiles them with a cross compiler.
func TestMacOS_ServerTypeChecks(t *testing.T) {
	needsCgo := map[string]bool{"github.com/uber/h3-go/v4": true, "kith.example/geo": true}
	roots, err := packages.Load(&packages.Config{
		Dir: "../../..", Mode: packages.LoadTypes | packages.NeedDeps | packages.NeedSyntax,
		Env: append(os.Environ(), "GOOS=darwin", "GOARCH=arm64", "CGO_ENABLED=0"),
	}, "./cmd/...")
	if err != nil {
		t.Fatal(err)
	}
	for p := range packages.Postorder(roots) {
		if len(p.Errors) > 0 && !needsCgo[p.PkgPath] {
			t.Errorf("%s: %v", p.PkgPath, p.Errors)
		}
	}
}
