package loadtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// MaxDialogs limits the conversations of a returning user to the number that a connection is
	// subscribed to automatically (max_channels).
	MaxDialogs = 200
	// loginGoal and returnGoal are the targets for server CPU per login, in µs, with no conversations and
	// with goalDialogs conversations respectively.
	loginGoal, returnGoal, goalDialogs = 150, 500, 50
)

// loginStats holds the measured cost of one kind of login.
type loginStats struct {
	count   int
	cpu     time.Duration
	times   *hdrhistogram.Histogram
	took    time.Duration // duration of the last round, including its pause
	profile string        // optional output file for a profile of the next round
}

// Connect measures server CPU per login, both for known devices without conversations and for returning
// users who recover Plan.Dialogs conversations. Setup is not measured. In each round, a spawned server is
// restarted to clear its caches, and then every user logs in twice: cold and warm. The rounds are then
// repeated with clients that sync instead of recovering, as the SDKs do.
func Connect(ctx context.Context, s *Server, p Plan) (r *Report, err error) {
	if p.Dialogs < 2 || p.Dialogs > MaxDialogs || p.Dialogs%2 != 0 || p.Users <= p.Dialogs {
		return nil, exit.Errorf(exit.Usage, "--dialogs must be an even number between 2 and %d, and less than --users", MaxDialogs)
	}
	withSize := p
	withSize.Size = MaxSize // Unused, but newLoad validates it.
	c, err := newPopulation(s, withSize, 2*p.Users)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.pool.close()) }()
	silent := func(r *simclient.Config) { r.Senders = 0 }
	for _, pair := range ring(p.Users, p.Dialogs) {
		c.addConversation(pair, silent)
	}
	for n := p.Users; n < 2*p.Users; n++ {
		c.addConversation([]int{n}, silent)
	}
	if err := c.provision(ctx); err != nil {
		return nil, err
	}
	if err := c.connect(ctx); err != nil {
		return nil, err
	}
	first, again, err := c.runRounds(ctx, c)
	if err != nil {
		return nil, err
	}
	rest, err := c.idleCores(ctx)
	if err != nil {
		return nil, err
	}
	if p.Profile != "" { // Use an extra round: profiling costs CPU and needs a known duration.
		extra := [2]loginStats{{took: first[0].took, profile: p.Profile + ".return"}, {took: first[1].took, profile: p.Profile + ".login"}}
		if err := c.logAllIn(ctx, c, &extra, s.Restart); err != nil {
			return nil, err
		}
	}
	r = &Report{Parameters: p.parameters()}
	r.Checked = []string{"Every returning user recovered all conversations from their saved positions."}
	if s.Restart == nil {
		r.Warnings = append(r.Warnings, "The server was not restarted, so the cold logins may have hit a warm cache.")
	}
	first[1].addTo(r, "login", "known-device login", again[1], rest, loginGoal)
	goal := 0.0
	if p.Dialogs == goalDialogs {
		goal = returnGoal
	}
	first[0].addTo(r, "return", fmt.Sprintf("reconnect with %d conversations", p.Dialogs), again[0], rest, goal)
	if err := c.measureSDKReturns(ctx, r); err != nil {
		return nil, err
	}
	p.Progress.Clear()
	r.Versions, err = versions(ctx, s)
	return r, err
}

// loginClients connects and disconnects the users of Connect.
type loginClients interface {
	// logIn connects Plan.Users users, starting at index first. It may record their latency in times.
	logIn(ctx context.Context, first int, times *hdrhistogram.Histogram) error
	// logOut disconnects all users.
	logOut(ctx context.Context) error
}

// runRounds measures the logins of users with conversations (index 0) and without (index 1).
func (pop *population) runRounds(ctx context.Context, clients loginClients) (cold, warm [2]loginStats, err error) {
	for range pop.plan.Rounds {
		if err := pop.logAllIn(ctx, clients, &cold, pop.server.Restart); err != nil {
			return cold, warm, err
		}
		if err := pop.logAllIn(ctx, clients, &warm, nil); err != nil {
			return cold, warm, err
		}
	}
	return cold, warm, nil
}

// logAllIn disconnects all users, calls restart if it is not nil, and measures the logins of each half of
// the users.
func (pop *population) logAllIn(ctx context.Context, clients loginClients, halves *[2]loginStats, restart func(context.Context) error) error {
	if err := clients.logOut(ctx); err != nil {
		return err
	}
	if restart != nil {
		if err := restart(ctx); err != nil {
			return exit.Errorf(exit.Server, "restart the server: %w", err)
		}
	}
	before, err := pop.usageAfterPause(ctx)
	if err != nil {
		return err
	}
	for _, i := range []int{1, 0} {
		half := &halves[i]
		if half.times == nil {
			half.times = simclient.NewHistogram()
		}
		var after Usage
		began := time.Now()
		work := errgroup.Group{}
		if half.profile != "" {
			work.Go(func() error { return pop.server.Profile(ctx, half.profile, half.took+time.Second) })
		}
		if err = clients.logIn(ctx, i*pop.plan.Users, half.times); err == nil {
			after, err = pop.usageAfterPause(ctx)
		}
		if err := errors.Join(err, work.Wait()); err != nil {
			return err
		}
		half.took = time.Since(began)
		half.count = half.count + pop.plan.Users
		half.cpu = half.cpu + after.CPU - before.CPU
		before = after
	}
	return nil
}

// usageAfterPause gives the server time to finish asynchronous work, then returns its usage.
func (pop *population) usageAfterPause(ctx context.Context) (Usage, error) {
	if err := pop.plan.Barrier.Wait(ctx); err != nil {
		return Usage{}, err
	}
	if err := pop.wait(ctx, pop.plan.Warmup, pop.plan.Progress.Running("waiting", pop.plan.Warmup, nil)); err != nil {
		return Usage{}, err
	}
	return pop.server.Usage(ctx)
}

// idleCores returns the idle server's CPU usage in cores.
func (pop *population) idleCores(ctx context.Context) (float64, error) {
	before, err := pop.server.Usage(ctx)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	after := before
	for range pop.plan.Rounds {
		if after, err = pop.usageAfterPause(ctx); err != nil {
			return 0, err
		}
	}
	return float64(after.CPU-before.CPU) / float64(time.Since(began)), nil
}

func (pop *population) logOut(ctx context.Context) error {
	return pop.pool.do(ctx, func() {
		for _, p := range pop.hosts {
			pop.pool.reconnector.leave(p)
		}
	})
}

// logIn connects users and verifies that they recover all their conversations.
func (pop *population) logIn(ctx context.Context, first int, times *hdrhistogram.Histogram) error {
	people := pop.hosts[first:][:pop.plan.Users]
	if err := pop.pool.do(ctx, func() { pop.pool.logins = times }); err != nil {
		return err
	}
	if err := pop.pool.join(ctx, pop.server, people, pop.plan.Progress.Stage("logging in", len(people))); err != nil {
		return err
	}
	var wrong error
	err := pop.pool.do(ctx, func() {
		for _, p := range people {
			if slices.ContainsFunc(p.Memberships(), func(s *simclient.User) bool { return s.Channel() != "" && !s.Recovered() }) {
				wrong = fmt.Errorf("%s did not recover all conversations from the saved positions", p.Name)
			}
		}
	})
	return errors.Join(err, wrong)
}

// addTo reports the cold logins in l and the warm logins in again. Idle CPU is reported separately because
// it is too imprecise to subtract.
func (l loginStats) addTo(r *Report, name, row string, again loginStats, restingCores, goal float64) {
	if l.cpu > 0 { // CPU usage is unknown without the internal listener.
		r.More.Row(row, result.CPU("cpu_per_"+name, "server CPU", Micros(l.cpu)/float64(l.count)).WithGoal(goal).AsHeadline("server CPU per "+name),
			result.Fact("resting_cpu_per_"+name, "idle share", restingCores*Micros(l.took)/float64(r.Parameters.Users), result.Microseconds),
			result.CPU("cpu_per_"+name+"_again", "with warm cache", Micros(again.cpu)/float64(again.count)))
	}
	r.More.Row(row, result.Count(name+"s", "measured", l.count))
	r.Time(name+"_", fmt.Sprintf("%s, %d concurrent", name, maxJoining), l.times)
}
