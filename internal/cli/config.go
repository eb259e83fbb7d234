package cli

import (
	"errors"
	"fmt"
	"io"
	"os"

	"kith.example/internal/config"
)

// ConfigCmd groups the configuration commands.
type ConfigCmd struct {
	Init  ConfigInitCmd  `cmd:"" help:"Generate a commented configuration file with all settings and their defaults."`
	Check ConfigCheckCmd `cmd:"" help:"Validate the configuration. The exit code is 1 if it has errors."`
	Show  ConfigShowCmd  `cmd:"" help:"Print the effective configuration, merged from the file, environment and flags."`
}

// ConfigInitCmd prints a configuration file with all settings.
type ConfigInitCmd struct {
	File string `arg:"" optional:"" help:"File to create. It must not exist yet. Default: print to standard output."`
}

// Help returns the detailed help for `kith config init`.
func (ConfigInitCmd) Help() string {
	return "Examples:\n\n  kith config init kith.toml\n  kith config init | less\n\n" +
		"All settings start out commented out. Any setting you leave unset uses the default of the installed version."
}

// Run implements `kith config init`.
func (c *ConfigInitCmd) Run() error {
	if c.File == "" {
		_, err := io.WriteString(os.Stdout, config.Template())
		return err
	}
	f, err := os.OpenFile(c.File, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s already exists and was not changed", c.File)
	}
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, config.Template())
	return errors.Join(err, f.Close())
}

// ConfigCheckCmd reports errors in a configuration.
type ConfigCheckCmd struct {
	config.Flags

	Path string `arg:"" optional:"" help:"Configuration file to check. Default: --config or $$KITH_CONFIG."`
	JSON bool   `name:"json" help:"Print the errors as one line of JSON."`
}

// Help returns the detailed help for `kith config check`.
func (ConfigCheckCmd) Help() string {
	return "Examples:\n\n  kith config check /etc/kith.toml\n  kith config check --config kith.toml --set listen.http=:8080\n\n" +
		"Environment variables, flags, key files and certificates are also validated. Warnings do not affect the exit code."
}

// Run implements `kith config check`.
func (c *ConfigCheckCmd) Run() error { return c.Execute(os.Stdout, os.Environ()) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ConfigCheckCmd) Execute(out io.Writer, environ []string) error {
	if c.Path != "" && c.File != "" {
		return usage("specify only one file, as an argument or with --config")
	}
	flags := c.Flags
	if c.Path != "" {
		flags.File = c.Path
	}
	file, faults, warnings := config.Check(flags, environ)
	if c.JSON {
		if err := printJSON(out, struct {
			OK       bool                `json:"ok"`
			File     string              `json:"file,omitempty"`
			Problems []config.Diagnostic `json:"problems"`
			Warnings []string            `json:"warnings,omitempty"`
		}{len(faults) == 0, file, faults, warnings}); err != nil {
			return err
		}
	} else {
		for _, warning := range warnings {
			if _, err := fmt.Fprintln(out, "warning:", warning); err != nil {
				return err
			}
		}
		for _, f := range faults {
			if _, err := fmt.Fprintln(out, f); err != nil {
				return err
			}
		}
	}
	switch {
	case len(faults) == 1:
		return errors.New("the configuration has an error")
	case len(faults) > 1:
		return fmt.Errorf("the configuration has %d errors", len(faults))
	case !c.JSON:
		_, err := fmt.Fprintln(out, "the configuration is valid")
		return err
	}
	return nil
}

// ConfigShowCmd shows the effective configuration.
type ConfigShowCmd struct {
	config.Flags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith config show`.
func (ConfigShowCmd) Help() string {
	return "Examples:\n\n  kith config show --config kith.toml\n  kith config show --json | jq .tenants.demo.policy\n\n" +
		"The output is a valid configuration file, except that secrets are redacted."
}

// Run implements `kith config show`.
func (c *ConfigShowCmd) Run() error { return c.Execute(os.Stdout, os.Environ()) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *ConfigShowCmd) Execute(out io.Writer, environ []string) error {
	cfg, err := config.Load(c.Flags, environ)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, config.Tree(cfg))
	}
	_, err = io.WriteString(out, config.Text(cfg))
	return err
}
