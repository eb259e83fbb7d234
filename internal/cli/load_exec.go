package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
)

// LoadCmd delegates to kith-load (loadtest/command), which implements the load tests and their flags.
// A separate program keeps the load generator out of the server's build.
type LoadCmd struct {
	Args []string `arg:"" optional:"" help:"Command and flags to pass to kith-load."`
}

// Help returns the detailed help for `kith load`.
func (LoadCmd) Help() string {
	return `Examples:

  kith load --help
  kith load direct --spawn`
}

// Run replaces this process with kith-load, which then receives signals and sets the exit code.
func (c *LoadCmd) Run() error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("locate the kith executable: %w", err)
	}
	program, err := FindProgram("kith-load")
	if err != nil {
		return codedError{err, exitNoProgram}
	}
	err = syscall.Exec(program, append([]string{program, "--kith", self}, c.Args...), os.Environ())
	return codedError{fmt.Errorf("run %s: %w", program, err), exitNoProgram}
}

// completeLoad replaces this process with kith-load if the shell requested completions for `kith load`.
func completeLoad() {
	if regexp.MustCompile(`^\s*\S+\s+load\s`).MatchString(os.Getenv("COMP_LINE")) {
		_ = new(LoadCmd).Run() // Without kith-load, there is nothing to complete.
	}
}

// FindProgram returns the path of one of Kith's programs. It looks next to the running program, then in PATH.
func FindProgram(name string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("locate the running program: %w", err)
	}
	dir := filepath.Dir(self)
	for _, candidate := range []string{filepath.Join(dir, name), name} {
		if program, err := exec.LookPath(candidate); err == nil {
			return program, nil
		}
	}
	return "", fmt.Errorf("%s was not found in %s or in PATH; install it from the release, "+
		"with `go install` as you did kith, or run `make build` in the repository", name, dir)
}
