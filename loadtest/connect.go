package loadtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"kith/loadtest/exit"
	"kith/loadtest/result"
	"kith/loadtest/simclient"
)

const (
	// MaxDialogs bounds the conversations of somebody who returns: a connection gets no more by itself (max_channels).
	MaxDialogs = 200
	// loginGoal and returnGoal are the server's CPU time in µs that a login should take, without conversations and with goalDialogs.
	loginGoal, returnGoal, goalDialogs = 150, 500, 50
)

// loginStats holds the measured cost of one kind of login.
type loginStats struct {
	count   int
	cpu     time.Duration
	times   *hdrhistogram.Histogram
	took    time.Duration // of the last round, with its pause
	profile string        // the file for a profile of the next round; empty for none
}

// Connect measures the server's CPU time for a login: of a known device without conversations, and of somebody who returns with the
// positions of many. People and conversations are made before. Each round begins with a restart, if the load has started the server, so
// that it has nobody in memory. Everybody logs in, is cut off, and logs in again.
func Connect(ctx context.Context, s *Server, p Plan) (r *Report, err error) {
	if p.Dialogs < 2 || p.Dialogs > MaxDialogs || p.Dialogs%2 != 0 || p.Users <= p.Dialogs {
		return nil, exit.Errorf(exit.Usage, "each user needs an even number of dialogs from 2 to %d, and there must be more users than that", MaxDialogs)
	}
	withSize := p
	withSize.Size = MaxSize // Nobody writes, but a load needs one.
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
	var first, again [2]loginStats // of those who return, and of those without conversations
	for range p.Rounds {
		if err := c.logAllIn(ctx, &first, s.Restart); err != nil {
			return nil, err
		}
		if err := c.logAllIn(ctx, &again, nil); err != nil {
			return nil, err
		}
	}
	rest, err := c.idleCores(ctx)
	if err != nil {
		return nil, err
	}
	if p.Profile != "" { // In a round of its own, because a profile costs CPU, and its length must be known before.
		extra := [2]loginStats{{took: first[0].took, profile: p.Profile + ".return"}, {took: first[1].took, profile: p.Profile + ".login"}}
		if err := c.logAllIn(ctx, &extra, s.Restart); err != nil {
			return nil, err
		}
	}
	p.Progress.Clear()
	r = &Report{Parameters: p.parameters()}
	r.Checked = []string{"Whoever returned has recovered each conversation from their position."}
	if s.Restart == nil {
		r.Warnings = append(r.Warnings, "The server was not restarted, so it may have had everybody in memory at the first logins, too.")
	}
	first[1].addTo(r, "login", "login of a known device", again[1], rest, loginGoal)
	goal := 0.0
	if p.Dialogs == goalDialogs {
		goal = returnGoal
	}
	first[0].addTo(r, "return", fmt.Sprintf("return with %d conversations", p.Dialogs), again[0], rest, goal)
	r.Versions, err = versions(ctx, s)
	return r, err
}

// logAllIn cuts everybody off, restarts the server unless that is nil, and measures the logins of each half of the people.
func (pop *population) logAllIn(ctx context.Context, halves *[2]loginStats, restart func(context.Context) error) error {
	if err := pop.pool.do(ctx, func() {
		for _, p := range pop.hosts {
			pop.pool.reconnector.leave(p)
		}
	}); err != nil {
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
		half, people := &halves[i], pop.hosts[i*pop.plan.Users:][:pop.plan.Users]
		if half.times == nil {
			half.times = simclient.NewHistogram()
		}
		var after Usage
		began, work := time.Now(), errgroup.Group{}
		if half.profile != "" {
			work.Go(func() error { return pop.server.Profile(ctx, half.profile, half.took+time.Second) }) // It is waited for below.
		}
		if err = pop.logIn(ctx, people, half.times); err == nil {
			after, err = pop.usageAfterPause(ctx)
		}
		if err := errors.Join(err, work.Wait()); err != nil {
			return err
		}
		half.took = time.Since(began)
		half.count, half.cpu, before = half.count+len(people), half.cpu+after.CPU-before.CPU, after
	}
	return nil
}

// usageAfterPause returns the server's usage after a pause, in which it finishes what it does after a reply.
func (pop *population) usageAfterPause(ctx context.Context) (Usage, error) {
	if err := pop.wait(ctx, pop.plan.Warmup, pop.plan.Progress.Running("waiting", pop.plan.Warmup, nil)); err != nil {
		return Usage{}, err
	}
	return pop.server.Usage(ctx)
}

// idleCores returns how much CPU the server uses while nobody does anything.
func (pop *population) idleCores(ctx context.Context) (float64, error) {
	before, err := pop.server.Usage(ctx)
	if err != nil {
		return 0, err
	}
	began, after := time.Now(), before
	for range pop.plan.Rounds {
		if after, err = pop.usageAfterPause(ctx); err != nil {
			return 0, err
		}
	}
	return float64(after.CPU-before.CPU) / float64(time.Since(began)), nil
}

// logIn connects people, and returns an error unless they have recovered all their conversations.
func (pop *population) logIn(ctx context.Context, people []*simclient.User, times *hdrhistogram.Histogram) error {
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
				wrong = fmt.Errorf("%s has sent a position for each conversation, but has not recovered all", p.Name)
			}
		}
	})
	return errors.Join(err, wrong)
}

// addTo adds the figures of the first logins of one kind, and the cost of those that followed soon. What the server uses anyway is shown, and
// not subtracted: it is known too roughly.
func (l loginStats) addTo(r *Report, name, row string, again loginStats, restingCores, goal float64) {
	if l.cpu > 0 { // Without the internal listener it is not known.
		r.More.Row(row, result.CPU("cpu_per_"+name, "server CPU", Micros(l.cpu)/float64(l.count)).WithGoal(goal).AsHeadline("server CPU per "+name),
			result.Fact("resting_cpu_per_"+name, "of it also at rest", restingCores*Micros(l.took)/float64(r.Parameters.Users), result.Microseconds),
			result.CPU("cpu_per_"+name+"_again", "soon again", Micros(again.cpu)/float64(again.count)))
	}
	r.More.Row(row, result.Count(name+"s", "measured", l.count))
	r.Time(name+"_", fmt.Sprintf("%s, %d at once", name, maxJoining), l.times)
}
