// Package servers starts each compared server on loopback, with an empty store and its most favorable
// settings. ../README.md explains the settings.
package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"time"

	"kith.example/gateway/wire"
	"kith.example/loadtest"
	"kith.example/loadtest/simclient"
)

// A Kind is a server product in a specific configuration.
type Kind struct {
	Key     string `json:"key"` // identifier in flags and result files
	Name    string `json:"name"`
	Durable bool   `json:"durable"` // fsyncs each message before acknowledging it
	SetUp   string `json:"set_up"`  // describes storage, authentication and non-default settings

	// Unsupported lists the workloads, by Plan.Kind, that the server or its client cannot run.
	Unsupported []string `json:"-"`
	// Version returns the server's version, or an error if it is not installed.
	Version func(context.Context) (string, error) `json:"-"`
	// Start starts the server. The caller must call Handle.Stop.
	Start func(context.Context, Options) (*Handle, error) `json:"-"`
}

// Options describes the load that a server is started for.
type Options struct {
	Dir         string // parent of the data directory; empty means os.TempDir
	Connections int
	Idle        bool // the workload measures memory
}

// Handle is a started server.
type Handle struct {
	Server *loadtest.Server
	Codec  simclient.Codec
	// Stop stops the server and deletes its data. It returns an error if the server had already exited.
	Stop func() error
}

// KithKey identifies Kith in Kind.Key.
const KithKey = "kith"

// FloorKey identifies the synced echo, which does the minimum work of a durable server.
const FloorKey = "echo-sync"

// All returns the supported servers in report order. kith is the path of the Kith binary, which also
// provides the echo server.
func All(kith string) []Kind {
	return []Kind{kithKind(kith), wukong(), tinode(), ejabberd(), nats(true), nats(false), centrifugo(), mosquitto(), echo(kith, true), echo(kith, false)}
}

// spareConnections leaves room for the connections that create the group and verify history.
const spareConnections = 50

func kithKind(program string) Kind {
	return Kind{
		Key: KithKey, Name: "Kith", Durable: true,
		SetUp: "Protobuf over WebSocket, configured as by `kith load --spawn`. It verifies a signed token at each login, and the sender's permissions " +
			"and the request ID for each message. Senders also receive their own messages.",
		Version: versionOf(program, "--version"),
		Start: func(ctx context.Context, n Options) (*Handle, error) {
			child, err := loadtest.Spawn(ctx, program, n.Dir, n.Connections+spareConnections, false, false)
			if err != nil {
				return nil, err
			}
			codec := simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
			return &Handle{&child.Server, codec, child.Stop}, nil
		},
	}
}

func echo(program string, synced bool) Kind {
	k := Kind{
		Key: "echo", Name: "bare echo", Unsupported: []string{"mix", "group", "idle"},
		SetUp:   "A single event loop that only forwards and acknowledges messages. It shows the baseline cost of socket I/O.",
		Version: versionOf(program, "--version"),
		Start: func(ctx context.Context, o Options) (*Handle, error) {
			var syncDir string
			if synced {
				syncDir = cmp.Or(o.Dir, os.TempDir())
			}
			child, err := loadtest.SpawnEcho(ctx, program, syncDir)
			if err != nil {
				return nil, err
			}
			return &Handle{&child.Server, simclient.Echo{}, child.Stop}, nil
		},
	}
	if synced {
		k.Key = FloorKey
		k.Unsupported = []string{"idle"}
		k.Name = "bare echo, synced"
		k.Durable = true
		k.SetUp = "The floor: one thread reads all ready sockets, appends their messages to a file, fsyncs it, and writes once to each recipient."
	}
	return k
}

// clientConfig tells a load how to connect to a running peer.
type clientConfig struct {
	address string
	// accounts, if set, provisions users before they connect.
	accounts    func(context.Context, []*simclient.User) error
	newProtocol func(*simclient.User) simclient.PeerProtocol
	helloAfter  time.Duration
	hearOwn     bool // senders also receive their own messages
}

// peer implements loadtest.Peer.
type peer struct {
	*instance
	clientConfig
}

// Prepare implements loadtest.Peer.
func (p peer) Prepare(ctx context.Context, people []*simclient.User) error {
	if p.accounts != nil {
		if err := p.accounts(ctx, people); err != nil {
			return err
		}
	}
	for _, person := range people {
		person.UseProtocol(p.newProtocol(person), p.hearOwn)
	}
	return nil
}

// withInstance returns a Kind.Start function that runs start in a new temporary directory.
func withInstance(start func(context.Context, *instance) (clientConfig, error)) func(context.Context, Options) (*Handle, error) {
	return func(ctx context.Context, n Options) (*Handle, error) {
		dir, err := os.MkdirTemp(n.Dir, "kith-compare-")
		if err != nil {
			return nil, fmt.Errorf("create server directory: %w", err)
		}
		s := &instance{Options: n, dir: dir}
		speech, err := start(ctx, s)
		if err == nil {
			err = s.awaitPort(ctx, speech.address)
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("start the server: %w", err), s.stop())
		}
		server := &loadtest.Server{Address: speech.address, Peer: peer{s, speech}, HelloAfter: speech.helloAfter}
		return &Handle{server, simclient.Echo{}, s.stop}, nil
	}
}

// conversationOf returns a unique name for p's conversation.
func conversationOf(p *simclient.User) string {
	return fmt.Sprintf("chat-%05d", p.Conversation().Number())
}

// destinations returns the result of address for each of p's conversations.
func destinations[T any](p *simclient.User, address func(*simclient.User) T) (all []T) {
	for _, membership := range p.Memberships() {
		all = append(all, address(membership))
	}
	return all
}

func inGroup(p *simclient.User) bool { return len(p.Conversation().Users) > 2 }

// other returns p's partner in a pair, or p if there is no partner.
func other(p *simclient.User) *simclient.User {
	people := p.Conversation().Users
	return people[len(people)-1-p.Member()]
}

// versionOf returns a Kind.Version function that runs program and parses its output.
func versionOf(program string, args ...string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		if err := installed(program); err != nil {
			return "", err
		}
		out, _ := exec.CommandContext(ctx, program, args...).CombinedOutput() // Some programs print the version and exit nonzero.
		return versionIn(out), nil
	}
}

var versionPattern = regexp.MustCompile(`\d+\.\d+[\w.+-]*|^dev\b`)

func versionIn(out []byte) string { return cmp.Or(string(versionPattern.Find(out)), "unknown version") }

func installed(programs ...string) error {
	for _, program := range programs {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%s is not in PATH", program)
		}
	}
	return nil
}
