package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/alecthomas/kong"
	"golang.org/x/sync/errgroup"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

const (
	// envBarrier is set for a load generator that inherits its end of a loadtest.Barrier as barrierFD.
	envBarrier = "KITH_LOAD_BARRIER"
	// barrierFD is the descriptor of the first file in exec.Cmd.ExtraFiles.
	barrierFD = 3
)

var (
	// abWorkloads lists the workloads that wait at Plan.Barrier.
	abWorkloads = []string{"churn", "connect", "day", "direct", "group", "phones", "push", "storm"}
	// abRejectedFlags would make the two load generators share a server or a file, or skip the barrier.
	abRejectedFlags = []string{"addr", "internal", "json", "csv", "html", "profile", "processes", "worker"}
)

// LoadABCmd compares two server binaries under the same conditions.
type LoadABCmd struct {
	Runs      int  `default:"2" help:"Number of runs. The start order alternates, so prefer an even number."`
	NoControl bool `help:"Skip the control runs of BEFORE against itself, which take half of the time."`

	Before   string   `arg:"" type:"existingfile" help:"Baseline kith binary."`
	After    string   `arg:"" type:"existingfile" help:"The kith binary to compare with the baseline."`
	Workload []string `arg:"" help:"Workload and its flags, after --. --spawn is implied."`
}

// Help returns the detailed help for `kith load ab`.
func (LoadABCmd) Help() string {
	return `Examples:

  kith load ab old/kith bin/kith -- day --rate 300 --duration 30s
  kith load ab old/kith bin/kith --runs 4 --no-control -- push

Both servers are measured during the same seconds, so other activity on the machine affects them equally. Choose
a load that needs less than half of the machine. The exit code is 0 regardless of which binary is better.`
}

// Run implements `kith load ab`.
func (c *LoadABCmd) Run() error {
	args, err := c.workloadArgs()
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("locate the running program: %w", err)
	}
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	ab, err := c.compare(ctx, append([]string{self}, args...), os.Stderr)
	if ctx.Err() != nil {
		return exit.Errorf(exit.Stopped, "the comparison was interrupted")
	}
	if err != nil {
		return err
	}
	return ab.WriteTable(os.Stdout, useColor(os.Stdout))
}

// workloadArgs validates the flags and returns the arguments of each load generator.
func (c *LoadABCmd) workloadArgs() ([]string, error) {
	if c.Runs < 1 {
		return nil, usage("--runs must be at least 1")
	}
	if !slices.Contains(abWorkloads, c.Workload[0]) {
		return nil, usage(fmt.Sprintf("unsupported workload %q; use one of %s", c.Workload[0], strings.Join(abWorkloads, ", ")))
	}
	parsed, err := kong.Must(&LoadCmd{}, kong.Name("kith load")).Parse(c.Workload)
	if err != nil {
		return nil, usage(fmt.Sprintf("%v; see kith load %s --help", err, c.Workload[0]))
	}
	for _, given := range parsed.Path {
		if given.Flag != nil && slices.Contains(abRejectedFlags, given.Flag.Name) {
			return nil, usage(fmt.Sprintf("--%s cannot be used with kith load ab", given.Flag.Name))
		}
	}
	args := append(slices.Clone(c.Workload), "--no-progress")
	if flagOf(parsed.Selected(), "spawn") != nil {
		args = append(args, "--spawn")
	}
	return args, nil
}

// compare alternates runs and control runs. generator is the command line of a load generator.
func (c *LoadABCmd) compare(ctx context.Context, generator []string, progress io.Writer) (*result.AB, error) {
	ab := &result.AB{}
	for run := range c.Runs {
		fmt.Fprintf(progress, "run %d of %d\n", run+1, c.Runs)
		diff, err := runPair(ctx, generator, [2]string{c.Before, c.After}, run%2)
		if err != nil {
			return nil, err
		}
		ab.Runs = append(ab.Runs, diff)
		if c.NoControl {
			continue
		}
		fmt.Fprintf(progress, "control run %d of %d\n", run+1, c.Runs)
		if diff, err = runPair(ctx, generator, [2]string{c.Before, c.Before}, run%2); err != nil {
			return nil, err
		}
		ab.Controls = append(ab.Controls, diff)
	}
	return ab, nil
}

// runPair measures two servers at the same time. It starts servers[first] first, and stops both if either fails.
func runPair(ctx context.Context, generator []string, servers [2]string, first int) (_ *result.Diff, err error) {
	dir, err := os.MkdirTemp("", "kith-load-ab-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	order := []int{first, 1 - first}
	copies := [2]string{filepath.Join(dir, "kith-a"), filepath.Join(dir, "kith-b")}
	for _, i := range order {
		if err := copyProgram(copies[i], servers[i]); err != nil {
			return nil, exit.Errorf(exit.Machine, "copy the server: %w", err)
		}
	}
	barrier, err := socketPair()
	if err != nil {
		return nil, exit.Errorf(exit.Machine, "create the barrier: %w", err)
	}
	var results [2]*result.Result
	group, ctx := errgroup.WithContext(ctx)
	for _, i := range order {
		file := copies[i] + ".json"
		cmd := exec.CommandContext(ctx, generator[0], slices.Concat(generator[1:], []string{"--json", file})...)
		cmd.Env = append(os.Environ(), envServer+"="+copies[i], envBarrier+"=1")
		cmd.ExtraFiles = []*os.File{barrier[i]}
		cmd.Stderr = os.Stderr
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // Let it stop its server.
		startErr := cmd.Start()
		_ = barrier[i].Close() // The child has its own descriptor.
		group.Go(func() (err error) {
			if startErr != nil {
				return exit.Errorf(exit.Process, "start a load generator: %w", startErr)
			}
			if err := cmd.Wait(); err != nil {
				return exit.Errorf(failureCode(cmd.ProcessState), "the run against %s failed: %w", servers[i], err)
			}
			results[i], err = result.Read(file)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return result.Compare(servers[0], results[0], servers[1], results[1]), nil
}

// copyProgram writes a new copy of an executable. Otherwise, identical binaries differ by 4 to 5% in CPU time,
// depending on how they entered the page cache. It avoids io.Copy, which may clone the file.
func copyProgram(to, from string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o700)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close()) // Sync now, so that writeback cannot disturb the measurement.
}

// socketPair returns two connected sockets that child processes do not inherit by default.
func socketPair() (ends [2]*os.File, err error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return ends, err
	}
	for i, fd := range fds {
		syscall.CloseOnExec(fd)
		ends[i] = os.NewFile(uintptr(fd), "barrier")
	}
	return ends, nil
}

// failureCode returns the exit code of a failed load generator, or exit.Process if it was killed.
func failureCode(state *os.ProcessState) exit.Code {
	if code := state.ExitCode(); code > 0 {
		return exit.Code(code)
	}
	return exit.Process
}

// inheritedBarrier returns the barrier from `kith load ab`, or nil if that command did not start this process.
func inheritedBarrier() (*loadtest.Barrier, error) {
	if takeEnv(envBarrier) == "" {
		return nil, nil
	}
	file := os.NewFile(barrierFD, "barrier")
	conn, err := net.FileConn(file)
	if err != nil {
		return nil, exit.Errorf(exit.Process, "open the barrier: %w", err)
	}
	return &loadtest.Barrier{Conn: conn}, file.Close()
}
