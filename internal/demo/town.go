// Package demo simulates the residents of a small seaside town, who chat with each other and with
// visitors. Their messages are text files in the script directory, and replies.go decides how they
// answer. Residents are ordinary users: each has a connection and calls public methods.
package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
	"kith/gateway/client"
	"kith/gateway/client/phone"
	"kith/gateway/wire"
	"kith/geo"
)

// A Config configures a town.
type Config struct {
	// URL is the server's address for connections: see client.Config.
	URL string
	// HTTP is its address for single requests, such as "http://127.0.0.1:8000".
	HTTP string
	// Token issues a connect token for a user.
	Token func(user string) (string, error)
	// Script is the text of the town. Default: BuiltIn.
	Script *Script
	// Pace is the speed compared with the normal one. Default: 1.
	Pace float64
	// Now is the server's time, and Clock how much faster than real time it runs. Default: this machine's, and 1.
	Now   func() time.Time
	Clock float64
	// OnError receives errors of single people. The town continues. Optional.
	OnError func(error)
}

// callTimeout bounds one call.
const callTimeout = 30 * time.Second

// A Town is a running town. One goroutine, that of Live, makes all decisions.
type Town struct {
	Config
	rng       *rand.Rand
	people    map[string]*resident
	chats     []*chat
	tribes    []*chat
	mainGroup *chat
	schedule  schedule
	inbox     chan visitorMessage // messages of visitors

	awake  bool
	seen   time.Time      // when a visitor was last connected
	active time.Time      // when a visitor last did something
	said   map[string]int // how often each answer was given

	center     *geo.Point // nil: no visitor has shown themselves yet
	encounters int
}

// A resident is a person of the town, who may be connected or not.
type resident struct {
	*Person
	phone.Phone

	mu     sync.Mutex // guards what is below, because people do several things at once while the town is built
	client *client.Client
	token  string
	issued time.Time // when they got the token
	leaves time.Time // when they disconnect, unless they do something before then
}

// Open creates what does not exist yet of the town, and returns when visitors can connect.
func Open(ctx context.Context, cfg Config) (*Town, error) {
	if cfg.Script == nil {
		script, err := BuiltIn()
		if err != nil {
			return nil, err
		}
		cfg.Script = script
	}
	cfg.Pace, cfg.Clock = cmp.Or(cfg.Pace, 1), cmp.Or(cfg.Clock, 1)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.OnError == nil {
		cfg.OnError = func(error) {}
	}
	t := &Town{
		Config: cfg, rng: rand.New(rand.NewPCG(rand.Uint64(), 0)), people: map[string]*resident{},
		inbox: make(chan visitorMessage, maxHeard), said: map[string]int{},
	}
	for _, p := range cfg.Script.People {
		t.people[p.ID] = &resident{Person: p}
	}
	if err := t.build(ctx); err != nil {
		t.close()
		return nil, err
	}
	return t, nil
}

// Run runs the town until ctx ends.
func (t *Town) Run(ctx context.Context) {
	defer t.close()
	t.seen = time.Now() // The person who started the town will probably connect soon.
	t.after(0, t.watch)
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case h := <-t.inbox:
			t.handleMessage(h)
		case <-t.schedule.due():
			t.report(ctx, t.schedule.next()(ctx))
		}
	}
}

// report passes an error on, unless it was caused by the end of the town.
func (t *Town) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		t.OnError(err)
	}
}

// after adds an action to the schedule.
func (t *Town) after(d time.Duration, do func(context.Context) error) {
	t.schedule.add(time.Now().Add(time.Duration(float64(d)/t.Pace)), do)
}

// since returns the time since at, measured at the pace of the town. For a zero time it
// returns longAgo.
func (t *Town) since(at time.Time) time.Duration {
	return time.Duration(min(float64(time.Since(at))*t.Pace, float64(longAgo)))
}

const longAgo = 1000 * time.Hour

// randomDuration returns a random duration.
func (t *Town) randomDuration(least, most time.Duration) time.Duration {
	return least + time.Duration(t.rng.Int64N(int64(most-least)))
}

// call calls a method as a user, and connects them if necessary. After a connection error it
// tries once more: requests that must not take effect twice have an id.
func (t *Town) call(ctx context.Context, user, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var err error
	for range 2 {
		var c *client.Client
		if c, err = t.connect(ctx, t.people[user]); err != nil {
			continue
		}
		var refused *client.Error
		if err = c.Call(ctx, method, req, resp); err == nil {
			return nil
		}
		if errors.As(err, &refused) {
			break
		}
		t.people[user].leave()
	}
	return fmt.Errorf("%s calls %s: %w", user, method, err)
}

// connect returns the connection of a person, and makes one if there is none.
func (t *Town) connect(ctx context.Context, p *resident) (*client.Client, error) {
	p.mu.Lock()
	c := p.client
	p.leaves = time.Now().Add(time.Duration(float64(minStay+rand.N(maxStay-minStay)) / t.Pace))
	p.mu.Unlock()
	if c != nil {
		return c, nil
	}
	token, err := t.tokenOf(p)
	if err != nil {
		return nil, err
	}
	c, err = client.Dial(ctx, client.Config{URL: t.URL, Token: token, App: "Kith town", Event: func(channel string, e *pb.Event) { t.listen(p, channel, e) }})
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.client = c
	return c, nil
}

// tokenAge is how long a token is used. Its validity is longer.
const tokenAge = time.Hour

func (t *Town) tokenOf(p *resident) (string, error) {
	p.mu.Lock()
	token, issued := p.token, p.issued
	p.mu.Unlock()
	if t.Now().Sub(issued) < tokenAge {
		return token, nil
	}
	token, err := t.Token(p.ID)
	if err != nil {
		return "", err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.token, p.issued = token, t.Now()
	return token, nil
}

// callHTTP calls a method over HTTP, like a phone in the background. The user does not appear
// online.
func (t *Town) callHTTP(ctx context.Context, p *resident, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	token, err := t.tokenOf(p)
	if err != nil {
		return err
	}
	body, err := wire.AppendJSON(nil, req)
	if err != nil {
		return err
	}
	reply, err := client.Post(ctx, t.HTTP, token, method, body)
	if err != nil {
		return fmt.Errorf("%s asks %s: %w", p.ID, method, err)
	}
	return wire.UnmarshalJSON(reply, resp)
}

// leave disconnects a person.
func (p *resident) leave() {
	p.mu.Lock()
	c := p.client
	p.client = nil
	p.mu.Unlock()
	if c != nil {
		c.Close()
	}
}

// state returns whether a person is connected, and until when they stay connected.
func (p *resident) state() (connected bool, until time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.client != nil, p.leaves
}

// close disconnects everybody.
func (t *Town) close() {
	for _, p := range t.people {
		p.leave()
	}
}
