package cluster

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

// Settings are the section "cluster" of the configuration. A single server needs none of them.
type Settings struct {
	// Name is what operators call this node. Default: the name of the machine.
	Name string `toml:"name"`
	// Listen is the address for the other nodes, for example "10.0.0.1:8004". Default: what it was at the last start, or
	// what `kith cluster invite --listen` has said.
	Listen string `toml:"listen"`
	// Advertise is the address at which the others reach it, if that is not Listen.
	Advertise string `toml:"advertise"`
	// Join is for a node with an empty data folder: an invitation, or with SecretFile the addresses of some nodes.
	Join []string `toml:"join"`
	// SecretFile is a file with a secret of at least 32 bytes that only its owner can read. Nodes that have the same one
	// need no invitations. It must be there when the cluster is founded.
	SecretFile string `toml:"secret_file"`
	// Founder is the name of the node that founds the cluster if no node in Join answers. Remove it afterwards: if that
	// node loses its disk while the others are down, it would found another one.
	Founder string `toml:"founder"`
	// Voters is how many nodes have a vote: 3 or 5. The cluster works while most of them do. Further nodes have
	// everything, and get a vote when one is removed. Default 3.
	Voters int `toml:"voters"`
	// KeptLogBytes is how much of the log is kept for a node that is away. After that it fetches a copy of the whole store.
	// Default 256 MiB: some 400,000 messages, which take seconds to apply.
	KeptLogBytes int64 `toml:"log_retention_bytes"`
	// PurgeWait is how long a purge of the log waits for other nodes. Zero means 10 s. It is not a setting: tests shorten it.
	PurgeWait time.Duration `toml:"-"`
}

// DefaultSettings returns the settings of a single server.
func DefaultSettings() Settings { return Settings{Voters: 3, KeptLogBytes: 256 << 20} }

// minLogBytes is a second of a hundred messages. With less, running nodes would need copies.
const minLogBytes = 64 << 10

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// Check returns what is wrong with the settings.
func (s Settings) Check() error {
	var errs []error
	if s.Name != "" && !validName.MatchString(s.Name) {
		errs = append(errs, errors.New("cluster.name has up to 63 letters, digits, dots, dashes and underscores"))
	}
	if s.Voters != 3 && s.Voters != 5 {
		errs = append(errs, errors.New("cluster.voters is 3 or 5: an even number survives no more losses than the odd one below it"))
	}
	if s.KeptLogBytes < minLogBytes {
		errs = append(errs, errors.New("cluster.log_retention_bytes is at least 64KiB"))
	}
	switch {
	case s.Listen != "":
		errs = append(errs, checkAddresses(s.Listen, s.Advertise))
	case len(s.Join) > 0 || s.Founder != "":
		errs = append(errs, errors.New("cluster.listen is missing: the address at which the other nodes reach this one"))
	}
	if slices.ContainsFunc(s.Join, isInvitation) {
		_, err := parseInvitation(s.Join[0])
		if errs = append(errs, err); len(s.Join) > 1 {
			errs = append(errs, errors.New("cluster.join has either one invitation, or addresses"))
		}
	} else if len(s.Join) > 0 && s.SecretFile == "" {
		errs = append(errs, errors.New("cluster.join has addresses, so cluster.secret_file is needed; or use an invitation from kith cluster invite"))
	}
	return errors.Join(errs...)
}

func checkAddresses(listen, advertise string) error {
	if _, _, err := net.SplitHostPort(listen); err != nil {
		return fmt.Errorf("cluster.listen is %q; an example is 10.0.0.1:8004", listen)
	}
	host, _, err := net.SplitHostPort(cmp.Or(advertise, listen))
	if err != nil || host == "" || net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("other nodes cannot reach %q: name one address of this machine in cluster.listen, or set cluster.advertise", cmp.Or(advertise, listen))
	}
	return nil
}

// name returns the name of this node.
func (s Settings) name() string {
	machine, _ := os.Hostname() // Then it has the last resort.
	return cmp.Or(s.Name, validName.FindString(machine), "node")
}

func (s Settings) isFounder() bool { return s.Founder != "" && s.Founder == s.name() }
