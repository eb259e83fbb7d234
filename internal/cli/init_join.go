package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/internal/config"
	"kith.example/storage/keyfile"
)

const joinedHeader = `# Kith configuration, written by "kith init --join". Except for the addresses
# and cluster.name, keep it the same on all machines of the cluster.
# Keep cluster.join: a gateway needs it at every start, and a node uses it to
# recognize its cluster. To see every available setting, run "kith config init".

`

// JoinFlags are the flags of `kith init` for a machine that joins a cluster.
type JoinFlags struct {
	Join          string   `placeholder:"INVITATION" help:"Set up a node or a gateway, with an invitation from kith cluster invite. Use - to read it from standard input."`
	Name          string   `placeholder:"NAME" help:"With --join: a unique name for this machine. Default: the hostname."`
	Address       string   `placeholder:"IP" help:"With --join: this machine's private address. Default: the one from which it reaches the cluster."`
	PublicAddress string   `placeholder:"HOST" help:"With --join: the address at which callers reach this node. Default: its public IP address, if it has one."`
	Set           []string `sep:"none" placeholder:"KEY=VALUE" help:"With --join: override one of the cluster's settings. Can be repeated."`
	NoStart       bool     `help:"With --join: do not start the systemd unit."`
}

// checkJoinFlags rejects flags that would be ignored.
func (c *InitCmd) checkJoinFlags() error {
	if c.Join == "" && (c.Name+c.Address+c.PublicAddress != "" || c.Set != nil || c.NoStart) {
		return usage("--name, --address, --public-address, --set and --no-start require --join")
	}
	if c.Join != "" && c.Domain+c.TLS+c.Profile+c.Directory+c.MailServer+c.MailFrom+c.MailUser+c.Backups+c.s3Flags() != "" {
		return usage("with --join, the settings come from the cluster; to override one, use --set KEY=VALUE")
	}
	return nil
}

// join writes the configuration of a node or a gateway, and starts it if systemd manages it.
func (c *InitCmd) join(in io.Reader, out io.Writer) error {
	if c.Join == "-" {
		if _, err := fmt.Fscan(in, &c.Join); err != nil {
			return usage("no invitation on standard input")
		}
	}
	m := config.Machine{Invitation: c.Join, Name: cmp.Or(c.Name, membership.DefaultName()), Dir: filepath.Dir(c.File), DataDir: c.DataDir, Set: c.Set}
	for _, setting := range c.Set { // The invitation is bound to the name.
		if name, ok := strings.CutPrefix(setting, "cluster.name="); ok {
			m.Name = name
		}
	}
	setup, inviter, err := requestSetup(context.Background(), membership.Settings{Name: m.Name, Join: []string{c.Join}})
	if err != nil {
		return err
	}
	if m.Address, err = c.ownAddress(inviter); err != nil {
		return err
	}
	m.PublicAddress = cmp.Or(c.PublicAddress, publicAddress(m.Address))
	text, cfg, err := setup.Render(m)
	if err != nil {
		return err
	}
	if err := cmp.Or(requireFreePorts(cfg), c.checkPaths()); err != nil {
		return err
	}
	if err := c.writeJoined(append([]byte(joinedHeader), text...), setup.Files, cfg); err != nil {
		return err
	}
	c.printJoined(out, cfg, slices.Sorted(maps.Keys(setup.Files)))
	return c.startUnit(out)
}

func requestSetup(ctx context.Context, s membership.Settings) (setup config.Setup, inviter string, err error) {
	text, inviter, err := nodedir.RequestSetup(ctx, s, describeMachine())
	if err == nil {
		err = json.Unmarshal(text, &setup)
	}
	return setup, inviter, err
}

// describeMachine returns a text that is the same for each run on this machine.
func describeMachine() string {
	id, _ := os.ReadFile("/etc/machine-id") // Containers have none, but each has its own hostname.
	return string(id) + membership.DefaultName()
}

// ownAddress returns --address, or else this machine's address on the route to the inviting node.
func (c *InitCmd) ownAddress(inviter string) (string, error) {
	if c.Address != "" {
		if ip, err := netip.ParseAddr(c.Address); err != nil || ip.IsUnspecified() {
			return "", usage(fmt.Sprintf("--address %q is not valid; use an IP address of this machine, without a port", c.Address))
		}
		return c.Address, nil
	}
	route, err := net.Dial("udp", inviter) // This sends nothing.
	if err != nil {
		return "", fmt.Errorf("find this machine's address: %w; pass --address", err)
	}
	return route.LocalAddr().(*net.UDPAddr).IP.String(), route.Close()
}

// publicAddress returns a public IPv4 address of this machine, or else own. Many callers have no IPv6.
func publicAddress(own string) string {
	all, _ := net.InterfaceAddrs() // On error, fall back to own.
	if ip := net.ParseIP(own); !ip.IsPrivate() {
		return own
	}
	for _, a := range all {
		if network, ok := a.(*net.IPNet); ok && network.IP.To4() != nil && network.IP.IsGlobalUnicast() && !network.IP.IsPrivate() {
			return network.IP.String()
		}
	}
	return own
}

// requireFreePorts detects an address of another machine, and a server that is already running.
func requireFreePorts(cfg config.Config) error {
	for _, address := range []string{cfg.Listen.Internal, cfg.Cluster.Listen} {
		if address == "" {
			continue
		}
		l, err := net.Listen("tcp", address)
		if err == nil {
			err = l.Close()
		}
		if err != nil {
			return fmt.Errorf("%w; pass another --address, or stop the server that uses it", err)
		}
	}
	return nil
}

// writeJoined writes the configuration last, so that an interrupted run can be repeated. On error, it removes what
// it has created. It writes only inside the configuration's directory. Otherwise, the cluster could write anywhere as
// root, and would duplicate certificates that another program renews.
func (c *InitCmd) writeJoined(text []byte, files map[string][]byte, cfg config.Config) (err error) {
	var created []string // parents before their children
	defer func() {
		for _, path := range slices.Backward(created) {
			if err != nil {
				_ = os.Remove(path) // The first error is the one to report.
			}
		}
	}()
	var owned []string
	for name, content := range files {
		path := filepath.Dir(c.File)
		for part := range strings.SplitSeq(name, "/") {
			path = filepath.Join(path, part)
			owned = append(owned, path)
			if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
				created = append(created, path)
			}
		}
		if err := makeOrMatch(path, content); err != nil {
			return err
		}
	}
	if err := cfg.ReadFiles(); err != nil {
		return err
	}
	if !cfg.Cluster.IsGateway() {
		if err := c.prepareBackupDir(cfg); err != nil {
			return fmt.Errorf("%w; to use another directory on this node, pass --set backup.dir=DIR", err)
		}
	}
	created = append(created, c.File)
	if err := makeOrMatch(c.File, text); err != nil {
		return err
	}
	return c.giveToSystemUser(owned...)
}

// makeOrMatch creates a private file, or accepts an existing one with the same content.
func makeOrMatch(path string, content []byte) error {
	if err := cmp.Or(keyfile.MakeFolder(filepath.Dir(path)), keyfile.Make(path, content)); err != nil {
		return err
	}
	existing, err := os.ReadFile(path)
	if err == nil && !bytes.Equal(existing, content) {
		return fmt.Errorf("%s already exists, and differs from the cluster's file; move it away, and try again", path)
	}
	return err
}

func (c *InitCmd) printJoined(out io.Writer, cfg config.Config, copied []string) {
	role := "node"
	if cfg.Cluster.IsGateway() {
		role = "gateway"
	}
	fmt.Fprintf(out, "Wrote %s for the %s %s.\n\n", c.File, role, cfg.Cluster.Name)
	for _, row := range [][2]string{
		{"Clients", cfg.Listen.WS}, {"Health check", "http://" + cfg.Listen.Internal + "/readyz"}, {"Cluster", cfg.Cluster.Listen},
		{"Calls", cfg.Calls.PublicAddress}, {"Copied files", strings.Join(copied, ", ")},
	} {
		if row[1] != "" {
			fmt.Fprintf(out, "  %-14s%s\n", row[0], row[1])
		}
	}
	fmt.Fprintln(out)
	warnings := cfg.Warnings()
	if net.ParseIP(cfg.Calls.PublicAddress).IsPrivate() {
		warnings = append(warnings, "calls.public_address is private, so callers on the internet cannot reach it; set it to this machine's public address")
	}
	if role == "node" && cfg.Encryption.Enabled && len(cfg.Encryption.Holders) == 0 {
		warnings = append(warnings, "the inviting node is not encrypted, so this node creates its own key; save "+cfg.DefaultKeyFile())
	}
	printWarnings(out, warnings)
}

func printWarnings(out io.Writer, warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintf(out, "warning: %s\n\n", warning)
	}
}

// startUnit starts the systemd unit and waits for it, or else prints how to start the server.
func (c *InitCmd) startUnit(out io.Writer) error {
	const start = "systemctl enable --now kith"
	if c.File != systemConfigFile {
		_, err := fmt.Fprintf(out, "Start it with: kith serve -c %s\n", shellQuote(c.File))
		return err
	}
	if c.NoStart || !pathExists("/run/systemd/system") {
		_, err := fmt.Fprintf(out, "Start it with: %s (in Compose: docker compose up -d)\n", start)
		return err
	}
	fmt.Fprintln(out, "Starting the unit kith. A node first downloads the store, and continues if you press Ctrl-C.")
	words := strings.Fields(start)
	if text, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s\nThe configuration is complete. For the cause, run journalctl -u kith", start, err, bytes.TrimSpace(text))
	}
	_, err := fmt.Fprintln(out, "Started. Add this machine to the load balancer, and check it with: kith doctor")
	return err
}
