// Package mutant activates the deliberate bugs that the tests must detect (mutation testing).
//
// The product does not contain them. Each mutant is a patch that adds one condition to the real code, at
// the place where the mistake could be made:
//
//   - if !row.Closed {
//   - if !row.Closed && !tx.Mutant("file-kept") {
//
// A test build applies all patches at once with go test -overlay, and each test activates the one that
// it needs:
//
//	make unit MUTANTS=1 PKG=./test/features ONLY=TestMutants/file-kept
//
// To add a mutant, write its file as package patches describes, and store the seed that detects it:
//
//	make seeds
package mutant

import (
	"fmt"
	"os"
	"sync/atomic"
)

// Enabled reports whether this build contains the mutants. A patch sets it.
const Enabled = false

// ID is the name of a mutant.
type ID string

// None selects the correct code.
const None ID = ""

// processWide is active in every Switch. It lets `make cluster-faults` select a mutant in a real server.
var processWide = ID(os.Getenv("TEST_KITH_MUTANT"))

// A Switch holds at most one active mutant, so that parallel tests can each use their own. A patch embeds
// one in entity.Registry, entity.Memory, raft.Log and e2ee.Config. It is safe for concurrent use.
type Switch struct{ active atomic.Pointer[ID] }

// Activate activates id in target, which points to a type that embeds a Switch. It does nothing for None,
// and otherwise panics if the build has no mutants.
func Activate(target any, id ID) {
	if id == None {
		return
	}
	s, ok := target.(interface{ activate(ID) })
	if !ok {
		panic(fmt.Sprintf("mutant: %T has no Switch for %s; run with make unit MUTANTS=1", target, id))
	}
	s.activate(id)
}

func (s *Switch) activate(id ID) { s.active.Store(&id) }

// Mutant reports whether id is the active mutant.
func (s *Switch) Mutant(id ID) bool { return s.ActiveMutant() == id }

// ActiveMutant returns the active mutant, or None.
func (s *Switch) ActiveMutant() ID {
	if id := s.active.Load(); id != nil {
		return *id
	}
	return processWide
}
