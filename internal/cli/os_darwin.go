package cli

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const getTermios, setTermios = unix.TIOCGETA, unix.TIOCSETA

// ownExecutable returns a path to the running program.
func ownExecutable() string { return os.Args[0] }

// childAttributes shields a child process from Ctrl-C.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
