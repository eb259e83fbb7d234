//go:build mutants

package mutant

// Enabled reports whether this build contains the mutants.
const Enabled = true

// A Switch activates at most one mutant. The zero value activates none.
type Switch struct{ active ID }

// Activate returns a Switch that activates id.
func Activate(id ID) Switch { return Switch{id} }

// Is reports whether id is the active mutant.
func (s Switch) Is(id ID) bool { return s.active == id }
