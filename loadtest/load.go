package loadtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// DrainTimeout is how long a run waits for in-flight messages after it stops sending.
	DrainTimeout = 30 * time.Second
	// WatchedAbove is the largest group whose members receive its events without a
	// subscription.
	WatchedAbove = 500
)

// A load is a Plan in progress.
type load struct {
	plan       Plan
	server     *Server
	pool       *connPool
	rules      *simclient.Config
	all        []*simclient.Conversation
	tasks      []periodicTask // custom open-loop tasks; nil means only send messages
	population *population    // nil if each user has one conversation and stays connected

	through atomic.Uint64
	drained bool
	over    bool // used only on the event loop
}

// newLoad validates the message size and returns a load with an empty connection pool.
func newLoad(s *Server, p Plan, senders int) (*load, error) {
	if p.Size < oracle.MinTextBytes || p.Size > MaxSize {
		return nil, exit.Errorf(exit.Usage, "invalid message size %d: --size must be between %d and %d bytes", p.Size, oracle.MinTextBytes, MaxSize)
	}
	l := &load{plan: p, server: s}
	var err error
	if l.pool, err = newConnPool(); err != nil {
		return nil, err
	}
	l.rules = &simclient.Config{
		Codec: p.Codec, Run: fmt.Sprintf("%08x", rand.Uint32()), TextBytes: p.Size, InFlight: p.InFlight, Senders: senders, Open: p.Rate > 0,
		Signer: oracle.NewSigner(), Times: simclient.NewTimes(), Now: l.pool.now,
		May: func() bool { return !l.over }, Through: func() { l.through.Add(1) },
	}
	return l, nil
}

// MaxSize is the maximum message text size in bytes. Every policy profile allows this size.
const MaxSize = 4096

// MaxInFlight limits in-flight messages per sender. Above it, a test would mostly measure its own
// queueing.
const MaxInFlight = 256

// Direct measures direct messaging between pairs of users.
func Direct(ctx context.Context, s *Server, p Plan) (*Report, error) {
	l, err := newDirect(s, p)
	if err != nil {
		return nil, err
	}
	if p.Encrypted {
		if err := l.encryptDirects(ctx); err != nil {
			return nil, errors.Join(err, l.pool.close())
		}
	}
	return l.run(ctx)
}

func newDirect(s *Server, p Plan) (*load, error) {
	if err := checkPairs(p.Users); err != nil {
		return nil, err
	}
	if err := CheckConnectionLimit(p.Users); err != nil {
		return nil, err
	}
	l, err := newLoad(s, p, 2)
	if err != nil {
		return nil, err
	}
	for i := range p.Users / 2 {
		l.all = append(l.all, simclient.NewConversation(l.rules, p.firstUser/2+i, []string{UserName(p.firstUser + 2*i), UserName(p.firstUser + 2*i + 1)}))
	}
	if s.Token != nil { // An echo server has no users and needs no scripts.
		for _, c := range l.all {
			for _, p := range c.Users { // Both users open the chat, or it would be a message request.
				p.Script = []simclient.Step{l.connect(), openDirect}
			}
		}
	}
	return l, nil
}

func checkPairs(users int) error {
	if users < 2 || users%2 != 0 {
		return exit.Errorf(exit.Usage, "%d users cannot form pairs: --users must be even and at least 2", users)
	}
	return nil
}

// UserName returns the name of the nth user.
func UserName(n int) string { return fmt.Sprintf("%s%05d", UserPrefix, n) }

// UserPrefix is the prefix of every simulated user's name.
const UserPrefix = "load-"

// connect is the step that connects with a token.
func (l *load) connect() simclient.Step {
	return simclient.Step{Frame: func(p *simclient.User, id uint32) ([]byte, error) {
		token, err := l.server.Token(p.Name)
		if err != nil {
			return nil, err
		}
		return p.Codec().Connect(id, token, p.Position())
	}}
}

// openDirect is the step that opens the conversation of a pair.
var openDirect = simclient.Step{
	Once:    true,
	Retries: 3, // Its asks can time out while many replica sets ramp up on one machine.
	Frame: func(p *simclient.User, id uint32) ([]byte, error) {
		other := p.Conversation().Users[1-p.Member()]
		return p.Codec().Call(id, "Directs.Open", &pb.OpenDirectRequest{UserId: other.Name})
	},
	Reply: func(p *simclient.User, data []byte) error {
		resp := &pb.OpenDirectResponse{}
		if err := p.Codec().Decode(data, resp); err != nil {
			return err
		}
		p.Conversation().SetID(resp.ConversationId)
		return nil
	},
}

// Group measures one group in which some members send and all receive.
func Group(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Members < 2 || p.Senders < 1 || p.Senders > min(p.Members, oracle.MaxSenders) {
		return nil, exit.Errorf(exit.Usage,
			"invalid group of %d senders and %d members: --members must be at least 2, and --senders between 1 and --members (at most %d)",
			p.Senders, p.Members, oracle.MaxSenders)
	}
	if err := CheckConnectionLimit(p.Members); err != nil {
		return nil, err
	}
	names := make([]string, p.Members)
	for i := range names {
		names[i] = UserName(i)
	}
	id, err := createAndJoinGroup(ctx, s, p, names)
	if err != nil {
		return nil, fmt.Errorf("create a group of %d: %w", p.Members, err)
	}
	l, err := newLoad(s, p, p.Senders)
	if err != nil {
		return nil, err
	}
	c := simclient.NewConversation(l.rules, 0, names)
	l.all = []*simclient.Conversation{c}
	if s.Token == nil { // Only Kith needs scripts.
		return l.run(ctx)
	}
	c.SetID(id)
	for _, person := range c.Users {
		person.Script = []simclient.Step{l.connect()}
		if p.Members > WatchedAbove {
			person.Script = append(person.Script, subscribe)
		}
	}
	return l.run(ctx)
}

// subscribe is the step that subscribes to a large conversation, whose events are not sent
// without a subscription.
var subscribe = simclient.Step{
	Frame: func(p *simclient.User, id uint32) ([]byte, error) {
		if p.Recovered() {
			return nil, nil
		}
		return p.Codec().Subscribe(id, p.Channel(), p.Position())
	},
	Fine: alreadySubscribed,
}

// alreadySubscribed is the Centrifuge error code for a duplicate subscription. Members who joined while
// the group was small are subscribed automatically.
const alreadySubscribed = 105

// createAndJoinGroup creates a group and makes all users join it. They disconnect at once, so that
// they do not receive the events of others joining.
func createAndJoinGroup(ctx context.Context, s *Server, p Plan, names []string) (group uint64, err error) {
	if s.Token == nil {
		return 0, nil // Peer.Prepare or the echo server creates the group.
	}
	l, err := newLoad(s, p, p.Senders)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, l.pool.close()) }()
	l.pool.leave = true
	if group, err = createGroup(ctx, s, names[0], l.rules.Run); err != nil {
		return 0, err
	}
	c := simclient.NewConversation(l.rules, 0, names)
	c.SetID(group)
	for _, person := range c.Users[1:] {
		person.Script = []simclient.Step{l.connect(), joinGroup}
	}
	return group, l.pool.join(ctx, s, c.Users[1:], p.Progress.Stage("joining the group", len(names)-1))
}

var joinGroup = simclient.Step{Frame: func(p *simclient.User, id uint32) ([]byte, error) {
	return p.Codec().Call(id, "Groups.Join", &pb.JoinRequest{ConversationId: p.Conversation().ID()})
}}

// createGroup creates a group that anyone can join.
func createGroup(ctx context.Context, s *Server, owner, run string) (group uint64, err error) {
	c, err := Dial(ctx, s, owner)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	resp := &pb.CreateGroupResponse{}
	err = c.Call(ctx, "Groups.Create", &pb.CreateGroupRequest{
		RequestId: "load-" + run, Name: "load " + run, JoinRule: pb.JoinRule_OPEN,
	}, resp)
	return resp.ConversationId, err
}

// Dial connects with the SDK, for calls that are not measured.
func Dial(ctx context.Context, s *Server, user string) (*client.Client, error) {
	token, err := s.Token(user)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return client.Dial(ctx, client.Config{URL: s.URL, Token: token, App: "kith load"})
}

// snapshot is the state of a load at one moment.
type snapshot struct {
	at     time.Time
	usage  Usage
	each   []Usage // per process, in the order of Server.processes
	counts oracle.Counts
	times  *simclient.Times // since the previous snapshot

	schedule *ScheduleReport // set only in an open loop's final snapshot
}

func (l *load) snapshot(ctx context.Context) (m snapshot, err error) {
	if m.usage, m.each, err = l.server.UsageOfAll(ctx); err != nil {
		return m, err
	}
	err = l.pool.do(ctx, func() {
		m.at = time.Now()
		m.counts = l.counts()
		m.times = l.rules.Times.Take()
	})
	return m, err
}

func (l *load) counts() (sum oracle.Counts) {
	for _, c := range l.all {
		sum = sum.Plus(c.Checker.Counts())
	}
	return sum
}

// run connects all users, drives the load and checks the result.
func (l *load) run(ctx context.Context) (r *Report, err error) {
	defer func() { err = errors.Join(err, l.pool.close()) }()
	defer l.population.closeBackend(ctx)
	if err := l.connectAll(ctx); err != nil {
		return nil, err
	}
	before, after, err := l.drive(ctx)
	if err != nil {
		return nil, err
	}
	r = newReport(l.plan, before, after)
	after.schedule.addTo(r)
	if err := l.population.addTo(ctx, r); err != nil {
		return nil, err
	}
	if err := l.settle(ctx, r); err != nil {
		return r, err
	}
	if r.Versions, err = versions(ctx, l.server.reachable(ctx)[0]); err != nil {
		return r, err
	}
	return r, cmp.Or(l.verdict(ctx, r), r.Schedule.err())
}

func (l *load) users() (all []*simclient.User) {
	for _, c := range l.all {
		all = append(all, c.Users...)
	}
	return all
}

// connectAll connects all users, and enables failover if the server is a cluster.
func (l *load) connectAll(ctx context.Context) error {
	if l.population != nil {
		if err := l.population.connect(ctx); err != nil {
			return err
		}
		l.plan.Progress.recorder().follow(l)
		return nil
	}
	if l.server.Others != nil {
		l.pool.enableFailover(l.server.nodes(), cmp.Or(l.plan.timeout, defaultTimeout))
	}
	people := l.users()
	if err := l.server.prepare(ctx, people); err != nil {
		return err
	}
	err := l.pool.join(ctx, l.server, people, l.plan.Progress.Stage("ramping up", len(people)))
	if err == nil && l.server.Others != nil {
		l.pool.watch()
	}
	if err == nil {
		l.plan.Progress.recorder().follow(l)
	}
	return err
}

// drive starts sending and returns snapshots from the start and end of the measurement.
func (l *load) drive(ctx context.Context) (before, after snapshot, err error) {
	if err = l.plan.Barrier.Wait(ctx); err != nil {
		return before, after, err
	}
	if l.rules.Open {
		s := l.beginSchedule(ctx)
		defer s.stop()
		if before, after, err = l.measure(ctx, func() {
			s.late.Reset()
			l.rules.Times.Window = simclient.NewSlidingWindow(l.pool.now())
			l.population.onMeasureStart()
		}); err != nil {
			return before, after, err
		}
		err = l.endSchedule(ctx, s, &after)
		return before, after, err
	}
	begin := func() {
		for _, c := range l.all {
			for _, p := range c.Senders() {
				p.AddSlots(l.plan.InFlight)
			}
			if err := c.Send(); err != nil {
				l.pool.fail(err)
			}
		}
	}
	if err = l.pool.do(ctx, begin); err != nil {
		return before, after, err
	}
	return l.measure(ctx, func() {})
}

// measure waits for the warm-up and the measurement. Between them it runs warm on the event loop.
func (l *load) measure(ctx context.Context, warm func()) (before, after snapshot, err error) {
	shown := l.plan.Progress.Running("warming up", l.plan.Warmup, &l.through)
	if err = l.wait(ctx, l.plan.Warmup, shown); err != nil {
		return before, after, err
	}
	if before, err = l.snapshot(ctx); err != nil {
		return before, after, err
	}
	if err = l.pool.do(ctx, warm); err != nil {
		return before, after, err
	}
	if l.plan.onMeasure != nil {
		l.plan.onMeasure()
	}
	profiled := make(chan error, 1)
	go func() {
		if l.plan.Profile == "" {
			profiled <- nil
			return
		}
		profiled <- l.server.profileAll(ctx, l.plan.Profile, l.plan.Duration)
	}()
	shown = l.plan.Progress.Running(result.Measuring, l.plan.Duration, &l.through)
	end := time.Now().Add(l.plan.Duration)
	if l.population != nil && l.population.during != nil {
		if err = l.population.during(ctx); err != nil {
			return before, after, err
		}
	}
	if err = l.wait(ctx, time.Until(end), shown); err != nil {
		return before, after, err
	}
	if after, err = l.snapshot(ctx); err != nil {
		return before, after, err
	}
	return before, after, <-profiled
}

// ShowEvery is how often the progress is updated.
const ShowEvery = 200 * time.Millisecond

// wait blocks for d or until the load fails, calling shown periodically unless it is nil.
func (l *load) wait(ctx context.Context, d time.Duration, shown func()) error {
	over := time.NewTimer(d)
	defer over.Stop()
	var ticks <-chan time.Time
	if shown != nil {
		ticks = time.Tick(ShowEvery)
	}
	for {
		select {
		case <-over.C:
			return nil
		case <-ticks:
			shown()
		case err := <-l.pool.failed:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// pollInterval is the polling interval of await.
const pollInterval = 10 * time.Millisecond

// await polls reached on the event loop until it returns true or the timeout expires.
func (l *load) await(ctx context.Context, timeout time.Duration, reached func() bool) (ok bool, err error) {
	for deadline := time.Now().Add(timeout); ; time.Sleep(pollInterval) {
		if err = l.pool.do(ctx, func() { ok = reached() }); err != nil || ok || time.Now().After(deadline) {
			return ok, err
		}
	}
}

// drain stops sending and waits for in-flight messages. It is idempotent.
func (l *load) drain(ctx context.Context) error {
	if l.drained {
		return nil
	}
	l.drained = true
	l.plan.Progress.Clear()
	_, err := l.await(ctx, DrainTimeout, func() bool {
		l.over = true
		return !slices.ContainsFunc(l.all, func(c *simclient.Conversation) bool { return c.Checker.Outstanding() != 0 })
	})
	return err
}

// settle drains the load and adds the oracle's final counts to r.
func (l *load) settle(ctx context.Context, r *Report) error {
	if err := l.drain(ctx); err != nil {
		return err
	}
	return l.pool.do(ctx, func() {
		for _, c := range l.all {
			r.Count(c.Checker.Finish())
			r.faults = append(r.faults, c.Checker.Faults()...)
		}
		if roaming := l.pool.failover; roaming != nil {
			r.addFailovers(len(roaming.nodes), roaming.moves)
		}
	})
}

// deliveryError is a failure that the oracle found. It takes precedence over later server failures.
type deliveryError struct{ error }

// verdict returns an error if any message was lost, duplicated, reordered or unacknowledged.
func (r *Report) verdict() error {
	if err := r.counts().Err(); err != nil {
		return fmt.Errorf("%w\n  %s", deliveryError{err}, strings.Join(r.faults[:min(len(r.faults), 10)], "\n  "))
	}
	if r.Acked != r.Sent {
		return exit.Errorf(exit.Server, "%d messages were not acknowledged within %v", r.Sent-r.Acked, DrainTimeout)
	}
	return nil
}

// verdict checks the report's counts and then verifies the stored history, unless the server has erased it
// because it was encrypted.
func (l *load) verdict(ctx context.Context, r *Report) error {
	if err := r.verdict(); err != nil || l.server.URL == "" || l.plan.Encrypted {
		return err
	}
	if err := l.readBack(ctx); err != nil {
		return fmt.Errorf("history verification failed: %w", err)
	}
	return nil
}
