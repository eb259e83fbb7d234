// Package exit defines the exit codes of `kith load`, and errors that carry them. Scripts rely on
// the numbers, so they never change.
package exit

import (
	"errors"
	"fmt"
)

// A Code is an exit code of `kith load`. Codes 3 and 5 are reserved for the server.
type Code int

// Exit codes, as documented in loadtest/README.md.
const (
	Held    Code = 0   // all checks passed
	Wrong   Code = 1   // a correctness check failed; also the default for errors without a code
	Usage   Code = 2   // the scenario or the flags are invalid
	Refused Code = 4   // the server rejected a request
	Machine Code = 6   // too few file descriptors or ports
	Missed  Code = 7   // the server missed the SLO or the target rate
	Server  Code = 8   // the server is down, unresponsive or unreachable
	Process Code = 9   // a load process failed, fell behind schedule or has clock skew
	Result  Code = 10  // a result file cannot be read or written
	Stopped Code = 130 // interrupted; the shell convention for Ctrl-C
)

// codeError is an error with an exit code.
type codeError struct {
	error
	code Code
}

func (e codeError) Unwrap() error { return e.error }

// Errorf is like fmt.Errorf, but attaches an exit code.
func Errorf(code Code, format string, args ...any) error {
	return codeError{fmt.Errorf(format, args...), code}
}

// With attaches code to err, overriding any existing code. It returns nil if err is nil.
func With(code Code, err error) error {
	if err == nil {
		return nil
	}
	return codeError{err, code}
}

// Of returns the first exit code in err's tree. It returns Held for nil, and Wrong if there is no code.
func Of(err error) Code {
	if err == nil {
		return Held
	}
	if e, ok := errors.AsType[codeError](err); ok {
		return e.code
	}
	return Wrong
}
