package loadtest

import (
	"context"
	"errors"

	"kith/loadtest/exit"
	"kith/loadtest/simclient"
)

// firstPart determines when an idle load measures the server's memory for the first
// time: after a third of the connections. What the server allocates once, for the first
// connections, is then not counted.
const firstPart = 3

// Idle connects silent users. It divides the growth of the server's memory between the
// first third of the connections and all of them by their number. After each part it
// waits for the warm-up. If the load has started the server itself, all users connect
// once before, and the server is restarted: what it stores about a new user is not part
// of the cost of a connection.
func Idle(ctx context.Context, s *Server, p Plan) (r *Report, err error) {
	if p.Connections < firstPart {
		return nil, exit.Errorf(exit.Usage, "%d connections are too few to measure the memory of one", p.Connections)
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
	err = l.pool.join(ctx, s, people, p.Progress.Stage("introducing", len(people)))
	if err := errors.Join(err, l.pool.close()); err != nil {
		return err
	}
	return s.Restart(ctx)
}

// idleUsers returns all users. Their scripts only connect.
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
	if err := l.pool.join(ctx, l.server, people, l.plan.Progress.Stage("connecting", len(people))); err != nil {
		return m, err
	}
	if err := l.wait(ctx, l.plan.Warmup, l.plan.Progress.Running("waiting", l.plan.Warmup, nil)); err != nil {
		return m, err
	}
	return l.snapshot(ctx)
}
