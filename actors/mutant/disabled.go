//go:build !mutants

package mutant

// Enabled reports whether this build contains the mutants.
const Enabled = false

// A Switch activates at most one mutant. Without -tags mutants it has no state and activates none.
type Switch struct{}

// Activate returns a Switch that activates id. Without -tags mutants it panics unless id is None.
func Activate(id ID) Switch {
	if id != None {
		panic("mutant: this build has no mutants; use -tags mutants")
	}
	return Switch{}
}

// Is reports whether id is the active mutant.
func (Switch) Is(id ID) bool { return id == None }
