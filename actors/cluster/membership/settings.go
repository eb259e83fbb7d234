package membership

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"time"
)

// Settings is the [cluster] section of the configuration. A single server does not need it.
type Settings struct {
	// Name identifies this node or gateway in commands, logs and metrics. It defaults to the hostname.
	Name string `toml:"name"`
	// Listen is the address for connections from other nodes, such as "10.0.0.1:8004". It defaults to the
	// address used at the last start or passed to `kith cluster invite --listen`. Port 0 picks a free port
	// from 20000 to 29999.
	Listen string `toml:"listen"`
	// Advertise is the address that other nodes use to reach this node. It defaults to Listen.
	Advertise string `toml:"advertise"`
	// Join specifies the cluster that a node with an empty data directory joins. It is either one
	// invitation or, if SecretFile is set, a list of node addresses. For `kith gateway`, it is a gateway
	// invitation, optionally followed by the addresses of nodes that were added since.
	Join []string `toml:"join"`
	// SecretFile is the path to a shared secret of at least 32 bytes. The file must be readable only by
	// its owner. Nodes with the same secret can join without an invitation. Set it before creating the
	// cluster.
	SecretFile string `toml:"secret_file"`
	// Founder is the name of the node that creates the cluster if no node in Join responds. Remove this
	// setting once the cluster exists. Otherwise, if the founder loses its disk while the other nodes are
	// down, it creates a second cluster.
	Founder string `toml:"founder"`
	// Voters is the number of voting nodes: 3 (the default) or 5. The cluster is available while a
	// majority of the voters is running. Additional nodes are learners, which replicate all data and are
	// promoted when a voter is removed.
	Voters int `toml:"voters"`
	// KeptLogBytes is how much of the Raft log is retained for an unreachable node. A node that falls
	// further behind fetches a snapshot of the whole store. The default of 256 MiB holds about 400,000
	// messages, which take seconds to apply. If 1% of the store is more, that much is retained.
	KeptLogBytes int64 `toml:"log_retention_bytes"`
	// Region is the server's top-level region setting. All nodes must be in the same region.
	Region string `toml:"-"`
	// PurgeWait is how long PurgeLog waits for lagging peers. Zero means 10 seconds. Only tests set it.
	PurgeWait time.Duration `toml:"-"`
}

// DefaultSettings returns the settings of a single server.
func DefaultSettings() Settings { return Settings{Voters: 3, KeptLogBytes: 256 << 20} }

// minLogBytes holds about one second of traffic at 100 messages per second. With a smaller log, even
// healthy followers would need snapshots.
const minLogBytes = 64 << 10

// ValidName matches the valid names of nodes and gateways.
var ValidName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// Check validates the settings and returns all problems as one joined error.
func (s Settings) Check() error {
	var errs []error
	if s.Name != "" && !ValidName.MatchString(s.Name) {
		errs = append(errs, ErrInvalidName)
	}
	if s.Voters != 3 && s.Voters != 5 {
		errs = append(errs, errors.New("cluster.voters must be 3 or 5; an even number adds no fault tolerance"))
	}
	if s.KeptLogBytes < minLogBytes {
		errs = append(errs, errors.New("cluster.log_retention_bytes must be at least 64KiB"))
	}
	if s.IsGateway() {
		_, err := GatewayInvitation.Parse(s.Join[0])
		return errors.Join(append(errs, err)...)
	}
	switch {
	case s.Listen != "":
		errs = append(errs, CheckAddresses(s.Listen, s.Advertise))
	case len(s.Join) > 0 || s.Founder != "":
		errs = append(errs, errors.New("cluster.listen is required; set it to the address that other nodes use to reach this node. "+
			"For a gateway, set cluster.join to an invitation from kith cluster invite --gateway instead"))
	}
	if slices.ContainsFunc(s.Join, NodeInvitation.Matches) {
		_, err := NodeInvitation.Parse(s.Join[0])
		errs = append(errs, err)
		if len(s.Join) > 1 {
			errs = append(errs, errors.New("cluster.join must be either one invitation or a list of addresses"))
		}
	} else if len(s.Join) > 0 && s.SecretFile == "" {
		errs = append(errs, errors.New("cluster.secret_file is required when cluster.join lists addresses; set it, or use an invitation from kith cluster invite"))
	}
	return errors.Join(errs...)
}

// ErrInvalidName rejects a name that ValidName does not match.
var ErrInvalidName = errors.New("cluster.name must be at most 63 letters, digits, dots, hyphens or underscores, starting with a letter or digit")

// CheckAddresses returns an error unless other nodes can reach a node with these addresses. advertise may be empty.
func CheckAddresses(listen, advertise string) error {
	if _, _, err := net.SplitHostPort(listen); err != nil {
		return fmt.Errorf("cluster.listen must be a host and port, such as 10.0.0.1:8004; got %q", listen)
	}
	host, _, err := net.SplitHostPort(cmp.Or(advertise, listen))
	if err != nil || host == "" || net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("other nodes cannot reach %q; set cluster.listen to a specific address of this machine, or set cluster.advertise",
			cmp.Or(advertise, listen))
	}
	return nil
}

// NodeName returns Name, or its default.
func (s Settings) NodeName() string {
	machine, _ := os.Hostname() // On error, fall back to "node".
	return cmp.Or(s.Name, ValidName.FindString(machine), "node")
}

// IsFounder reports whether this node is the Founder.
func (s Settings) IsFounder() bool { return s.Founder != "" && s.Founder == s.NodeName() }

// IsGateway reports whether Join is a gateway's invitation.
func (s Settings) IsGateway() bool { return len(s.Join) > 0 && GatewayInvitation.Matches(s.Join[0]) }

// DefaultName returns the name of a node or gateway without the setting cluster.name.
func DefaultName() string { return Settings{}.NodeName() }
