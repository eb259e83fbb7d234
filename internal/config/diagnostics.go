package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"kith.example/gateway/auth"
	"kith.example/internal/datadir"
	"kith.example/internal/service/signin"
)

// Diagnostic is a configuration error with its file and line.
type Diagnostic struct {
	File string `json:"file,omitempty"`
	Line int    `json:"line,omitempty"` // zero if the error is not in the file
	Text string `json:"text"`
}

func (d Diagnostic) String() string {
	switch {
	case d.Line != 0:
		return fmt.Sprintf("%s:%d: %s", d.File, d.Line, d.Text)
	default:
		return d.Text
	}
}

// Check validates the configuration and the files that it references. It returns the configuration file's
// name, the errors and the warnings.
func Check(flags Flags, environ []string) (file string, faults []Diagnostic, warnings []string) {
	config, err := Load(flags, environ)
	if err == nil {
		err = config.ReadFiles()
		warnings = append(config.Warnings(), config.MissingTenantWarnings(datadir.ReadTenants(config.DataDir))...)
	}
	l, _ := fileLayer(flags.File, environ) // Load already reported any read error.
	return l.name, locateErrors(l.name, err), warnings
}

// ReadFiles validates the key, certificate, token and terms files that c references.
func (c Config) ReadFiles() error {
	errs := []error{c.TLS.Check(time.Now())}
	if file := c.Operator.MetricsTokenFile; file != "" {
		if _, err := auth.ReadSecret(file); err != nil {
			errs = append(errs, fmt.Errorf("operator.metrics_token_file: %w", err))
		}
	}
	if err := c.Backup.S3.CheckSecret(); err != nil {
		errs = append(errs, fmt.Errorf("backup.s3.secret_key_file: %w", err))
	}
	if err := c.Files.S3.CheckSecret(); err != nil {
		errs = append(errs, fmt.Errorf("files.s3.secret_key_file: %w", err))
	}
	secrets := auth.SecretOwners{}
	policies := PolicyLoader{}
	for _, name := range slices.Sorted(maps.Keys(c.Tenants)) {
		if _, err := policies.Load(c, name); err != nil {
			errs = append(errs, err)
		}
		keys, err := c.Tenants[name].Keys.Load()
		if err == nil {
			err = secrets.Claim(name, keys)
		}
		if err := c.Tenants[name].Push.CheckFiles(); err != nil {
			errs = append(errs, fmt.Errorf("tenants.%s.push.%w", name, err))
		}
		if err := c.TranslationConfig(name).CheckFiles(); err != nil {
			errs = append(errs, fmt.Errorf("tenants.%s.%w", name, err))
		}
		if _, err := signin.ReadGeoIP(c.Tenants[name].SignIn.NetworkMaps); err != nil {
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

// locateErrors converts each line of err to a Diagnostic with the offending setting's position in file.
func locateErrors(file string, err error) []Diagnostic {
	faults := []Diagnostic{}
	if err == nil {
		return faults
	}
	text, _ := os.ReadFile(file) // If the file is unreadable, omit line numbers.
	lines := keyLines(string(text))
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimSpace(line)
		f := Diagnostic{Text: line}
		said := strings.TrimPrefix(line, file+": ")
		key, _, _ := strings.Cut(said, " ")
		// Errors from the environment or flags start with the source's name, so they match no key.
		if n := lineOf(lines, strings.TrimSuffix(key, ":")); n != 0 && file != "" {
			f.File = file
			f.Line = n
			f.Text = said
		}
		faults = append(faults, f)
	}
	return faults
}

// keyLines returns the line numbers of the keys and sections of a TOML file.
func keyLines(text string) map[string]int {
	at := map[string]int{}
	section := ""
	n := 0
	for line := range strings.Lines(text) {
		n++
		line = strings.TrimSpace(line)
		if name, ok := strings.CutPrefix(line, "["); ok {
			name, _, _ = strings.Cut(name, "]")
			section = normalizeKey(name)
			at[section] = n
			continue
		}
		if key, _, ok := strings.Cut(line, "="); ok && !strings.HasPrefix(line, "#") {
			at[join(section, normalizeKey(key))] = n
		}
	}
	return at
}

// normalizeKey strips quotes and whitespace from a key.
func normalizeKey(key string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune("\"' \t", r) {
			return -1
		}
		return r
	}, key)
}

// lineOf returns the line number of key, or of its nearest enclosing section if the file does not set it.
// It returns 0 if neither is found.
func lineOf(lines map[string]int, key string) int {
	for key != "" {
		if n := lines[key]; n != 0 {
			return n
		}
		key = key[:max(0, strings.LastIndexByte(key, '.'))]
	}
	return 0
}
