package cli

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/alecthomas/kong"

	"kith/loadtest/exit"
	"kith/loadtest/result"
	"kith/loadtest/scenarios"
)

// scenarioArgs name a scenario, and flags of its load.
type scenarioArgs struct {
	Scenario string   `arg:"" help:"A file, or the name of a built-in scenario."`
	Flags    []string `arg:"" optional:"" passthrough:"" help:"Flags of its load, such as --spawn. They win over the file."`
}

// LoadRunCmd runs a scenario.
type LoadRunCmd struct{ scenarioArgs }

// Help is what `kith load run --help` says below its first line.
func (LoadRunCmd) Help() string {
	return `Examples:

  kith load run storm --spawn
  kith load run mine.toml --addr 10.0.0.1:8000 --duration 5m --json mine.json

kith load scenarios lists those that are built in, and kith load scenarios direct explains a file line by line.`
}

// Run measures.
func (c *LoadRunCmd) Run() error { return c.run(nil) }

// run runs the scenario's load, or something else with its plan.
func (c scenarioArgs) run(instead runner) error {
	s, err := scenarios.Read(c.Scenario)
	if err != nil {
		return err
	}
	parser := kong.Must(&LoadCmd{}, kong.Name("kith load"))
	args, err := scenarioFlags(parser, s, c.Flags)
	if err != nil {
		return exit.Errorf(exit.Usage, "scenario %s: %w", s.Name, err)
	}
	parsed, err := parser.Parse(args)
	if err != nil {
		return usage(fmt.Sprintf("%v; see kith load %s --help", err, s.Load))
	}
	flags := reportingOf(parsed.Selected())
	flags.instead, flags.flags = instead, append(flags.flags, result.Setting{Name: "scenario", Value: s.Name})
	if err = parsed.Run(); ExitCode(err) == exitUsage {
		return fmt.Errorf("scenario %s: %w", s.Name, err)
	}
	return err
}

// reportingOf returns the flags of a command for its report, or nil if it is no load.
func reportingOf(command *kong.Node) *reportFlags {
	if load, ok := command.Target.Addr().Interface().(interface{ reporting() *reportFlags }); ok {
		return load.reporting()
	}
	return nil
}

// scenarioFlags returns the command line of a scenario, with more flags at its end.
func scenarioFlags(parser *kong.Kong, s *scenarios.Scenario, more []string) (args []string, _ error) {
	loads := map[string]*kong.Node{}
	for _, command := range parser.Model.Children {
		if !command.Hidden && reportingOf(command) != nil {
			loads[command.Name] = command
		}
	}
	load := loads[s.Load]
	if load == nil {
		return nil, fmt.Errorf("there is no load %q; there are %s", s.Load, strings.Join(slices.Sorted(maps.Keys(loads)), ", "))
	}
	args = []string{s.Load}
	for _, key := range slices.Sorted(maps.Keys(s.Values)) {
		if err := checkKey(load, key); err != nil {
			return nil, err
		}
		arg := "--" + key + "=" + s.Values[key]
		if traced, err := kong.Trace(parser, []string{s.Load, arg}); err != nil || traced.Error != nil {
			return nil, fmt.Errorf("%s cannot be %q: %s", key, s.Values[key], flagOf(load, key).Help)
		}
		args = append(args, arg)
	}
	if flagOf(load, "spawn") == nil { // It always starts its server. So one command line runs every scenario.
		more = slices.DeleteFunc(slices.Clone(more), func(arg string) bool { return arg == "--spawn" })
	}
	return append(args, more...), nil
}

func flagOf(command *kong.Node, name string) *kong.Flag {
	if i := slices.IndexFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == name }); i >= 0 {
		return command.Flags[i]
	}
	return nil
}

// checkKey returns an error unless a scenario for a load may have a key.
func checkKey(load *kong.Node, key string) error {
	var keys []string
	for _, f := range load.Flags {
		if describesLoad(f) {
			keys = append(keys, f.Name)
		}
	}
	switch {
	case slices.Contains(keys, key):
		return nil
	case flagOf(load, key) != nil:
		return fmt.Errorf("%s belongs on the command line, as --%s: a scenario says neither which server is measured nor where the report goes", key, key)
	}
	return fmt.Errorf("the key %q is unknown; the load %s has %s", key, load.Name, strings.Join(keys, ", "))
}

// describesLoad reports whether a flag may be in a scenario. Texts may not, unless they are a choice, a size or the objective: so a
// file from somebody else names no address and overwrites nothing, whichever flags are added.
func describesLoad(f *kong.Flag) bool {
	switch f.Target.Interface().(type) {
	case string, []string:
		return f.Name == "slo" || f.HasDefault && f.PlaceHolder == ""
	}
	return !f.Hidden && f.Name != "spawn" && f.Name != "no-progress"
}

// LoadScenariosCmd shows the built-in scenarios.
type LoadScenariosCmd struct {
	Name string `arg:"" optional:"" help:"Print the file of this one."`
}

// Help is what `kith load scenarios --help` says below its first line.
func (LoadScenariosCmd) Help() string {
	return `Examples:

  kith load scenarios
  kith load scenarios direct > mine.toml`
}

// Run prints them.
func (c *LoadScenariosCmd) Run() error {
	if c.Name != "" {
		s, err := scenarios.Read(c.Name)
		if err == nil {
			_, err = os.Stdout.Write(s.Text)
		}
		return err
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	for _, name := range scenarios.Names() {
		s, err := scenarios.Read(name)
		if err != nil {
			return err
		}
		fmt.Fprintf(table, "%s\t%s\n", name, s.About)
	}
	return table.Flush()
}
