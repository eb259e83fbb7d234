package devcluster

import (
	"os"
	"syscall"
)

// ownExecutable returns a path to the running program.
func ownExecutable() string { return os.Args[0] }

// childAttributes shields a child process from Ctrl-C.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
