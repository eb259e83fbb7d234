package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"kith/loadtest/exit"
)

// LoadCompareCmd hands over to the program of bench/peers, which knows the other servers and has all flags.
type LoadCompareCmd struct {
	Flags []string `arg:"" optional:"" help:"The flags of kith-compare."`
}

// Help is what `kith load compare --help` says below its first line.
func (LoadCompareCmd) Help() string {
	return `Examples:

  kith load compare --out compare
  kith load compare --servers kith,nats,echo --loads direct-8 --rounds 1`
}

// Run replaces this process, so that signals and the exit code are those of the comparison.
func (c *LoadCompareCmd) Run() error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}
	program, err := exec.LookPath(filepath.Join(filepath.Dir(self), "kith-compare"))
	if err != nil {
		return exit.Errorf(exit.Machine, "a comparison needs the program kith-compare in %s; `make compare` in the repository builds and runs it", filepath.Dir(self))
	}
	err = syscall.Exec(program, append([]string{program, "--kith", self}, c.Flags...), os.Environ())
	return exit.Errorf(exit.Machine, "run %s: %w", program, err)
}
