// Package exit defines the exit codes of `kith load`, and errors that carry them. Scripts rely on
// the numbers, so they never change.
package exit

import (
	"errors"
	"fmt"
)

// A Code says how a load has ended. 3 and 5 are left out: a server ends with them.
type Code int

// The codes. loadtest/README.md lists them for users.
const (
	Held    Code = 0   // all that was checked has held
	Wrong   Code = 1   // a message was lost, doubled or reordered, or another answer was wrong; also any error without a code
	Usage   Code = 2   // the scenario or the flags are invalid
	Refused Code = 4   // the server has refused a request of the load
	Machine Code = 6   // this machine cannot do it: too few descriptors or ports
	Missed  Code = 7   // the server was too slow for the objective, or for the rate
	Server  Code = 8   // the server has died, hangs, or cannot be reached
	Process Code = 9   // a load process has failed, cannot keep its schedule, or has another clock
	Result  Code = 10  // a result file cannot be read or written
	Stopped Code = 130 // somebody has interrupted the load; shells use this number for Ctrl-C
)

// codeError is an error with an exit code.
type codeError struct {
	error
	code Code
}

func (e codeError) Unwrap() error { return e.error }

// Errorf is fmt.Errorf for an error with a code.
func Errorf(code Code, format string, args ...any) error {
	return codeError{fmt.Errorf(format, args...), code}
}

// With gives an error a code, in place of any that it has. It returns nil for nil.
func With(code Code, err error) error {
	if err == nil {
		return nil
	}
	return codeError{err, code}
}

// Of returns the code of an error. Of joined errors, the first one with a code decides.
func Of(err error) Code {
	if err == nil {
		return Held
	}
	if e, ok := errors.AsType[codeError](err); ok {
		return e.code
	}
	return Wrong
}
