package keyring

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
)

// maxHolders keeps a keyring below keyfile.MaxBytes, even if every holder returns maxAnswerBytes.
const maxHolders = 16

// Config configures encryption at rest.
type Config struct {
	// Enabled encrypts a new data directory. It has no effect on an existing one. Default true.
	Enabled bool `toml:"enabled"`
	// Threshold is the number of key holders that must answer for the server to start. It is required if
	// there are several holders. Apply a change with `kith encryption rewrap`.
	Threshold int `toml:"threshold"`
	// Holders each protect one share of the root key, and are keyed by name. Default: one key file in
	// <data_dir>/keys, which protects backups and buckets, but not a copy of the whole data directory.
	Holders map[string]HolderConfig `toml:"holders"`
}

// HolderConfig configures a key holder. Set exactly one of File, Transit and Command.
type HolderConfig struct {
	// File is the path of a key file. Create one with `kith encryption keygen`.
	File string `toml:"file"`
	// Transit is the URL of a Vault or OpenBao transit engine, such as "https://vault.example/v1/transit".
	Transit string `toml:"transit"`
	// Key is the name of the key in the transit engine.
	Key string `toml:"key"`
	// TokenFile contains the token for the transit engine. Keep it off the data disk.
	TokenFile string `toml:"token_file"`
	// CAFile contains the PEM certificates that verify the transit engine. Default: the system's.
	CAFile string `toml:"ca_file"`
	// Command is a program and its arguments. It is run with "wrap" or "unwrap" appended, and must encrypt or
	// decrypt binary data from standard input to standard output within 20 seconds.
	Command []string `toml:"command"`
	// Offline marks a holder that is normally absent, such as a key in a safe. Its absence raises no alert.
	Offline bool `toml:"offline"`
}

// Validate returns one line for each invalid setting.
func (c Config) Validate() error {
	var errs []error
	switch count := max(1, len(c.Holders)); {
	case count > maxHolders:
		errs = append(errs, fmt.Errorf("holders must have at most %d entries", maxHolders))
	case c.Threshold < 0 || c.Threshold > count || c.Threshold == 0 && count > 1:
		errs = append(errs, fmt.Errorf("threshold must be from 1 to the number of holders, which is %d", count))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Holders)) {
		if err := c.Holders[name].validate(); err != nil {
			errs = append(errs, fmt.Errorf("holders.%s %w", name, err))
		}
	}
	return errors.Join(errs...)
}

func (h HolderConfig) validate() error {
	switch {
	case len(h.build()) != 1:
		return errors.New("must have exactly one of file, transit and command")
	case h.Transit == "" && h.Key+h.TokenFile+h.CAFile != "":
		return errors.New("can have key, token_file and ca_file only with transit")
	case h.Transit == "":
		return nil
	case h.Key == "" || h.TokenFile == "":
		return errors.New("must have key and token_file")
	case !isConfidential(h.Transit):
		return errors.New("must have an https URL in transit, unless its host is a loopback address")
	}
	return nil
}

// isConfidential reports whether a request to address cannot be read on the network.
func isConfidential(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return false
	}
	return u.Scheme == "https" || u.Scheme == "http" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// Build returns the configured holders without contacting them. c must be valid.
func (c Config) Build() Holders {
	holders := Holders{Threshold: max(1, c.Threshold), ByName: map[string]Holder{}}
	for name, h := range c.Holders {
		holders.ByName[name] = h.build()[0]
	}
	return holders
}

// build returns a holder for each of File, Transit and Command that is set.
func (h HolderConfig) build() (holders []Holder) {
	if h.File != "" {
		holders = append(holders, FileHolder(h.File))
	}
	if h.Transit != "" {
		holders = append(holders, transitHolder(h))
	}
	if len(h.Command) > 0 {
		holders = append(holders, commandHolder(h.Command))
	}
	return holders
}
