// Package servers starts each server of a comparison on loopback, with an empty store and its most
// favourable settings. ../README.md explains the settings.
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

	"kith/gateway/wire"
	"kith/loadtest"
	"kith/loadtest/simclient"
)

// A Kind is a server with one set-up.
type Kind struct {
	Key     string `json:"key"` // in flags and files
	Name    string `json:"name"`
	Durable bool   `json:"durable"` // a message is synced to the disk before it is acknowledged
	SetUp   string `json:"set_up"`  // sentences: what it stores, how it signs people in, and what is not its default

	// OnlyPairs says that it has neither groups nor logins.
	OnlyPairs bool `json:"-"`
	// Version fails if it is not installed.
	Version func(context.Context) (string, error) `json:"-"`
	// Start starts it. Running.Stop ends it.
	Start func(context.Context, Options) (*Handle, error) `json:"-"`
}

// Options describes the load that a server is started for.
type Options struct {
	Dir         string // below which its store is; empty for the folder for temporary files
	Connections int
	Idle        bool // its memory is measured
}

// Handle is a started server.
type Handle struct {
	Server *loadtest.Server
	Codec  simclient.Codec
	// Stop ends it and deletes its store. It fails if the server has ended by itself.
	Stop func() error
}

// KithKey is the Key of Kith.
const KithKey = "kith"

// All returns all kinds, in the order of a table. kith is the program that is both Kith and the echo server.
func All(kith string) []Kind {
	return []Kind{kithKind(kith), wukong(), tinode(), ejabberd(), nats(true), nats(false), centrifugo(), mosquitto(), echo(kith)}
}

// spareConnections are for making a group and for reading the history.
const spareConnections = 50

func kithKind(program string) Kind {
	return Kind{
		Key: KithKey, Name: "Kith", Durable: true,
		SetUp: "Protobuf on WebSockets, as `kith load --spawn` starts it. It checks a signed token at each login, and the sender's rights " +
			"and the request id of each message. Senders also receive their own messages.",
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

func echo(program string) Kind {
	return Kind{
		Key: "echo", Name: "bare echo", OnlyPairs: true,
		SetUp:   "One event loop that forwards and confirms each message, and does nothing else. It shows what the sockets cost.",
		Version: versionOf(program, "--version"),
		Start: func(ctx context.Context, _ Options) (*Handle, error) {
			child, err := loadtest.SpawnEcho(ctx, program)
			if err != nil {
				return nil, err
			}
			return &Handle{&child.Server, simclient.Echo{}, child.Stop}, nil
		},
	}
}

// clientConfig tells a load how to connect to a running peer.
type clientConfig struct {
	address string
	// accounts makes what people need before they connect. It is nil if they need nothing.
	accounts    func(context.Context, []*simclient.User) error
	newProtocol func(*simclient.User) simclient.PeerProtocol
	helloAfter  time.Duration
	hearOwn     bool // senders also receive their own messages
}

// A peer is a loadtest.Peer.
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

// withInstance returns the Start of a peer.
func withInstance(start func(context.Context, *instance) (clientConfig, error)) func(context.Context, Options) (*Handle, error) {
	return func(ctx context.Context, n Options) (*Handle, error) {
		dir, err := os.MkdirTemp(n.Dir, "kith-compare-")
		if err != nil {
			return nil, fmt.Errorf("make a folder for the server: %w", err)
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

// conversationOf names a person's conversation, by its first member.
func conversationOf(p *simclient.User) string { return p.Conversation().Users[0].Name }

func inGroup(p *simclient.User) bool { return len(p.Conversation().Users) > 2 }

// other returns the other one of a pair, or the person themselves if they are alone.
func other(p *simclient.User) *simclient.User {
	people := p.Conversation().Users
	return people[len(people)-1-p.Member()]
}

// versionOf returns the Version of a program that prints it. Some end with an error after that.
func versionOf(program string, args ...string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		if err := installed(program); err != nil {
			return "", err
		}
		out, _ := exec.CommandContext(ctx, program, args...).CombinedOutput() // What it has printed decides.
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
