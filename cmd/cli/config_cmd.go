package cli

import (
	_ "embed" // for configTemplate
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"kith/gateway/auth"
	"kith/gateway/signin"
)

// ConfigCmd creates, checks and shows configurations.
type ConfigCmd struct {
	Init  ConfigInitCmd  `cmd:"" help:"Print a configuration file with every setting, its default and an explanation."`
	Check ConfigCheckCmd `cmd:"" help:"Report all errors in a configuration. The exit code is 1 if there are any."`
	Show  ConfigShowCmd  `cmd:"" help:"Print the settings that a server would use, from the file, the environment and flags."`
}

// ConfigInitCmd prints a configuration file with all settings.
type ConfigInitCmd struct {
	File string `arg:"" optional:"" help:"File to create. It must not exist yet. Default: print to standard output."`
}

// Help is what `kith config init --help` says below its first line.
func (ConfigInitCmd) Help() string {
	return "Examples:\n\n  kith config init kith.toml\n  kith config init | less\n\n" +
		"All settings are commented out. A setting that is not in the file has the default of the installed version."
}

// configInit has all settings except those of policies. A test creates it from the comments
// and defaults in the code.
//
//go:embed config_init.toml
var configInit string

// configTemplate returns configInit with the settings of policies, which features declare.
func configTemplate() string {
	const section = "[tenants." + demoTenant + ".policy]\n"
	return strings.Replace(configInit, section, section+policyTemplate(), 1)
}

// policyTemplate returns all settings of policies with their defaults and explanations.
func policyTemplate() string {
	var b strings.Builder
	policy := Default().Tenants[demoTenant].Policy
	for _, k := range policySettings() {
		b.WriteByte('\n')
		for _, line := range wrapped(k.Name+" "+k.About, commentWidth) {
			b.WriteString("# " + line + "\n")
		}
		fmt.Fprintf(&b, "#%s = %s\n", k.Name, setting{name: k.Name, value: reflect.ValueOf(k.Value(&policy))}.toml())
	}
	return b.String()
}

// commentWidth is the longest line of a comment, in characters, for terminals with 80.
const commentWidth = 78

// wrapped breaks a text between words into lines of at most width characters.
func wrapped(text string, width int) (lines []string) {
	line := ""
	for _, word := range strings.Fields(text) {
		if line != "" && utf8.RuneCountInString(line+" "+word) > width {
			lines, line = append(lines, line), ""
		}
		line = strings.TrimPrefix(line+" "+word, " ")
	}
	return append(lines, line)
}

// Run prints or creates the file.
func (c *ConfigInitCmd) Run() error {
	if c.File == "" {
		_, err := io.WriteString(os.Stdout, configTemplate())
		return err
	}
	f, err := os.OpenFile(c.File, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s already exists and was not changed", c.File)
	}
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, configTemplate())
	return errors.Join(err, f.Close())
}

// ConfigCheckCmd reports errors in a configuration.
type ConfigCheckCmd struct {
	ConfigFlags

	Path string `arg:"" optional:"" help:"Configuration file to check. Default: that of --config or $$KITH_CONFIG."`
	JSON bool   `name:"json" help:"Print the errors as one line of JSON."`
}

// Help is what `kith config check --help` says below its first line.
func (ConfigCheckCmd) Help() string {
	return "Examples:\n\n  kith config check /etc/kith.toml\n  kith config check --config kith.toml --set listen.http=:8080\n\n" +
		"It also checks the environment, the flags, and the files with keys and certificates."
}

// A configFault is an error in a configuration.
type configFault struct {
	File string `json:"file,omitempty"`
	Line int    `json:"line,omitempty"` // 0: not in the file
	Text string `json:"text"`
}

func (f configFault) String() string {
	switch {
	case f.Line != 0:
		return fmt.Sprintf("%s:%d: %s", f.File, f.Line, f.Text)
	default:
		return f.Text
	}
}

// Run checks the configuration, and returns an error if it has any.
func (c *ConfigCheckCmd) Run() error { return c.run(os.Stdout, os.Environ()) }

func (c *ConfigCheckCmd) run(out io.Writer, environ []string) error {
	if c.Path != "" && c.File != "" {
		return usage("specify only one file, as an argument or with --config")
	}
	flags := c.ConfigFlags
	if c.Path != "" {
		flags.File = c.Path
	}
	config, err := Load(flags, environ)
	if err == nil {
		err = config.readFiles()
	}
	file, _ := fileLayer(flags.File, environ) // If it cannot be read, err says so.
	faults := placeFaults(file.name, err)
	if c.JSON {
		if err := printJSON(out, struct {
			OK       bool          `json:"ok"`
			File     string        `json:"file,omitempty"`
			Problems []configFault `json:"problems"`
		}{len(faults) == 0, file.name, faults}); err != nil {
			return err
		}
	} else {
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
		_, err = fmt.Fprintln(out, "the configuration is valid")
		return err
	}
	return nil
}

// readFiles checks the files with keys, certificates, tokens and terms.
func (c Config) readFiles() error {
	_, _, err := c.policies()
	errs := []error{c.TLS.Check(time.Now()), err}
	if file := c.Operator.MetricsTokenFile; file != "" {
		if _, err := auth.ReadSecret(file); err != nil {
			errs = append(errs, fmt.Errorf("operator.metrics_token_file: %w", err))
		}
	}
	if err := c.Files.S3.CheckSecret(); err != nil {
		errs = append(errs, fmt.Errorf("files.s3.secret_key_file: %w", err))
	}
	known := map[string][]auth.Key{}
	for _, name := range slices.Sorted(maps.Keys(c.Tenants)) {
		keys, err := c.Tenants[name].Keys.Load()
		for _, other := range slices.Sorted(maps.Keys(known)) {
			if auth.SharedSecret(keys, known[other]) {
				errs = append(errs, fmt.Errorf("tenants.%s.keys: hs256 has the same secret as tenant %s, so each could sign tokens for users of the other", name, other))
			}
		}
		known[name] = keys
		if err := c.Tenants[name].Push.CheckFiles(); err != nil {
			errs = append(errs, fmt.Errorf("tenants.%s.push.%w", name, err))
		}
		if err := c.translating(name).CheckFiles(); err != nil {
			errs = append(errs, fmt.Errorf("tenants.%s.%w", name, err))
		}
		if _, err := signin.ReadNetworkMaps(c.Tenants[name].SignIn.NetworkMaps); err != nil {
			errs = append(errs, fmt.Errorf("tenants.%s.sign_in.network_maps: %w", name, err))
		}
		if err != nil {
			for line := range strings.Lines(err.Error()) {
				errs = append(errs, fmt.Errorf("tenants.%s.keys: %s", name, strings.TrimSpace(line)))
			}
		}
	}
	return errors.Join(errs...)
}

// placeFaults splits an error into its lines, and finds the line of the file for each.
func placeFaults(file string, err error) []configFault {
	faults := []configFault{}
	if err == nil {
		return faults
	}
	text, _ := os.ReadFile(file) // Without it there are no lines.
	lines := keyLines(string(text))
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimSpace(line)
		f := configFault{Text: line}
		said := strings.TrimPrefix(line, file+": ")
		key, _, _ := strings.Cut(said, " ")
		// Errors in the environment or in flags begin with another name, which is not found.
		if n := lineOf(lines, strings.TrimSuffix(key, ":")); n != 0 && file != "" {
			f.File, f.Line, f.Text = file, n, said
		}
		faults = append(faults, f)
	}
	return faults
}

// keyLines returns the line numbers of the keys and sections of a TOML file.
func keyLines(text string) map[string]int {
	at, section, n := map[string]int{}, "", 0
	for line := range strings.Lines(text) {
		n++
		line = strings.TrimSpace(line)
		if name, ok := strings.CutPrefix(line, "["); ok {
			name, _, _ = strings.Cut(name, "]")
			section = bare(name)
			at[section] = n
			continue
		}
		if key, _, ok := strings.Cut(line, "="); ok && !strings.HasPrefix(line, "#") {
			at[join(section, bare(key))] = n
		}
	}
	return at
}

// bare is a key without quotes and spaces.
func bare(key string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("\"' \t", r) {
			return -1
		}
		return r
	}, key)
}

// lineOf is the line of a key, or else that of the section around it. The problems
// of a policy are about its profile, too, if they are about a default.
func lineOf(lines map[string]int, key string) int {
	for key != "" {
		if n := lines[key]; n != 0 {
			return n
		}
		key = key[:max(0, strings.LastIndexByte(key, '.'))]
	}
	return 0
}

// ConfigShowCmd shows the effective configuration.
type ConfigShowCmd struct {
	ConfigFlags

	JSON bool `name:"json" help:"Print it as one line of JSON."`
}

// Help is what `kith config show --help` says below its first line.
func (ConfigShowCmd) Help() string {
	return "Examples:\n\n  kith config show --config kith.toml\n  kith config show --json | jq .tenants.demo.policy\n\n" +
		"Secrets are not shown. What is printed is a configuration file, but for them."
}

// Run shows it.
func (c *ConfigShowCmd) Run() error { return c.run(os.Stdout, os.Environ()) }

func (c *ConfigShowCmd) run(out io.Writer, environ []string) error {
	config, err := Load(c.ConfigFlags, environ)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, configTree(config))
	}
	_, err = io.WriteString(out, configText(config))
	return err
}
