package config

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// exportFrom exports a configuration in which DIR is its own directory. Each of files is created there.
func exportFrom(t *testing.T, text string, forGateway bool, files ...string) Setup {
	t.Helper()
	dir := t.TempDir()
	for _, name := range append(files, "kith.toml") {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "DIR", dir)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, err := ExportSetup(Flags{File: filepath.Join(dir, "kith.toml")}, []string{"KITH_LINK_SECRET=" + strings.Repeat("s", 32)}, forGateway)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const inviterSettings = `
trusted_proxies = ["10.0.0.9"]
listen = {ws = "10.0.0.1:8000", tcp = ":8003"}
calls.public_address = "203.0.113.1"
cluster = {name = "n1", listen = ":9004", advertise = "n1.internal:9004", founder = "n1", voters = 5}
encryption.holders.main.file = "DIR/encryption.key"
tenants.main = {profile = "standard", terms = "DIR/terms"}
`

var testMachine = Machine{Name: "n2", Address: "10.0.0.2", PublicAddress: "203.0.113.2", Dir: "/etc/new", DataDir: "/var/new",
	Invitation: "n1.internal:9004", Set: []string{"cluster.secret_file=" + os.DevNull}}

func TestSetup_ReplacesOnlyAddressesAndPaths(t *testing.T) {
	s := exportFrom(t, inviterSettings, false, "encryption.key", "terms/1/en.md", "unrelated")
	if got, want := slices.Sorted(maps.Keys(s.Files)), []string{"encryption.key", "terms/1/en.md"}; !slices.Equal(got, want) {
		t.Errorf("files = %q, want %q", got, want)
	}
	_, cfg, err := s.Render(testMachine)
	if err != nil {
		t.Fatal(err)
	}
	got := Flat(cfg)
	for key, want := range map[string]string{
		"listen.ws": "10.0.0.2:8000", "listen.tcp": ":8003", "listen.internal": "10.0.0.2:8002", "calls.public_address": "203.0.113.2",
		"cluster.name": "n2", "cluster.listen": "10.0.0.2:9004", "cluster.advertise": "", "cluster.founder": "", "cluster.voters": "5",
		"data_dir": "/var/new", "encryption.holders.main.file": "/etc/new/encryption.key", "tenants.main.terms": "/etc/new/terms", "link_secret": redacted,
	} {
		if strings.Trim(got[key], `"`) != want {
			t.Errorf("%s = %s, want %q", key, got[key], want)
		}
	}
}

func TestSetup_GatewayGetsNoSecrets(t *testing.T) {
	s := exportFrom(t, inviterSettings+`tls = {cert = "DIR/cert.pem", key = "DIR/key.pem"}`, true, "encryption.key", "cert.pem", "key.pem")
	if len(s.Files) > 0 || strings.Contains(s.Settings, "secret") || strings.Contains(s.Settings, "tenants") || !strings.Contains(s.Settings, "10.0.0.9") {
		t.Errorf("a gateway gets %d files and these settings:\n%s", len(s.Files), s.Settings)
	}
}

func TestSetup_KeepsOfflineKey(t *testing.T) {
	s := exportFrom(t, `encryption.holders.safe = {file = "DIR/safe.key", offline = true}`, false, "safe.key")
	if len(s.Files) > 0 {
		t.Error("an offline key was sent")
	}
}

func TestSetup_RejectsUnusableSettings(t *testing.T) {
	const proxied = "trusted_proxies = ['10.0.0.9']\n"
	for want, s := range map[string]Setup{
		"tls.domains does not work in a cluster": exportFrom(t, proxied+`tls.domains = ["chat.example.com"]`, false),
		"put it on this machine":                 exportFrom(t, proxied+`tenants.demo.keys.eddsa = "/missing/key.pem"`, false),
		"outside /etc/new":                       {Files: map[string][]byte{"../passwd": nil}},
	} {
		if _, _, err := s.Render(testMachine); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %q", err, want)
		}
	}
}

func TestWarnings_OfClusterNode(t *testing.T) {
	c := Default()
	c.Listen.WS = ":443"
	c.TLS.Domains = []string{"chat.example.com"}
	if got := c.Warnings(); got != nil {
		t.Errorf("warnings of a single server = %q, want none", got)
	}
	c.Cluster.Listen = "10.0.0.1:8004"
	if got := c.Warnings(); len(got) != 2 || !strings.HasPrefix(got[0], "tls.domains") || !strings.HasPrefix(got[1], "listen.internal") {
		t.Errorf("warnings = %q, want tls.domains and listen.internal", got)
	}
	lacked := c.LacksRelayAddress()
	c.Calls.PublicAddress = "203.0.113.1"
	if !lacked || c.LacksRelayAddress() {
		t.Errorf("LacksRelayAddress = %v without and %v with calls.public_address", lacked, c.LacksRelayAddress())
	}
}
