package loadtest

import (
	"context"
	"errors"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/simclient"
)

// The memory baseline is taken after 1/firstPart of the connections, which excludes the server's one-time
// allocations.
const firstPart = 3

// Idle measures server memory per idle connection, from the growth between the first third of the
// connections and all of them. It waits for Plan.Warmup before each reading. With a spawned server, it
// first registers all users and restarts the server, to exclude the cost of creating users.
func Idle(ctx context.Context, s *Server, p Plan) (r *Report, err error) {
	if p.Connections < firstPart {
		return nil, exit.Errorf(exit.Usage, "%d connections are too few to measure memory per connection", p.Connections)
	}
	if err := CheckConnectionLimit(p.Connections); err != nil {
		return nil, err
	}
	if s.Restart != nil {
		if err := registerUsers(ctx, s, p); err != nil {
			return nil, err
		}
	}
	l, err := newLoad(s, p, 0)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.pool.close()) }()
	people := l.idleUsers()
	if err := s.prepare(ctx, people); err != nil {
		return nil, err
	}
	first := p.Connections / firstPart
	few, err := l.connectIdle(ctx, people[:first])
	if err != nil {
		return nil, err
	}
	all, err := l.connectIdle(ctx, people[first:])
	if err != nil {
		return nil, err
	}
	p.Progress.Clear()
	r = newReport(p, few, all)
	if few.usage.RSS > 0 && all.usage.RSS > 0 {
		r.BytesPerConnection = new((float64(all.usage.RSS) - float64(few.usage.RSS)) / float64(p.Connections-first))
	}
	if used := all.usage.CPU - few.usage.CPU; used > 0 {
		login := float64(used.Microseconds()) / float64(p.Connections-first)
		r.CPUPerLogin = &login
	}
	if p.Profile != "" {
		if err := s.Profile(ctx, p.Profile, 0); err != nil {
			return r, err
		}
	}
	r.Versions, err = versions(ctx, s)
	return r, err
}

// registerUsers connects all users once, disconnects them and restarts the server.
func registerUsers(ctx context.Context, s *Server, p Plan) error {
	l, err := newLoad(s, p, 0)
	if err != nil {
		return err
	}
	people := l.idleUsers()
	err = l.pool.join(ctx, s, people, p.Progress.Stage("creating users", len(people)))
	if err := errors.Join(err, l.pool.close()); err != nil {
		return err
	}
	return s.Restart(ctx)
}

// idleUsers returns users that connect and do nothing else.
func (l *load) idleUsers() (people []*simclient.User) {
	for i := range l.plan.Connections {
		alone := simclient.NewConversation(l.rules, i, []string{UserName(i)}).Users[0]
		alone.Script = []simclient.Step{l.connect()}
		people = append(people, alone)
	}
	return people
}

// connectIdle connects users, waits until the server is idle, and measures.
func (l *load) connectIdle(ctx context.Context, people []*simclient.User) (m snapshot, err error) {
	if err := l.pool.join(ctx, l.server, people, l.plan.Progress.Stage("ramping up", len(people))); err != nil {
		return m, err
	}
	if err := l.wait(ctx, l.plan.Warmup, l.plan.Progress.Running("waiting", l.plan.Warmup, nil)); err != nil {
		return m, err
	}
	return l.snapshot(ctx)
}
