package devcluster

import "syscall"

// ownExecutable returns a path to the running program, which stays valid if the program is rebuilt.
func ownExecutable() string { return "/proc/self/exe" }

// childAttributes shields a child process from Ctrl-C, and kills it if this process dies.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
