// Command kith-compare implements `kith load compare`, which benchmarks Kith against other servers
// on Linux. See README.md.
//
// It is a separate module, so the server contains no code that only the comparison needs.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/alecthomas/kong"

	"kith.example/bench/peers/compare"
	"kith.example/bench/peers/servers"
	"kith.example/loadtest/exit"
)

type commandLine struct {
	Out     string   `placeholder:"NAME" help:"Also write NAME.md, NAME.json, NAME.svg and NAME-mix.svg."`
	Servers []string `placeholder:"KEY" help:"Servers to test: ${servers}. Default: all installed servers."`
	Loads   []string `placeholder:"KEY" help:"Workloads to run: mix, steady, direct-1, direct-8, group, idle."`
	Dir     string   `type:"existingdir" placeholder:"DIR" help:"Directory for the servers' data, on the disk under test. Default: the system's temporary directory."`
	Kith    string   `default:"kith" placeholder:"PROGRAM" help:"Kith binary to test. Default: the binary that started this command."`
	compare.Sizes
}

const description = `Run the same workloads against Kith and every other installed server, and report the median of several rounds.

Failures of other servers appear in the report, but only a Kith failure affects the exit code. See bench/peers/README.md for installation.

Examples:

  kith load compare --out compare
  kith load compare --servers kith,nats,echo --loads direct-8 --rounds 1`

func main() {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	cancel()
	if err != nil {
		fmt.Fprintln(os.Stderr, "kith load compare:", err)
		os.Exit(int(exit.Of(err)))
	}
}

func run(ctx context.Context, args []string, out, progress io.Writer) error {
	var c commandLine
	serverKey := func(k servers.Kind) string { return k.Key }
	parser := kong.Must(&c, kong.Name("kith load compare"), kong.Description(description), kong.Vars{"servers": keys(servers.All(""), serverKey)})
	if _, err := parser.Parse(args); err != nil {
		return exit.With(exit.Usage, err)
	}
	loads, err := c.Sizes.Loads()
	if err != nil {
		return err
	}
	loads, noLoad := choose("--loads", c.Loads, loads, func(l compare.Load) string { return l.Key })
	kinds, noServer := choose("--servers", c.Servers, servers.All(c.Kith), serverKey)
	if err := errors.Join(noLoad, noServer); err != nil {
		return err
	}
	const writable = 2                                                                   // for access(2)
	if err := syscall.Access(filepath.Dir(c.Out), writable); c.Out != "" && err != nil { // Fail before the long run.
		return exit.Errorf(exit.Result, "cannot write to %s: %w", filepath.Dir(c.Out), err)
	}
	comparison, err := compare.Run(ctx, kinds, loads, c.Dir, progress)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(out, "\n%s", comparison.Text())
	return errors.Join(comparison.Err(), exit.With(exit.Result, errors.Join(err, save(c.Out, comparison))))
}

// choose returns the items whose keys are in wanted, or all items if wanted is empty.
func choose[T any](flag string, wanted []string, all []T, key func(T) string) ([]T, error) {
	for _, w := range wanted {
		if !slices.ContainsFunc(all, func(t T) bool { return key(t) == w }) {
			return nil, exit.Errorf(exit.Usage, "%s: unknown value %q; expected one of %s", flag, w, keys(all, key))
		}
	}
	return slices.DeleteFunc(all, func(t T) bool { return len(wanted) > 0 && !slices.Contains(wanted, key(t)) }), nil
}

func keys[T any](all []T, key func(T) string) string {
	var list []string
	for _, t := range all {
		list = append(list, key(t))
	}
	return strings.Join(list, ", ")
}

func save(name string, c *compare.Comparison) error {
	if name == "" {
		return nil
	}
	text, err := json.MarshalIndent(c, "", "  ")
	if mix := c.MixSVG(); mix != nil {
		err = errors.Join(err, os.WriteFile(name+"-mix.svg", mix, 0o644))
	}
	return errors.Join(err, os.WriteFile(name+".json", append(text, '\n'), 0o644),
		os.WriteFile(name+".md", c.Markdown(), 0o644), os.WriteFile(name+".svg", c.SVG(), 0o644))
}
