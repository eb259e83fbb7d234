// Package servers starts the servers of a comparison, each on an empty store, on loopback, and set up to its own advantage.
// ../README.md gives the reasons for the settings.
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
	"kith/loadtest/talk"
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
	Start func(context.Context, Needs) (*Running, error) `json:"-"`
}

// Needs says what a server is started for.
type Needs struct {
	Dir         string // below which its store is; empty for the folder for temporary files
	Connections int
	Idle        bool // its memory is measured
}

// Running is a server that has been started.
type Running struct {
	Server *loadtest.Server
	Codec  talk.Codec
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
		Start: func(ctx context.Context, n Needs) (*Running, error) {
			child, err := loadtest.Spawn(ctx, program, n.Dir, n.Connections+spareConnections, false, false)
			if err != nil {
				return nil, err
			}
			codec := talk.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
			return &Running{&child.Server, codec, child.Stop}, nil
		},
	}
}

func echo(program string) Kind {
	return Kind{
		Key: "echo", Name: "bare echo", OnlyPairs: true,
		SetUp:   "One event loop that forwards and confirms each message, and does nothing else. It shows what the sockets cost.",
		Version: versionOf(program, "--version"),
		Start: func(ctx context.Context, _ Needs) (*Running, error) {
			child, err := loadtest.SpawnEcho(ctx, program)
			if err != nil {
				return nil, err
			}
			return &Running{&child.Server, talk.Echo{}, child.Stop}, nil
		},
	}
}

// A speech is what a load needs of a peer that has been started.
type speech struct {
	address string
	// accounts makes what people need before they connect. It is nil if they need nothing.
	accounts   func(context.Context, []*talk.Person) error
	speak      func(*talk.Person) talk.Foreign
	helloAfter time.Duration
	hearOwn    bool // senders also receive their own messages
}

// A peer is a loadtest.Peer.
type peer struct {
	*site
	speech
}

// Prepare implements loadtest.Peer.
func (p peer) Prepare(ctx context.Context, people []*talk.Person) error {
	if p.accounts != nil {
		if err := p.accounts(ctx, people); err != nil {
			return err
		}
	}
	for _, person := range people {
		person.Speak(p.speak(person), p.hearOwn)
	}
	return nil
}

// onSite returns the Start of a peer.
func onSite(start func(context.Context, *site) (speech, error)) func(context.Context, Needs) (*Running, error) {
	return func(ctx context.Context, n Needs) (*Running, error) {
		dir, err := os.MkdirTemp(n.Dir, "kith-compare-")
		if err != nil {
			return nil, fmt.Errorf("make a folder for the server: %w", err)
		}
		s := &site{Needs: n, dir: dir}
		speech, err := start(ctx, s)
		if err == nil {
			err = s.awaitPort(ctx, speech.address)
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("start the server: %w", err), s.stop())
		}
		server := &loadtest.Server{Address: speech.address, Peer: peer{s, speech}, HelloAfter: speech.helloAfter}
		return &Running{server, talk.Echo{}, s.stop}, nil
	}
}

// conversationOf names a person's conversation, by its first member.
func conversationOf(p *talk.Person) string { return p.Conversation().People[0].Name }

func inGroup(p *talk.Person) bool { return len(p.Conversation().People) > 2 }

// other returns the other one of a pair, or the person themselves if they are alone.
func other(p *talk.Person) *talk.Person {
	people := p.Conversation().People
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
