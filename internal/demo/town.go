// Package demo simulates the residents of a small seaside town, who chat with each other and with real
// users, called visitors. Their messages come from text files in the script directory, and replies.go
// chooses their replies. Residents are ordinary users of the public API.
package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/go-telegram/bot"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/geo"
	"kith.example/internal/demo/e2ee"
	"kith.example/internal/demo/phone"
)

// A Config configures a town.
type Config struct {
	// URL is the server's URL for persistent connections. See client.Config.
	URL string
	// HTTP is the base URL of the server's HTTP API, such as "http://127.0.0.1:8000".
	HTTP string
	// Token issues a connect token for a user.
	Token func(user string) (string, error)
	// Newcomers, if set, returns the connected users who signed up themselves. A resident greets them.
	Newcomers func() []string
	// MakeStaff, if set, gives a user all staff roles. The built-in script then opens some cases.
	MakeStaff func(user string) error
	// CallAdmin, if set, posts JSON to the operator's API. The built-in script then has a sponsored message.
	CallAdmin func(path string, body any) error
	// Script defines the town's users and messages. Default: BuiltIn.
	Script *Script
	// Pace is a speed multiplier for the residents' activity. Default: 1.
	Pace float64
	// Now returns the server's time, and Clock is the speed of that clock relative to real time. Defaults:
	// time.Now and 1.
	Now   func() time.Time
	Clock float64
	// OnError, if set, is called when a resident's or bot's action fails, possibly concurrently. The town keeps running.
	OnError func(error)
}

const callTimeout = 30 * time.Second

// A Town is a running demo. All scheduled actions execute on the goroutine that calls Run.
type Town struct {
	Config
	rng       *rand.Rand
	people    map[string]*resident
	chats     []*chat
	tribes    []*chat
	mainGroup *chat
	bots      []*bot.Bot
	schedule  schedule
	inbox     chan visitorMessage

	awake  bool
	seen   time.Time      // when a visitor was last connected
	active time.Time      // when a visitor was last active
	said   map[string]int // use count of each canned reply

	greeted map[string]bool // by user ID

	encryption      bool            // whether the tenant offers end-to-end encryption
	encryptsDirects bool            // whether all direct conversations are encrypted
	noticed         map[string]bool // the IDs of the visitors' encrypted messages

	center     *geo.Point // nil until a visitor turns on People Nearby
	encounters int
}

// A resident holds a scripted user's connection and simulated phone.
type resident struct {
	*Person
	phone.Phone
	device *e2ee.Device // nil for visitors, and without encryption

	mu     sync.Mutex // guards the fields below, because build makes concurrent calls
	client *client.Client
	token  string
	issued time.Time // when token was issued
	leaves time.Time // idle deadline of the connection
}

// Open creates any of the script's users and conversations that are missing on the server. It returns when
// the town is ready for visitors.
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
		inbox: make(chan visitorMessage, inboxSize), said: map[string]int{}, greeted: map[string]bool{}, noticed: map[string]bool{},
	}
	for _, p := range append([]*Person{scammer, seller}, cfg.Script.People...) {
		t.people[p.ID] = &resident{Person: p}
	}
	if err := t.build(ctx); err != nil {
		t.close()
		return nil, err
	}
	return t, nil
}

// Run simulates the residents and runs the bots until ctx is canceled.
func (t *Town) Run(ctx context.Context) {
	defer t.close()
	waitForBots := t.startBots(ctx)
	defer waitForBots()
	t.seen = time.Now() // Start awake, since a visitor is likely to connect soon.
	t.report(ctx, t.openDevices(ctx))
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

// report passes a non-nil error to OnError, unless the town is shutting down.
func (t *Town) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		t.OnError(err)
	}
}

// after schedules do to run after d, scaled by Pace.
func (t *Town) after(d time.Duration, do func(context.Context) error) {
	t.schedule.add(time.Now().Add(time.Duration(float64(d)/t.Pace)), do)
}

// since returns the time elapsed since at, scaled by Pace and capped at longAgo.
func (t *Town) since(at time.Time) time.Duration {
	return time.Duration(min(float64(time.Since(at))*t.Pace, float64(longAgo)))
}

const longAgo = 1000 * time.Hour

// randomDuration returns a random duration in [least, most).
func (t *Town) randomDuration(least, most time.Duration) time.Duration {
	return least + time.Duration(t.rng.Int64N(int64(most-least)))
}

// call calls a method as user, connecting first if necessary. It retries once after a connection error,
// which is safe because non-idempotent requests carry a request ID.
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
	return fmt.Errorf("call %s as %s: %w", method, user, err)
}

// connect returns p's connection, dialing if necessary, and resets its idle deadline.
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

// tokenAge is how long a token is cached. It must be shorter than the token's lifetime.
const tokenAge = time.Hour

func (t *Town) tokenOf(p *resident) (string, error) {
	p.mu.Lock()
	token := p.token
	issued := p.issued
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
	p.token = token
	p.issued = t.Now()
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
	if err := client.PostProto(ctx, t.HTTP, token, method, req, resp); err != nil {
		return fmt.Errorf("call %s as %s over HTTP: %w", method, p.ID, err)
	}
	return nil
}

// leave closes the resident's connection, if any.
func (p *resident) leave() {
	p.mu.Lock()
	c := p.client
	p.client = nil
	p.mu.Unlock()
	if c != nil {
		c.Close()
	}
}

// state returns whether the resident is connected, and the connection's idle deadline.
func (p *resident) state() (connected bool, until time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.client != nil, p.leaves
}

// close disconnects all residents.
func (t *Town) close() {
	for _, p := range t.people {
		p.leave()
	}
}
