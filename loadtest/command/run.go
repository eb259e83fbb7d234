package command

import (
	"encoding"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/alecthomas/kong"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/scenarios"
)

// scenarioArgs select a scenario and override its flags.
type scenarioArgs struct {
	Scenario string   `arg:"" help:"Scenario file, or the name of a built-in scenario."`
	Flags    []string `arg:"" optional:"" passthrough:"" help:"Flags for the scenario's load test, such as --spawn. They override the file."`
}

// LoadRunCmd runs a scenario.
type LoadRunCmd struct{ scenarioArgs }

// Help returns the detailed help for `kith load run`.
func (LoadRunCmd) Help() string {
	return `Examples:

  kith load run storm --spawn
  kith load run mine.toml --addr 10.0.0.1:8000 --duration 5m --json mine.json

Run kith load scenarios to list the built-in scenarios, or kith load scenarios direct for a commented example.`
}

// Run implements `kith load run`.
func (c *LoadRunCmd) Run() error { return c.run(nil) }

// run runs the scenario's load test. If instead is not nil, it replaces the default runner.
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
	flags.instead = instead
	flags.flags = append(flags.flags, result.Setting{Name: "scenario", Value: s.Name})
	if err = parsed.Run(); exitCode(err) == exit.Usage {
		return fmt.Errorf("scenario %s: %w", s.Name, err)
	}
	return err
}

// reportingOf returns a command's reportFlags, or nil if the command is not a load test.
func reportingOf(command *kong.Node) *reportFlags {
	if load, ok := command.Target.Addr().Interface().(interface{ reporting() *reportFlags }); ok {
		return load.reporting()
	}
	return nil
}

// scenarioFlags converts a scenario to command-line arguments and appends more.
func scenarioFlags(parser *kong.Kong, s *scenarios.Scenario, more []string) (args []string, _ error) {
	loads := map[string]*kong.Node{}
	for _, command := range parser.Model.Children {
		if !command.Hidden && reportingOf(command) != nil {
			loads[command.Name] = command
		}
	}
	load := loads[s.Load]
	if load == nil {
		return nil, fmt.Errorf("unknown load test %q; use one of %s", s.Load, strings.Join(slices.Sorted(maps.Keys(loads)), ", "))
	}
	args = []string{s.Load}
	for _, key := range slices.Sorted(maps.Keys(s.Values)) {
		if err := checkKey(load, key); err != nil {
			return nil, err
		}
		arg := "--" + key + "=" + s.Values[key]
		if traced, err := kong.Trace(parser, []string{s.Load, arg}); err != nil || traced.Error != nil {
			return nil, invalidValue(flagOf(load, key), s.Values[key])
		}
		args = append(args, arg)
	}
	if flagOf(load, "spawn") == nil { // This test always starts a server. Ignore --spawn so that it works with every scenario.
		more = slices.DeleteFunc(slices.Clone(more), func(arg string) bool { return arg == "--spawn" })
	}
	return append(args, more...), nil
}

// invalidValue returns the error for a value that a flag cannot parse. The flag's help lists the valid values.
func invalidValue(flag *kong.Flag, value string) error {
	if parser, ok := reflect.TypeAssert[encoding.TextUnmarshaler](reflect.New(flag.Target.Type())); ok {
		if err := parser.UnmarshalText([]byte(value)); err != nil {
			return fmt.Errorf("%s cannot be %q: %w. %s", flag.Name, value, err, flag.Help)
		}
	}
	return fmt.Errorf("%s cannot be %q: %s", flag.Name, value, flag.Help)
}

func flagOf(command *kong.Node, name string) *kong.Flag {
	if i := slices.IndexFunc(command.Flags, func(f *kong.Flag) bool { return f.Name == name }); i >= 0 {
		return command.Flags[i]
	}
	return nil
}

// checkKey returns an error if key is not allowed in a scenario for the given load test.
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
		return fmt.Errorf("%s belongs on the command line, as --%s; a scenario cannot set the target server or output files", key, key)
	}
	return fmt.Errorf("unknown key %q; the %s test accepts %s", key, load.Name, strings.Join(keys, ", "))
}

// describesLoad reports whether a scenario file may set a flag. String flags are excluded, except for
// enums, sizes and the SLO. An untrusted scenario therefore cannot choose a server or overwrite a file,
// even through flags added later.
func describesLoad(f *kong.Flag) bool {
	switch f.Target.Interface().(type) {
	case string, []string:
		return f.Name == "slo" || f.HasDefault && f.PlaceHolder == ""
	}
	return !f.Hidden && f.Name != "spawn" && f.Name != "no-progress"
}

// LoadScenariosCmd shows the built-in scenarios.
type LoadScenariosCmd struct {
	Name string `arg:"" optional:"" help:"Scenario to print. Default: list all scenarios."`
}

// Help returns the detailed help for `kith load scenarios`.
func (LoadScenariosCmd) Help() string {
	return `Examples:

  kith load scenarios
  kith load scenarios direct > mine.toml`
}

// Run implements `kith load scenarios`.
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
