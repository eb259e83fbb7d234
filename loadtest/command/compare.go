package command

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"kith.example/loadtest/exit"
)

// LoadCompareCmd delegates to kith-compare (bench/peers), which implements the comparison and its flags.
type LoadCompareCmd struct {
	Flags []string `arg:"" optional:"" help:"Flags to pass to kith-compare."`
}

// Help returns the detailed help for `kith load compare`.
func (LoadCompareCmd) Help() string {
	return `Examples:

  kith load compare --out compare
  kith load compare --servers kith,nats,echo --loads direct-8 --rounds 1`
}

// Run replaces this process with kith-compare, which then receives signals and sets the exit code.
func (c *LoadCompareCmd) Run() error {
	kith, err := kithProgram()
	if err != nil {
		return fmt.Errorf("locate the kith executable: %w", err)
	}
	program, err := exec.LookPath(filepath.Join(filepath.Dir(kith), "kith-compare"))
	if err != nil {
		return exit.Errorf(exit.Machine, "kith-compare was not found in %s; run `make compare` in the repository to build and run it", filepath.Dir(kith))
	}
	err = syscall.Exec(program, append([]string{program, "--kith", kith}, c.Flags...), os.Environ())
	return exit.Errorf(exit.Machine, "run %s: %w", program, err)
}
