package cli

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

func TestDeploy_NotifiesSystemd(t *testing.T) {
	t.Parallel()
	serveAsUnit(t)
}

func TestDeploy_UnitRunsGateway(t *testing.T) {
	t.Parallel()
	invite := ClusterInviteCmd{ClusterFlags: ClusterFlags{AdminFlags: startServer(t, t.TempDir()).adminFlags()}, Listen: "127.0.0.1:0", Gateway: true}
	serveAsUnit(t, "--set=cluster.join="+regexp.MustCompile(`kith-gateway-\S+`).FindString(outputOf(t, &invite)))
}

// serveAsUnit runs kith serve until it tells systemd that it is ready, and then stops it.
func serveAsUnit(t *testing.T, args ...string) {
	socket := "@kith-test-" + filepath.Base(filepath.Dir(t.TempDir()))
	systemd, err := net.ListenPacket("unixgram", socket)
	must(t, err)
	defer systemd.Close()
	must(t, systemd.SetDeadline(time.Now().Add(2*servertest.Timeout)))
	server := exec.CommandContext(t.Context(), os.Args[0], "serve", "--data-dir="+filepath.Join(t.TempDir(), "data"), "--log-level=error",
		"--listen-ws=127.0.0.1:0", "--listen-internal=127.0.0.1:0", "--set=storage.min_free_bytes=0")
	server.Args = append(server.Args, args...)
	server.Env = append(os.Environ(), "RUN_AS_KITH=1", "NOTIFY_SOCKET="+socket)
	server.Stderr = os.Stderr
	must(t, server.Start())
	hears := func(want string) {
		got := make([]byte, 100)
		if n, _, err := systemd.ReadFrom(got); string(got[:max(0, n)]) != want {
			t.Fatalf("systemd hears %q (%v), want %q", got[:max(0, n)], err, want)
		}
	}
	hears("READY=1")
	must(t, server.Process.Signal(syscall.SIGTERM))
	hears("STOPPING=1")
	must(t, server.Wait())
}

// chartSettings returns the text of a template in the Helm chart, and the settings of its pod kith-1.
func chartSettings(t *testing.T, template string) (text string, cfg config.Config) {
	for _, name := range []string{"_helpers.tpl", template} {
		part, err := os.ReadFile("../../deploy/helm/kith/templates/" + name)
		must(t, err)
		text += string(part)
	}
	values := strings.NewReplacer("{{ $name }}", "kith", "$(KITH_CLUSTER__NAME)", "kith-1", "$(MACHINE)", "machine-1", "/etc/kith/kith.toml", os.DevNull,
		"{{ .Values.publicURL }}", "https://chat.example.com", "{{ .Values.calls.domain }}", "calls.example.com",
		"{{ .Values.nodes.voters }}", "3", "{{ $set }}", "kith", "{{ $parentNodes }}", "",
		`{{ join "," .Values.trustedProxies }}`, "10.0.0.0/8", "{{ toJson .Values.gateways.maxConnections }}", "30000")
	var environ []string
	for _, v := range regexp.MustCompile(`name: (KITH_\w+), value: "?([^"}]*)`).FindAllStringSubmatch(values.Replace(text), -1) {
		environ = append(environ, v[1]+"="+v[2])
	}
	cfg, err := config.Load(config.Flags{}, environ)
	must(t, err)
	return text, cfg
}

// internal/tools/deploy checks the rest of the chart.
func TestDeploy_ChartSettingsAreValid(t *testing.T) {
	t.Parallel()
	if _, cfg := chartSettings(t, "gateways.yaml"); cfg.MaxConnections != 30000 {
		t.Errorf("a gateway's max_connections = %d, want 30000", cfg.MaxConnections)
	}
	text, cfg := chartSettings(t, "nodes.yaml")
	if c := cfg.Cluster; len(c.Join) != 3 || c.Advertise != c.Join[1] {
		t.Errorf("kith-1 is at %q, and the others look for it among %q", c.Advertise, c.Join)
	}
	_, port, _ := strings.Cut(cfg.Calls.Listen, ":")
	for _, protocol := range []string{"UDP", "TCP"} {
		if want := "containerPort: " + port + ", hostPort: " + port + ", protocol: " + protocol; !strings.Contains(text, want) {
			t.Errorf("the call relay is not exposed: the manifest lacks %q", want)
		}
	}
	if key := cfg.Encryption.Holders["main"].File; filepath.Dir(key) != "/run/kith" || !strings.Contains(text, "/secret/"+filepath.Base(key)+",") {
		t.Errorf("the encryption key is %q, want a secret that is copied to the memory volume", key)
	}
}
