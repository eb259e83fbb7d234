package config

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

const (
	// EnvPrefix is the prefix of configuration environment variables. A double underscore represents a
	// dot, so KITH_LISTEN__WS sets listen.ws.
	EnvPrefix = "KITH_"
	// envFile is the environment variable that provides the default for --config.
	envFile = EnvPrefix + "CONFIG"
	// demoTenant is the tenant used when none is configured.
	demoTenant = "demo"
	// DefaultProfile is the default profile of demoTenant. It is safe for a public server.
	DefaultProfile = "standard"
	// DevProfile replaces DefaultProfile in `kith dev`. It has no rate limits.
	DevProfile = "dev"
	// maxFileBytes limits the size of the configuration file.
	maxFileBytes = 1 << 20
)

// EnvToken is the environment variable from which client commands read their token.
const EnvToken = EnvPrefix + "TOKEN"

// Flags are the command-line flags that override the configuration. Empty values are ignored.
type Flags struct {
	File           string   `name:"config" short:"c" placeholder:"FILE" help:"TOML configuration file. Default: $$KITH_CONFIG."`
	DataDir        string   `name:"data-dir" placeholder:"DIR" help:"Directory for the store and keys (data_dir; default: data)."`
	ListenWS       string   `name:"listen-ws" placeholder:"HOST:PORT" help:"WebSocket listen address (listen.ws; default: 127.0.0.1:8000)."`
	ListenTCP      string   `name:"listen-tcp" placeholder:"HOST:PORT" help:"Raw TCP listen address (listen.tcp; default: disabled)."`
	ListenHTTP     string   `name:"listen-http" placeholder:"HOST:PORT" help:"HTTP listen address (listen.http; default: same as --listen-ws)."`
	ListenInternal string   `name:"listen-internal" placeholder:"HOST:PORT" help:"Listen address for health checks, metrics and operator commands (listen.internal; default: 127.0.0.1:8002)."`
	LogLevel       string   `name:"log-level" placeholder:"LEVEL" help:"Log level: debug, info, warn or error (log.level; default: info)."`
	Set            []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting, such as tenants.demo.policy.edit_window=1h. Secrets are not allowed. Can be repeated."`

	// Profile overrides DefaultProfile. Commands set it in code; it is not a flag.
	Profile string `kong:"-"`
	// Portal makes platform.sign_up default to true. It is not a flag either.
	Portal bool `kong:"-"`
}

// Load merges and validates the configuration file, the environment (in os.Environ format) and the flags.
// The error contains one line per problem.
func Load(flags Flags, environ []string) (Config, error) {
	file, err := fileLayer(flags.File, environ)
	if err != nil {
		return Config{}, err
	}
	given, err := flagLayer(flags)
	if err != nil {
		return Config{}, err
	}
	defaults := layer{name: "defaults", values: map[string]any{"platform": map[string]any{"sign_up": flags.Portal}}, spell: dotted}
	return compose(cmp.Or(flags.Profile, DefaultProfile), defaults, file, envLayer(environ), given)
}

// compose applies layers to the defaults. Later layers override earlier ones.
func compose(demoProfile string, layers ...layer) (Config, error) {
	all := map[string]any{}
	var errs []error
	for _, l := range layers {
		errs = append(errs, l.check()...)
		merge(all, l.values)
	}
	if err := errors.Join(errs...); err != nil {
		return Config{}, err
	}
	merged := layer{name: "configuration", values: all, spell: dotted}
	addBuiltIns(merged.values, demoProfile)
	c := Default()
	c.fitToCores(runtime.GOMAXPROCS(0))
	c.fitToMemory(MemoryOf(os.DirFS("/")))
	if problems := decode(&c, merged.values); len(problems) > 0 {
		return Config{}, errors.Join(merged.errors(problems)...)
	}
	c.rehearseIfMarked()
	return c, c.Validate()
}

// merge copies src into dst. Sections are merged key by key; other values are replaced.
func merge(dst, src map[string]any) {
	for key, value := range src {
		if section, ok := value.(map[string]any); ok {
			merged, ok := dst[key].(map[string]any)
			if !ok {
				merged = map[string]any{}
			}
			merge(merged, section)
			value = merged
		}
		dst[key] = value
	}
}

// addDemo creates the "demo" tenant and sets its default profile, unless other tenants are configured.
func addDemo(values map[string]any, profile string) {
	tenants, _ := values["tenants"].(map[string]any)
	demo, named := tenants[demoTenant].(map[string]any)
	if len(tenants) > 1 || len(tenants) == 1 && !named {
		return
	}
	if demo == nil {
		demo = map[string]any{}
	}
	if _, ok := demo["profile"]; !ok {
		demo["profile"] = profile
	}
	values["tenants"] = map[string]any{demoTenant: demo}
}

// A layer is a source of settings.
type layer struct {
	name   string // for error messages
	values map[string]any
	spell  func(key string) string // returns the name of a setting in this source
}

// check decodes this layer alone, so that errors name settings the way its source spells them.
func (l layer) check() []error {
	var scratch Config
	return l.errors(decode(&scratch, l.values))
}

func (l layer) errors(problems []problem) []error {
	var errs []error
	for _, p := range problems {
		errs = append(errs, fmt.Errorf("%s: %s", l.name, p.describe(l.spell)))
	}
	return errs
}

// describe returns the problem's message. spell returns the name of a setting.
func (p problem) describe(spell func(key string) string) string {
	text := spell(p.key) + " " + p.text
	if p.nearest != "" {
		text += "; did you mean " + spell(p.nearest) + "?"
	}
	return text
}

func dotted(key string) string { return key }

// IsSet reports whether the file, the environment or the flags set a top-level key, such as "data_dir".
func IsSet(key string, flags Flags, environ []string) bool {
	file, _ := fileLayer(flags.File, environ) // Load reports the error.
	given, _ := flagLayer(flags)              // Load reports the error.
	return file.values[key] != nil || envLayer(environ).values[key] != nil || given.values[key] != nil
}

// fileLayer reads the configuration file, if one is named.
func fileLayer(path string, environ []string) (layer, error) {
	for _, pair := range environ {
		if value, ok := strings.CutPrefix(pair, envFile+"="); ok && path == "" {
			path = value
		}
	}
	l := layer{name: path, spell: dotted}
	if path == "" {
		return l, nil
	}
	text, err := ReadBounded(path)
	if err != nil {
		return l, fmt.Errorf("read the configuration: %w", err)
	}
	l.values, err = parse(path, text)
	return l, err
}

// parse parses a TOML file. Syntax errors include the line and column.
func parse(path string, text []byte) (map[string]any, error) {
	var values map[string]any
	err := toml.Unmarshal(text, &values)
	var syntax *toml.DecodeError
	if errors.As(err, &syntax) {
		row, column := syntax.Position()
		return nil, fmt.Errorf("%s:%d:%d: %w", path, row, column, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return values, nil
}

// ReadBounded reads a file or pipe of at most 1 MiB.
func ReadBounded(path string) (text []byte, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	text, err = io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err == nil && len(text) > maxFileBytes {
		err = &fs.PathError{Op: "read", Path: path, Err: fmt.Errorf("file is larger than %d bytes", maxFileBytes)}
	}
	return text, err
}

// envLayer collects the KITH_* environment variables. Unknown variables later fail validation, like
// unknown keys in the file, so a typo is never silently ignored.
func envLayer(environ []string) layer {
	l := layer{name: "environment", values: map[string]any{}, spell: envName}
	environ = slices.Sorted(slices.Values(environ))
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		if key, ours := strings.CutPrefix(name, EnvPrefix); ours && name != envFile && name != EnvToken {
			insert(l.values, strings.Split(strings.ToLower(key), "__"), value)
		}
	}
	return l
}

// envName returns the environment variable for a dotted key.
func envName(key string) string {
	return EnvPrefix + strings.ToUpper(strings.ReplaceAll(key, ".", "__"))
}

// flagLayer collects the settings from flags. Dedicated flags override --set.
func flagLayer(f Flags) (layer, error) {
	l := layer{name: "flags", values: map[string]any{}, spell: dotted}
	for _, pair := range f.Set {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return l, fmt.Errorf("flags: --set %s has no value; use --set KEY=VALUE", pair)
		}
		if name := key[strings.LastIndexByte(key, '.')+1:]; withoutSecret(name, value) != value {
			return l, fmt.Errorf("flags: --set %s contains a secret, and command lines are visible to other users; put it in "+
				"the configuration file or the environment variable %s", key, envName(key))
		}
		insert(l.values, strings.Split(key, "."), value)
	}
	for _, given := range []struct{ key, value string }{
		{"data_dir", f.DataDir},
		{"listen.ws", f.ListenWS},
		{"listen.tcp", f.ListenTCP},
		{"listen.http", f.ListenHTTP},
		{"listen.internal", f.ListenInternal},
		{"log.level", f.LogLevel},
	} {
		if given.value != "" {
			insert(l.values, strings.Split(given.key, "."), given.value)
		}
	}
	return l, nil
}

// insert puts a value into a tree. If a section and a value have the same key, the value is
// kept, and decode reports it.
func insert(tree map[string]any, path []string, value string) {
	for _, section := range path[:len(path)-1] {
		next, there := tree[section]
		if !there {
			next = map[string]any{}
			tree[section] = next
		}
		below, ok := next.(map[string]any)
		if !ok {
			return
		}
		tree = below
	}
	tree[path[len(path)-1]] = value
}
