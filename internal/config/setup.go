package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"kith.example/internal/datadir"
)

// A Setup is what a node sends to an invited machine, from which `kith init --join` writes a configuration.
type Setup struct {
	// Settings is TOML. Its relative paths name entries of Files, or directories of such entries.
	Settings string `json:"settings"`
	// Files holds the files that Settings names, by path relative to the configuration's directory.
	Files map[string][]byte `json:"files,omitempty"`
	// PublicURL and ProbePath let `kith doctor` check the proxy from a gateway.
	PublicURL string `json:"public_url"`
	ProbePath string `json:"probe_path"`
}

// A Machine holds the values that differ between the machines of a cluster.
type Machine struct {
	Invitation    string
	Name          string   // cluster.name
	Address       string   // the host at which the other machines and the load balancer reach it
	PublicAddress string   // calls.public_address
	Dir, DataDir  string   // absolute paths of the configuration's directory and the data directory
	Set           []string // overrides, as in Flags
}

const (
	// maxSetupBytes limits the files of a Setup, which must fit into one gRPC message.
	maxSetupBytes = 64 << 20
	// defaultClusterListen provides the port for a node whose inviter has no cluster.listen.
	defaultClusterListen = "127.0.0.1:8004"
)

// gatewaySettings lists the top-level keys that a gateway receives. None of them holds a secret.
var gatewaySettings = []string{"public_url", "listen", "tls", "trusted_proxies", "origins", "max_connections_per_address", "http", "log", "shutdown_timeout"}

// ExportSetup returns the settings from the file, the environment and the flags. For a node, it adds the files that
// they name inside the configuration's directory. A gateway gets only gatewaySettings, and no files.
func ExportSetup(flags Flags, environ []string, forGateway bool) (Setup, error) {
	cfg, err := Load(flags, environ)
	if err != nil {
		return Setup{}, fmt.Errorf("the inviting node's configuration has errors: %w", err)
	}
	file, fileErr := fileLayer(flags.File, environ)
	given, flagErr := flagLayer(flags)
	if err := errors.Join(fileErr, flagErr); err != nil {
		return Setup{}, err
	}
	values := map[string]any{}
	for _, l := range []layer{file, envLayer(environ), given} {
		merge(values, l.values)
	}
	for _, key := range []string{"cluster.advertise", "cluster.founder", "cluster.join", "cluster.secret_file", "operator.socket"} {
		section, name, _ := strings.Cut(key, ".")
		below, _ := values[section].(map[string]any)
		delete(below, name)
	}
	s := Setup{Files: map[string][]byte{}}
	copier := fileCopier{files: s.Files}
	if forGateway {
		maps.DeleteFunc(values, func(key string, _ any) bool { return !slices.Contains(gatewaySettings, key) })
	} else if file.name != "" {
		copier.dir, copier.err = filepath.Abs(filepath.Dir(file.name))
	}
	mapPaths(values, "", func(key, path string) string { return copier.export(path, cfg.isOfflineKey(key)) })
	if !forGateway && len(cfg.Encryption.Holders) == 0 && cfg.isEncrypted() {
		copier.add(datadir.EncryptionKeyFile, cfg.DefaultKeyFile())
		insert(values, []string{"encryption", "holders", DefaultHolder, "file"}, datadir.EncryptionKeyFile)
	}
	text, err := toml.Marshal(values)
	s.Settings = string(text)
	return s, errors.Join(err, copier.err)
}

// isOfflineKey reports whether a setting belongs to a key holder that must not stay on any machine.
func (c Config) isOfflineKey(key string) bool {
	below, ok := strings.CutPrefix(key, "encryption.holders.")
	holder, _, _ := strings.Cut(below, ".")
	return ok && c.Encryption.Holders[holder].Offline
}

// fileCopier collects the files of a Setup. After an error, it reads nothing more.
type fileCopier struct {
	dir   string // only files below it are copied; empty for none
	files map[string][]byte
	bytes int64
	err   error
}

// export returns a relative path if it has copied the file or directory, and otherwise an absolute one.
func (c *fileCopier) export(path string, skip bool) string {
	path, err := filepath.Abs(path)
	c.err = cmp.Or(c.err, err)
	name, err := filepath.Rel(c.dir, path)
	if skip || err != nil || !filepath.IsLocal(name) {
		return path
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		c.add(name, path)
		return name
	}
	err = fs.WalkDir(os.DirFS(path), ".", func(below string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			c.add(filepath.Join(name, below), filepath.Join(path, below))
		}
		return err
	})
	c.err = cmp.Or(c.err, err)
	return name
}

func (c *fileCopier) add(name, path string) {
	info, err := os.Stat(path)
	c.err = cmp.Or(c.err, err)
	if c.err != nil {
		return
	}
	c.bytes += info.Size()
	if c.bytes > maxSetupBytes {
		c.err = fmt.Errorf("the files in %s exceed %d MiB; move the large ones to another directory", c.dir, maxSetupBytes>>20)
		return
	}
	c.files[name], c.err = os.ReadFile(path)
}

// isPathSetting reports whether a dotted key names files that the server reads.
func isPathSetting(key string) bool {
	name := key[strings.LastIndexByte(key, '.')+1:]
	return strings.HasSuffix(name, "_file") || key == "tls.cert" || key == "tls.key" ||
		slices.Contains([]string{"file", "acme_roots", "terms", "areas", "network_maps", "eddsa", "rs256", "es256", "hs256", "jwks"}, name)
}

// mapPaths replaces each path in a tree of settings with the result of change.
func mapPaths(tree map[string]any, section string, change func(key, path string) string) {
	for name, value := range tree {
		key := join(section, name)
		switch value := value.(type) {
		case map[string]any:
			mapPaths(value, key, change)
		case string:
			if isPathSetting(key) && value != "" {
				tree[name] = change(key, value)
			}
		case []any:
			for i, item := range value {
				if path, ok := item.(string); ok && isPathSetting(key) {
					value[i] = change(key, path)
				}
			}
		}
	}
}

// Render returns the configuration of a machine, as TOML and parsed. It fails if the settings are invalid there, or
// if they name a file that is neither in s.Files nor on this machine.
func (s Setup) Render(m Machine) (text []byte, cfg Config, err error) {
	values, err := parse("the cluster's settings", []byte(s.Settings))
	if err != nil {
		return nil, cfg, err
	}
	for name := range s.Files {
		if !filepath.IsLocal(name) {
			return nil, cfg, fmt.Errorf("the cluster sent a file path outside %s: %s", m.Dir, name)
		}
	}
	mapPaths(values, "", func(_, path string) string {
		if filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(m.Dir, path)
	})
	overrides, err := flagLayer(Flags{Set: m.Set})
	if err != nil {
		return nil, cfg, err
	}
	m.apply(values)
	merge(values, overrides.values)
	cfg, err = compose(DefaultProfile, layer{name: "the cluster's settings", values: values, spell: dotted})
	if len(cfg.TLS.Domains) > 0 {
		return nil, cfg, errors.New("on the inviting node, " + domainsWarning)
	}
	if err := errors.Join(err, s.requireFiles(values, m.Dir)); err != nil {
		return nil, cfg, err
	}
	text, err = toml.Marshal(values)
	return text, cfg, err
}

// apply replaces the inviting node's addresses with the machine's. It keeps their ports.
func (m Machine) apply(values map[string]any) {
	from := Default()
	decode(&from, values) // Render reports the problems.
	from.Cluster.Join = []string{m.Invitation}
	set := func(key, value string) { insert(values, strings.Split(key, "."), value) }
	for key, address := range map[string]string{"listen.ws": from.Listen.WS, "listen.tcp": from.Listen.TCP, "listen.http": from.Listen.HTTP} {
		if address != "" && !isWildcard(address) {
			set(key, withHost(address, m.Address))
		}
	}
	set("data_dir", m.DataDir)
	set("listen.internal", withHost(from.Listen.Internal, m.Address))
	merge(values, map[string]any{"cluster": map[string]any{"name": m.Name, "join": []any{m.Invitation}}})
	if from.Cluster.IsGateway() {
		return
	}
	set("cluster.listen", withHost(cmp.Or(from.Cluster.Listen, defaultClusterListen), m.Address))
	if from.Calls.Listen != "" && !isWildcard(from.Calls.Listen) {
		set("calls.listen", withHost(from.Calls.Listen, m.Address))
	}
	if !from.Calls.IsExternal() {
		set("calls.public_address", m.PublicAddress)
	}
}

// requireFiles returns an error with one line for each file that the settings name but this machine would lack.
func (s Setup) requireFiles(values map[string]any, dir string) error {
	var missing []string
	mapPaths(values, "", func(key, path string) string {
		for name := range s.Files {
			if copied := filepath.Join(dir, name); copied == path || strings.HasPrefix(copied, path+"/") {
				return path
			}
		}
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, fmt.Sprintf("%s is %s, which the cluster does not send; put it on this machine, and try again", key, path))
		}
		return path
	})
	if missing == nil {
		return nil
	}
	slices.Sort(missing)
	return errors.New(strings.Join(missing, "\n"))
}

func withHost(address, host string) string {
	_, port, _ := net.SplitHostPort(address) // Validate reports a missing port.
	return net.JoinHostPort(host, port)
}

// isWildcard reports whether a listen address covers all interfaces.
func isWildcard(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && (host == "" || net.ParseIP(host).IsUnspecified())
}
